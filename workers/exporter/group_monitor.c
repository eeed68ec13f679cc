#include "workers/exporter/group_monitor.h"

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/stream_groups.h"
#include "common/engine/reader/value_view.h"
#include "frontend/core/worker/periodic_job.h"
#include "workers/exporter/group_stats.h"
#include "workers/exporter/stream_search.h"

#define INTERVAL_MS 1000

/* The workers that serve clients get the CPU first. */
#define THREAD_NICE 10

/* The thread owns this while the job runs. */
struct measurement {
	struct key_reader *keys; /* of the job */
	struct stream_search search;
	struct group_stats stats;
};

struct group_monitor {
	struct periodic_job job;
	struct measurement work;
	struct group_stats stats;
};

/* On the monitor's thread */

static enum status
count_records(const struct tree *tree, enum group_record_kind kind,
    struct slice group, uint64_t *out, struct error *err)
{
	const struct group_record list = {.kind = kind, .group = group};
	struct tree_range range;

	if (stream_groups_list(tree, &list, &range, err) != STATUS_OK)
		return err->code;
	*out = range.end - range.from;
	return STATUS_OK;
}

static enum status
measure_group(struct group_stats *stats, const struct named *key,
    struct value_tree *stream, uint64_t rank, struct error *err)
{
	const struct tree *tree = &stream->tree;
	uint64_t gauges[GROUP_GAUGE_COUNT] = {0};
	struct tree_range undelivered;
	struct group_record group;

	if (stream_groups_at(tree, rank, &group, err) != STATUS_OK)
		return err->code;
	group.group = arena_dup(&stream->memory, group.group);
	if (stream_groups_undelivered(tree, &group, &undelivered, err) !=
		STATUS_OK ||
	    count_records(tree, RECORD_PENDING, group.group,
		&gauges[GROUP_GAUGE_PENDING], err) != STATUS_OK ||
	    count_records(tree, RECORD_CONSUMER, group.group,
		&gauges[GROUP_GAUGE_CONSUMERS], err) != STATUS_OK)
		return err->code;
	gauges[GROUP_GAUGE_LAG] = undelivered.end - undelivered.from;
	group_stats_add(stats, key->space, key->name, group.group, gauges);
	return STATUS_OK;
}

/* Adds the groups of a stream. Returns false if the key has none any more. */
static bool
measure_stream(struct measurement *work, const struct named *key)
{
	const struct group_record all = {.kind = RECORD_GROUP};
	struct group_stats *stats = &work->stats;
	struct tree_range groups = {0};
	struct value_tree stream;
	struct error err = {0};
	bool is_read = value_tree_load(work->keys, key->space, key->name,
			   &stream, &err) == STATUS_OK &&
	    stream_groups_list(&stream.tree, &all, &groups, &err) == STATUS_OK;
	uint64_t rank = groups.from;

	while (is_read && rank < groups.end)
		is_read = stats->group_count < GROUP_STATS_MAX &&
		    measure_group(stats, key, &stream, rank++, &err) ==
			STATUS_OK;
	value_tree_close(&stream);
	/* Another shard reports the groups of a foreign stream. */
	if (err.code == STATUS_MOVED)
		return false;
	stats->is_complete &= is_read;
	return !is_read || groups.end > groups.from;
}

static void
run_measurement(struct executor_job *job)
{
	struct measurement *work =
	    &((struct group_monitor *)job->context)->work;
	struct name_table *streams = &work->search.streams;
	struct error ignored;

	if (view_reader_idle_refresh(work->keys->view, &ignored) != STATUS_OK)
		return;
	work->stats.is_complete = stream_search_step(&work->search, work->keys,
				      &ignored) == STATUS_OK &&
	    stream_search_is_complete(&work->search);
	/* A removal moves the last stream into the gap. */
	for (size_t i = 0; i < streams->count;)
		if (measure_stream(work, streams->all[i]))
			i++;
		else
			name_table_remove(streams, streams->all[i]);
}

/* On the loop's thread */

static void
on_measured(struct executor_job *job)
{
	struct group_monitor *monitor = job->context;

	group_stats_deinit(&monitor->stats);
	monitor->stats = monitor->work.stats;
	monitor->work.stats =
	    (struct group_stats){.has_names = monitor->stats.has_names};
	loop_timer_start(monitor->job.timer, INTERVAL_MS);
}

static void
on_timer(void *context)
{
	periodic_job_run_round(&((struct group_monitor *)context)->job);
}

struct group_monitor *
group_monitor_start(struct front *front, bool shows_names)
{
	struct group_monitor *monitor = mem_new(sizeof(*monitor));

	monitor->job.nice = THREAD_NICE;
	monitor->job.round = (struct executor_job){.name = "groups",
	    .run = run_measurement,
	    .on_done = on_measured,
	    .context = monitor};
	monitor->work.keys = &monitor->job.keys;
	monitor->work.stats.has_names = shows_names;
	periodic_job_start(&monitor->job, front, on_timer, 0);
	periodic_job_open_reader(&monitor->job);
	return monitor;
}

const struct group_stats *
group_monitor_stats(const struct group_monitor *monitor)
{
	return &monitor->stats;
}

void
group_monitor_close(struct group_monitor *monitor)
{
	if (monitor == NULL)
		return;
	periodic_job_deinit(&monitor->job);
	stream_search_deinit(&monitor->work.search);
	group_stats_deinit(&monitor->work.stats);
	group_stats_deinit(&monitor->stats);
	mem_free(monitor);
}
