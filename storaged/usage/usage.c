#include "storaged/usage/usage_state.h"

#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "common/engine/quota/database_figures.h"
#include "storaged/options/lanes.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/disk_space.h"
#include "storaged/tree/tree.h"

#define LIMITED_RUN_MS 1000
#define UNLIMITED_RUN_MS 100
/* Between the runs that only look up cold writes. */
#define LOOKUPS_PAUSE_MS 100
#define SCAN_CACHE_BYTES (1u << 20)

static uint64_t
monotonic_ms(const struct usage *usage)
{
	return clock_monotonic_ms(usage->config->options.clock);
}

/* Brings the sizes up to the writes so far, and to the time of readers. */
static void
advance_sizes(struct usage *usage, bool only_limited)
{
	struct control_state shown;
	uint64_t time_ms;

	control_load(tree_control(usage->tree), &shown);
	time_ms = control_now_ms(&shown, usage->config->options.clock);
	for (unsigned i = 0; i < usage->database_count; i++)
		if (usage->trackers[i].is_limited || !only_limited)
			size_tracker_advance(&usage->trackers[i], time_ms);
}

/* Scans */

static void
run_scan(struct executor_job *job)
{
	size_scan_run(&((struct usage *)job->context)->scan);
}

static void
on_scanned(struct executor_job *job)
{
	struct usage *usage = job->context;
	struct size_scan *scan = &usage->scan;

	usage->is_scanning = false;
	usage->run_ended_ms = monotonic_ms(usage);
	cold_writes_settle(&scan->cold, usage->trackers);
	for (size_t i = 0; i < scan->part_count; i++) {
		struct scan_part *part = &scan->parts[i];

		if (part->outcome != SCAN_NOT_BEGUN)
			usage->next_database = part->database + 1;
		size_tracker_end_run(&usage->trackers[part->database], part,
		    !scan->is_snapshot_newer, usage->run_ended_ms);
	}
	scan->part_count = 0;
}

static bool
is_scan_due(struct usage *usage, unsigned database, struct scan_facts facts)
{
	const struct usage_quota *quota =
	    &usage->page->quotas[size_limits_number(&usage->limits, database)];

	facts.quota_bytes = quota->bytes;
	facts.target_bytes = quota->target_bytes;
	facts.state = quota->state;
	return size_tracker_is_due(&usage->trackers[database], &facts);
}

/* Adds the limited databases that are due, or the unlimited ones. */
static void
add_parts(struct usage *usage, const bool *is_due, bool are_limited)
{
	struct size_scan *scan = &usage->scan;

	scan->duration_ms = are_limited ? LIMITED_RUN_MS : UNLIMITED_RUN_MS;
	for (unsigned i = 0; i < usage->database_count; i++) {
		unsigned number =
		    (usage->next_database + i) % usage->database_count;
		struct size_tracker *tracker = &usage->trackers[number];
		struct scan_part *part = &scan->parts[scan->part_count];

		if (!is_due[number] || tracker->is_limited != are_limited)
			continue;
		*part = (struct scan_part){.database = number};
		size_tracker_begin_run(tracker, part);
		scan->part_count++;
	}
}

static void
start_due_scans(struct usage *usage, uint64_t now_ms)
{
	struct scan_facts facts = {.now_ms = now_ms};
	bool is_due[SHARED_LIMIT];

	for (unsigned i = 0; i < usage->database_count; i++) {
		struct size_tracker *tracker = &usage->trackers[i];

		tracker->is_inexact |=
		    usage->has_writes && !tracker->is_limited;
		is_due[i] = is_scan_due(usage, i, facts);
	}
	usage->has_writes = false;
	if (usage->is_scanning || usage->has_unpublished_batch)
		return;
	add_parts(usage, is_due, true);
	/* A scan keeps replaced tables, which only a limit is worth. */
	if (usage->scan.part_count == 0 && !disk_space_is_tight(usage->space))
		add_parts(usage, is_due, false);
	if (usage->scan.part_count == 0 &&
	    (cold_writes_count(&usage->cold) == 0 ||
		now_ms < usage->run_ended_ms + LOOKUPS_PAUSE_MS))
		return;
	usage->scan.cold = usage->cold;
	usage->cold = (struct cold_writes){0};
	usage->scan.sequence = usage->published_sequence;
	usage->is_scanning = true;
	executor_submit(usage->executor, LANE_MEASURE, &usage->job);
}

bool
usage_is_due(const struct usage *usage)
{
	return usage->is_due;
}

