#include "storaged/scheduler/garbage_survey.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_hidden.h"
#include "common/store/store_layout.h"
#include "storaged/manifest/catalog.h"
#include "storaged/options/shard_config.h"

/* The standard error of the first pass is below 1.6 % of the store. */
#define FIRST_PASS_SAMPLES 1024

/* That of a table is below 3.2 %, or more in a store of over 256 tables. */
#define TABLE_SAMPLES_MAX 256
#define TABLE_SAMPLES_MIN 16
#define SECOND_PASS_SAMPLES 65536

/* The pause between surveys grows with their cost. */
#define PAUSE_MS 60000
#define PAUSE_MS_PER_TABLE 100
#define URGENT_PAUSE_MS 200
#define URGENT_PAUSE_MS_PER_TABLE 2

/* A survey is urgent once flushes have written this share of the headroom. */
#define HEADROOM_DIVISOR 8

struct surveyed_table {
	uint64_t number;
	uint64_t hidden_bytes;
};

static bool
is_stopping(const struct garbage_survey *survey)
{
	return atomic_load_explicit(
	    executor_stop(survey->task.group->executor), memory_order_relaxed);
}

static unsigned
count_hidden(struct garbage_survey *survey, struct view *view, size_t index,
    unsigned count)
{
	struct error ignored;
	unsigned hidden_count;

	return view_count_hidden(view, index, count, &survey->rng,
		   &hidden_count, &ignored) == STATUS_OK
	    ? hidden_count
	    : 0;
}

/* Returns the hidden bytes of all tables. */
static uint64_t
run_first_pass(struct garbage_survey *survey, struct view *view)
{
	const struct view_description *tables = &survey->tables;
	uint64_t hidden_count = 0;
	uint64_t step = 0;
	uint64_t pending;

	for (size_t i = 0; i < tables->table_count; i++)
		step += tables->tables[i].size_bytes;
	step = step / FIRST_PASS_SAMPLES + 1;
	pending = rng_below(&survey->rng, step);
	for (size_t i = 0; i < tables->table_count && !is_stopping(survey);
	     i++) {
		pending += tables->tables[i].size_bytes;
		hidden_count +=
		    count_hidden(survey, view, i, (unsigned)(pending / step));
		pending %= step;
	}
	return hidden_count * step;
}

static void
run_second_pass(struct garbage_survey *survey, struct view *view)
{
	const struct view_description *tables = &survey->tables;

	for (size_t i = 0; i < tables->table_count && !is_stopping(survey);
	     i++) {
		unsigned count = (unsigned)u64_min(TABLE_SAMPLES_MAX,
		    u64_max(TABLE_SAMPLES_MIN,
			SECOND_PASS_SAMPLES / tables->table_count));

		survey->results[i].hidden_bytes = tables->tables[i].size_bytes *
		    count_hidden(survey, view, i, count) / count;
	}
}

static void
run(struct task *task)
{
	struct garbage_survey *survey = (struct garbage_survey *)task;
	char directory[PATH_BYTES_MAX];
	struct view_sources sources = {.folders.tables = directory};
	struct view *view;

	path_join(directory, survey->config->directory, STORE_TABLES);
	task->status =
	    view_open(&survey->tables, &sources, &view, &task->error);
	if (task->status != STATUS_OK)
		return;
	survey->running.hidden_bytes = run_first_pass(survey, view);
	if (survey->running.hidden_bytes >= survey->running.detail_bytes)
		run_second_pass(survey, view);
	view_close(view);
}

void
garbage_survey_init(struct garbage_survey *survey,
    const struct shard_config *config, struct task_group *group)
{
	*survey = (struct garbage_survey){.config = config,
	    .rng = rng_seeded(1),
	    .ended_ms = clock_monotonic_ms(config->options.clock),
	    .is_outdated = true};
	task_init(&survey->task, group, "survey", run);
}

void
garbage_survey_deinit(struct garbage_survey *survey)
{
	view_description_deinit(&survey->tables);
	mem_free(survey->results);
	survey->results = NULL;
}

void
garbage_survey_note_change(
    struct garbage_survey *survey, uint64_t flushed_bytes)
{
	survey->is_outdated = true;
	survey->flushed_bytes += flushed_bytes;
}

bool
garbage_survey_is_due(const struct garbage_survey *survey,
    const struct catalog *catalog, uint64_t detail_bytes,
    uint64_t headroom_bytes)
{
	bool lacks_detail =
	    !survey->is_complete && survey->hidden_bytes >= detail_bytes;
	uint64_t table_count = catalog_table_count(catalog);
	uint64_t pause_ms =
	    survey->flushed_bytes >= headroom_bytes / HEADROOM_DIVISOR
	    ? URGENT_PAUSE_MS + URGENT_PAUSE_MS_PER_TABLE * table_count
	    : PAUSE_MS + PAUSE_MS_PER_TABLE * table_count;

	return (survey->is_outdated || lacks_detail) &&
	    task_is_idle(&survey->task) &&
	    survey->task.group->now_ms >= survey->ended_ms + pause_ms;
}

void
garbage_survey_start(struct garbage_survey *survey,
    const struct catalog *catalog, uint64_t detail_bytes, enum lane lane)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *table;

	survey->tables = (struct view_description){0};
	memcpy(survey->tables.store_id, survey->config->options.store_id,
	    VIEW_STORE_ID_BYTES);
	/* A purge cannot read a damaged table, so that hides nothing. */
	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		struct view_table described =
		    view_table_of(&table->summary, table->level);

		if (!table->damaged)
			view_description_add_table(&survey->tables, &described);
	}
	survey->results = mem_new_array(
	    survey->tables.table_count + 1, sizeof(*survey->results));
	for (size_t i = 0; i < survey->tables.table_count; i++)
		survey->results[i].number = survey->tables.tables[i].number;
	survey->running.sequence = catalog->recovery.sequence;
	survey->running.detail_bytes = detail_bytes;
	survey->running.hidden_bytes = 0;
	survey->flushed_bytes = 0;
	survey->is_outdated = false;
	task_start(&survey->task, lane);
}

static int
compare_numbers(const void *a, const void *b)
{
	const struct surveyed_table *x = a;
	const struct surveyed_table *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

static void
store_results(struct garbage_survey *survey, const struct catalog *catalog)
{
	size_t count = survey->tables.table_count;
	struct catalog_cursor cursor = {0};
	struct table_file *table;

	qsort(
	    survey->results, count, sizeof(*survey->results), compare_numbers);
	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		struct surveyed_table key = {.number = table->summary.number};
		const struct surveyed_table *result = bsearch(
		    &key, survey->results, count, sizeof(key), compare_numbers);

		if (result != NULL)
			table->hidden_bytes = result->hidden_bytes;
	}
}

void
garbage_survey_take(
    struct garbage_survey *survey, const struct catalog *catalog)
{
	if (!task_take_end(&survey->task))
		return;
	survey->ended_ms = survey->task.group->now_ms;
	/* Even after a failure, so that no write waits for it without end. */
	survey->sequence = survey->running.sequence;
	survey->hidden_bytes = survey->running.hidden_bytes;
	survey->is_complete = survey->hidden_bytes == 0 ||
	    survey->hidden_bytes >= survey->running.detail_bytes;
	if (survey->task.status == STATUS_OK)
		store_results(survey, catalog);
	else
		survey->is_outdated = true;
	garbage_survey_deinit(survey);
}
