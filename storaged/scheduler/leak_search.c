#include "storaged/scheduler/leak_search.h"

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/engine/command/features.h"
#include "common/executor/executor.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/control.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/clock.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "common/engine/types/large.h"
#include "storaged/compaction/leaks.h"
#include "storaged/options/lanes.h"
#include "storaged/options/shard_config.h"
#include "storaged/tree/tree.h"

/* One job occupies its lane, and keeps its tables, for this long. */
#define JOB_MS_MAX 200u

#define CACHE_BYTES (1u << 20)

struct leak_search {
	struct executor_job job;
	struct view_reader_options reader;
	struct tree *tree; /* borrowed, as the next two */
	struct file_system *fs;
	struct executor *executor;
	bool is_running;
	bool is_replicated;
	struct leaks published;
	/* The job owns the rest while it runs. */
	struct leaks found;
	uint64_t next_version; /* the first that is unchecked */
	uint64_t sequence; /* the last that a job has seen */
	bool is_complete;
	bool is_final; /* it began when the store could leak no more */
	bool may_have_leaks; /* it found some, or has not read everything */
};

/* On the side lane */

/* Returns a scan of the large values from next_version on, or NULL. */
static struct view_scan *
scan_versions(struct leak_search *search, struct view_reader *reader)
{
	struct large_key start = large_owner_key(search->next_version);
	struct large_key end = large_field_due_bound(0);
	const struct key_range range = {
	    large_key_slice(&start), large_key_slice(&end)};
	struct view_scan *scan = NULL;
	struct arena memory = {0};
	struct key_range placed;
	struct error ignored;

	/* At the time 0 the scan also returns buckets of expired fields. */
	if (key_space_range(&search->found.spaces, ELEMENTS_DATABASE, &range,
		&memory, &placed)) {
		if (view_reader_scan(reader, placed.start, placed.end, &scan,
			&ignored) == STATUS_OK)
			view_scan_backdate(scan, UINT64_MAX, 0);
		else
			search->may_have_leaks = true;
	}
	arena_deinit(&memory);
	return scan;
}

/*
 * Checks the first entry of the next version, which is its owner entry if it
 * has one. Returns false if no version is left, or the store cannot be read.
 */
static bool
check_next_version(struct leak_search *search, struct view_reader *reader)
{
	static const struct view_scan_limits limits = {.entries_max = 1,
	    .bytes_max = SIZE_MAX,
	    .steps_max = VIEW_SCAN_STEPS_DEFAULT};
	const atomic_bool *stop = executor_stop(search->executor);
	struct view_scan *scan = scan_versions(search, reader);
	struct view_scan_page page = {.is_end = scan == NULL};
	struct leaks *found = &search->found;
	bool has_version;
	uint64_t version;
	struct error ignored;

	while (page.count == 0 && !page.is_end && !*stop)
		if (view_scan_read(scan, &limits, &page, &ignored) !=
		    STATUS_OK) {
			page = (struct view_scan_page){.is_end = true};
			search->may_have_leaks = true;
		}
	has_version = page.count > 0 &&
	    large_key_version(key_space_strip(&found->spaces, ELEMENTS_DATABASE,
				  page.entries->key),
		&version);
	if (has_version &&
	    leaks_is_expired_bucket(
		&found->spaces, page.entries, view_reader_now_ms(reader))) {
		found->versions = array_grow(
		    found->versions, found->count, sizeof(*found->versions));
		found->versions[found->count++] = version;
		search->may_have_leaks = true;
	}
	search->may_have_leaks |= *stop;
	if (has_version)
		search->next_version = version + 1;
	view_scan_close(scan);
	return has_version;
}

static void
run_job(struct executor_job *job)
{
	struct leak_search *search = job->context;
	const struct clock *clock = search->reader.clock;
	struct view_reader *reader = view_reader_create(&search->reader);
	struct error ignored;
	uint64_t end_ms;

	if (view_reader_refresh(reader, &ignored) != STATUS_OK) {
		search->is_complete = search->may_have_leaks = true;
	} else {
		search->found.spaces = view_reader_spaces(reader);
		search->sequence = view_reader_sequence(reader);
	}
	end_ms = clock_monotonic_ms(clock) + JOB_MS_MAX;
	while (!search->is_complete && clock_monotonic_ms(clock) < end_ms)
		search->is_complete = !check_next_version(search, reader);
	view_reader_close(reader);
	if (search->is_complete && search->is_final && !search->may_have_leaks)
		(void)!store_mark_set(search->fs, search->reader.data_directory,
		    STORE_NO_LEAKS_NAME, &ignored);
}

/* On the engine's thread */

static void
on_job_done(struct executor_job *job)
{
	struct leak_search *search = job->context;

	search->is_running = false;
}

/* The entries that release 0.4.0 has logged all precede that feature. */
static bool
may_leak(const struct leak_search *search)
{
	struct control_status status;

	control_load_status(tree_control(search->tree), &status);
	return (status.features & FEATURE_APPLY_V2) == 0;
}

uint64_t
leak_search_step(struct leak_search *search)
{
	if (search->is_running)
		return 0;
	if (search->is_complete && search->found.count > 0)
		return search->sequence;
	/* A standalone store is searched at once, and again after a raise. */
	if (!search->is_final && !search->may_have_leaks && !may_leak(search)) {
		search->is_final = true;
		search->is_complete = false;
		search->next_version = 0;
	}
	if (!search->is_complete &&
	    (search->is_final || !search->is_replicated)) {
		search->is_running = true;
		executor_submit(search->executor, LANE_SIDE, &search->job);
	}
	return 0;
}

const struct leaks *
leak_search_publish(struct leak_search *search)
{
	const struct catalog *catalog = tree_catalog(search->tree);
	struct catalog_cursor cursor = {0};
	struct table_file *table;

	search->published = search->found;
	search->found = (struct leaks){0};
	while ((table = catalog_next(catalog, &cursor)) != NULL)
		table->has_leaks = leaks_overlap(&search->published, table);
	log_event(LOG_INFO, "leaked_buckets_found", "hashes=%zu",
	    search->published.count);
	return &search->published;
}

struct leak_search *
leak_search_create(const struct shard_config *config, struct tree *tree,
    struct executor *executor)
{
	const struct engine_options *options = &config->options;
	struct leak_search *search = mem_new(sizeof(*search));

	search->job = (struct executor_job){.name = "leaks",
	    .run = run_job,
	    .on_done = on_job_done,
	    .context = search};
	search->reader = (struct view_reader_options){
	    .runtime_directory = options->runtime_directory,
	    .data_directory = options->data_directory,
	    .shard = options->shard,
	    .clock = options->clock,
	    .goes_by_store_clock = true,
	    .cache_bytes = CACHE_BYTES};
	search->tree = tree;
	search->fs = options->fs;
	search->executor = executor;
	search->is_replicated = options->replicated;
	search->is_complete = search->is_final =
	    store_has(options->data_directory, STORE_NO_LEAKS_NAME);
	return search;
}

void
leak_search_close(struct leak_search *search)
{
	leaks_deinit(&search->published);
	leaks_deinit(&search->found);
	mem_free(search);
}