bool
usage_is_counting(const struct usage *usage)
{
	for (unsigned i = 0; i < usage->database_count; i++) {
		const struct size_tracker *tracker = &usage->trackers[i];

		if (tracker->is_limited &&
		    (tracker->pass.is_under_way ||
			tracker->accuracy == SIZE_PENDING ||
			tracker->accuracy == SIZE_AWAITED))
			return true;
	}
	return usage->is_scanning;
}

void
usage_step(struct usage *usage, uint64_t now_ms)
{
	usage->is_due = false;
	if (usage->spaces == NULL)
		return;
	advance_sizes(usage, false);
	start_due_scans(usage, now_ms);
	usage_follow_disk(usage);
	usage_update_page(usage);
}

/* Publication */

static void
publish_evictions(struct usage *usage)
{
	for (unsigned i = 0; i < usage->database_count; i++) {
		uint64_t count = usage->evicted_counts[i];

		if (count == 0)
			continue;
		usage->page->databases[i].evicted_keys += count;
		metrics_add(METRIC_EVICTED_KEYS, 0, 0, count);
		usage->evicted_counts[i] = 0;
	}
}

bool
usage_publish(
    struct usage *usage, uint64_t sequence, const struct key_spaces *spaces)
{
	usage->spaces = spaces;
	usage->published_sequence = sequence;
	usage->has_unpublished_batch = false;
	if (usage->has_limits) {
		publish_evictions(usage);
		usage_flush_uses(usage);
	}
	if (usage->must_load_limits) {
		usage->must_load_limits = false;
		usage->is_due = true;
		advance_sizes(usage, false);
		usage_load_limits(usage, monotonic_ms(usage));
	} else if (usage->has_limits) {
		advance_sizes(usage, true);
		usage_update_page(usage);
	}
	return usage->has_limits;
}

void
usage_append_json(const struct usage *usage, struct buffer *out)
{
	struct database_figures list[SHARED_LIMIT];

	database_figures_append_json(
	    out, list, database_figures_list(usage->page, usage->log, list));
}

/* Start and end */

/*
 * The previous storaged has left its sizes in the page. They lack the writes
 * that it did not publish, but serve until a scan has ended.
 */
static void
resume_tracker(struct size_tracker *tracker,
    const struct usage_database *published, uint64_t now_ms)
{
	*tracker = (struct size_tracker){.is_limited = published->is_limited,
	    .is_measured = published->is_measured,
	    .scanned_ms = now_ms};
	size_tracker_inherit(tracker,
	    (struct database_size){.bytes = (int64_t)published->bytes,
		.keys = (int64_t)published->keys,
		.expiring_keys = (int64_t)published->expiring_keys});
}

struct usage *
usage_create(const struct shard_config *config, struct tree *tree,
    struct disk_space *space, struct executor *executor)
{
	const struct engine_options *options = &config->options;
	struct shared_file file;
	struct usage *usage;
	struct error err;

	if (options->size_limits == NULL)
		return NULL;
	if (usage_page_map(options->runtime_directory, &file, &err) !=
	    STATUS_OK) {
		log_event(
		    LOG_ERROR, "size_limits_off", "error=\"%s\"", err.text);
		return NULL;
	}
	usage = mem_new(sizeof(*usage));
	usage->config = config;
	usage->tree = tree;
	usage->space = space;
	usage->executor = executor;
	usage->file = file;
	usage->page = file.bytes;
	usage->log = access_log_open(options->runtime_directory);
	usage->database_count = options->database_count;
	usage->must_load_limits = true;
	usage->job = (struct executor_job){.name = "sizes",
	    .run = run_scan,
	    .on_done = on_scanned,
	    .context = usage};
	usage->scan.stop = executor_stop(executor);
	usage->scan.reader = (struct view_reader_options){
	    .runtime_directory = options->runtime_directory,
	    .data_directory = options->data_directory,
	    .shard = options->shard,
	    .clock = options->clock,
	    .goes_by_store_clock = options->replicated,
	    .cache_bytes = SCAN_CACHE_BYTES};
	for (unsigned i = 0; i < usage->database_count; i++)
		resume_tracker(&usage->trackers[i], &usage->page->databases[i],
		    monotonic_ms(usage));
	return usage;
}

void
usage_close(struct usage *usage)
{
	if (usage == NULL)
		return;
	for (size_t i = 0; i < usage->scan.part_count; i++)
		scan_part_deinit(&usage->scan.parts[i]);
	cold_writes_clear(&usage->scan.cold);
	cold_writes_clear(&usage->cold);
	for (unsigned i = 0; i < usage->database_count; i++)
		size_tracker_deinit(&usage->trackers[i]);
	access_log_close(usage->log);
	shared_file_unmap(&usage->file);
	mem_free(usage);
}
