#include "storaged/tree/removal.h"

#include "common/base/mem.h"
#include "common/executor/executor.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/view/memtable_place.h"
#include "common/store/store_layout.h"
#include "storaged/manifest/table_file.h"
#include "storaged/options/lanes.h"

struct removal_job {
	struct executor_job job; /* first: a job is cast back */
	struct file_system *fs; /* borrowed */
	struct memtable_writer *memtable; /* owned; or NULL */
	char *path; /* owned */
};

static void
run(struct executor_job *job)
{
	struct removal_job *removal = (struct removal_job *)job;
	struct error ignored;

	memtable_writer_close(removal->memtable);
	(void)!memtable_place_remove(removal->fs, removal->path, &ignored);
	mem_free(removal->path);
	mem_free(removal);
}

void
removal_add(const struct removal *removal, struct memtable_writer *memtable,
    const char *path)
{
	struct removal_job *job = mem_new(sizeof(*job));

	job->job = (struct executor_job){.name = "remove", .run = run};
	job->fs = removal->fs;
	job->memtable = memtable;
	job->path = mem_dup_string(path);
	executor_submit(removal->executor, LANE_REMOVE, &job->job);
}

void
removal_add_table(struct removal *removal, uint64_t number)
{
	char path[PATH_BYTES_MAX];

	if (!removal->holds_tables) {
		store_table_path(path, removal->shard_directory, number);
		release_queue_add(&removal->released, removal->fs, path);
		removal_add(removal, NULL, path);
		return;
	}
	number_list_add(&removal->held, number);
}

void
removal_hold_tables(struct removal *removal)
{
	removal->holds_tables = true;
}

void
removal_release_tables(struct removal *removal)
{
	removal->holds_tables = false;
	for (size_t i = 0; i < removal->held.count; i++)
		removal_add_table(removal, removal->held.numbers[i]);
	number_list_deinit(&removal->held);
}

void
removal_deinit(struct removal *removal)
{
	number_list_deinit(&removal->held);
	release_queue_deinit(&removal->released);
}
