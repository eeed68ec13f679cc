#include "storaged/scrub/suspects.h"

#include "common/base/mem.h"
#include "common/base/number_list.h"
#include "common/executor/executor.h"
#include "common/log/log.h"
#include "common/engine/lsm/table/table_scrub.h"
#include "common/os/path.h"
#include "common/store/store_layout.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/damage_list.h"
#include "storaged/options/lanes.h"
#include "storaged/options/shard_config.h"

/* Read in one job, so that the side lane and a shutdown do not wait long. */
#define SLICE_BYTES ((size_t)4 << 20)

struct suspects {
	struct executor_job job; /* first: a job is cast back */
	const struct shard_config *config;
	struct damage_list *damage;
	struct executor *executor;
	/* The job's input and output; its alone while it runs. */
	struct table_scrub *table; /* NULL: none is being read */
	bool is_done;
	enum status status;
	struct error error;
	/* The engine's thread alone: */
	bool is_running;
	uint64_t number; /* of `table` */
	struct number_list pending;
};

static void
run_slice(struct executor_job *job)
{
	struct suspects *suspects = (struct suspects *)job;

	suspects->status = table_scrub_step(
	    suspects->table, SLICE_BYTES, &suspects->is_done, &suspects->error);
}

static void
on_slice_done(struct executor_job *job)
{
	((struct suspects *)job)->is_running = false;
}

struct suspects *
suspects_create(const struct shard_config *config, struct damage_list *damage,
    struct executor *executor)
{
	struct suspects *suspects = mem_new(sizeof(*suspects));

	suspects->config = config;
	suspects->damage = damage;
	suspects->executor = executor;
	suspects->job = (struct executor_job){.name = "suspect table",
	    .run = run_slice,
	    .on_done = on_slice_done};
	return suspects;
}

void
suspects_close(struct suspects *suspects)
{
	if (suspects == NULL)
		return;
	table_scrub_close(suspects->table);
	number_list_deinit(&suspects->pending);
	mem_free(suspects);
}

void
suspects_add(
    struct suspects *suspects, const struct catalog *catalog, uint64_t number)
{
	if (catalog_find(catalog, number) == NULL ||
	    damage_list_has(suspects->damage, number) ||
	    (suspects->table != NULL && suspects->number == number))
		return;
	for (size_t i = 0; i < suspects->pending.count; i++) {
		if (suspects->pending.numbers[i] == number)
			return;
	}
	number_list_add(&suspects->pending, number);
}

static void
begin_table(struct suspects *suspects, const struct table_file *table)
{
	char path[PATH_BYTES_MAX];
	struct table_scrub_options options = {
	    .fs = suspects->config->options.fs,
	    .path = path,
	    .number = table->summary.number,
	    .store_id = suspects->config->options.store_id,
	    .size_bytes = table->summary.size_bytes,
	    .reads_page_cache = true,
	};

	store_table_path(path, suspects->config->directory, options.number);
	suspects->table = table_scrub_create(&options);
	suspects->number = options.number;
}

static void
end_table(struct suspects *suspects, const struct catalog *catalog)
{
	bool is_damaged =
	    suspects->status == STATUS_CORRUPT || suspects->status == STATUS_IO;

	if (is_damaged && catalog_find(catalog, suspects->number) != NULL) {
		log_event(LOG_ERROR, "read_damage", "error=\"%s\"",
		    suspects->error.text);
		damage_list_add(
		    suspects->damage, suspects->number, &suspects->error);
	}
	table_scrub_close(suspects->table);
	suspects->table = NULL;
}

void
suspects_step(struct suspects *suspects, const struct catalog *catalog)
{
	struct number_list *pending = &suspects->pending;

	if (suspects->is_running)
		return;
	if (suspects->table != NULL &&
	    (suspects->status != STATUS_OK || suspects->is_done))
		end_table(suspects, catalog);
	while (suspects->table == NULL && pending->count > 0) {
		const struct table_file *table =
		    catalog_find(catalog, pending->numbers[--pending->count]);

		if (table != NULL)
			begin_table(suspects, table);
	}
	if (suspects->table == NULL)
		return;
	suspects->is_running = true;
	executor_submit(suspects->executor, LANE_SIDE, &suspects->job);
}
