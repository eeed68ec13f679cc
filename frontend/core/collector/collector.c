#include "frontend/core/collector/collector.h"

#include <stdbool.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/base/sync_point.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/metrics/metrics.h"
#include "common/os/clock.h"
#include "common/engine/types/elements.h"
#include "common/worker/settings.h"
#include "frontend/core/collector/field_scan.h"
#include "frontend/core/worker/cpu_time.h"
#include "frontend/core/session/commits.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/collector/garbage_scan.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/collector/sweep_schedule.h"
#include "common/engine/reader/write_status.h"
#include "frontend/core/worker/periodic_job.h"
#include "frontend/write_client/write_submit.h"

/* Between rounds, more for each range, and where there is nothing to do. */
#define BUSY_MS 2
#define RANGE_MS 10
#define IDLE_MS 1000

/*
 * A due time is the time of a write, which becomes visible a moment later. So
 * passes overlap. A sweep finds what they miss.
 */
#define DUE_OVERLAP_MS 5000u

/* The state that a round uses. The thread owns it while the round runs. */
struct collector_work {
	struct key_reader *keys; /* of the job */
	struct garbage_scan *scan; /* NULL while there is no need for one */
	struct garbage_pass due;
	struct garbage_pass sweep;
	struct garbage_pass fields; /* those that are due */
	uint64_t fields_from_ms; /* where the next such pass begins */
	struct garbage_pass field_sweep; /* the second half of a sweep */
	struct sweep_schedule schedule;
	struct garbage_round round;
	bool has_view; /* the last round could read the store */
	bool is_disk_short;
	bool was_sweep; /* the last round; the two passes take turns */
};

struct collector {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct periodic_job job;
	struct collector_work work;
	bool is_writing; /* the result of a write is due */
};

/* On the collector's thread */

static bool
is_under_way(const struct garbage_pass *pass)
{
	return buffer_size(&pass->cursor) > 0;
}

static bool
is_sweeping(const struct collector_work *work)
{
	return is_under_way(&work->sweep) || is_under_way(&work->field_sweep);
}

static void
run_sweep(struct collector_work *work, uint64_t cutoff_ms)
{
	const struct garbage_round *round = &work->round;
	uint64_t elapsed_ns = clock_monotonic_ns(&clock_system);
	uint64_t cpu_us = cpu_time_used_us();
	uint64_t checked;

	work->sweep.end_ms = UINT64_MAX;
	work->field_sweep.end_ms = UINT64_MAX;
	if (!is_under_way(&work->field_sweep))
		garbage_scan_run(work->scan, &work->sweep, &work->round);
	if (!is_under_way(&work->sweep))
		(void)field_scan_run(
		    work->keys, cutoff_ms, &work->field_sweep, &work->round);
	elapsed_ns = clock_monotonic_ns(&clock_system) - elapsed_ns;
	cpu_us = cpu_time_used_us() - cpu_us;
	checked = round->checked_count > 0 ? round->checked_count : 1;
	sweep_schedule_count(&work->schedule,
	    1000 * cpu_us * round->kept_count / checked,
	    elapsed_ns * round->kept_count / checked,
	    clock_monotonic_ms(&clock_system));
}

static void
run_due(struct collector_work *work, uint64_t now_ms)
{
	struct garbage_pass *due = &work->due;

	if (!is_under_way(due)) {
		due->from_ms =
		    u64_excess(u64_min(due->end_ms, now_ms), DUE_OVERLAP_MS);
		due->end_ms = now_ms + 1;
	}
	garbage_scan_run(work->scan, due, &work->round);
}

/* One RECLAIM may leave expired fields, so a pass repeats what it has found. */
static void
run_fields(struct collector_work *work, uint64_t cutoff_ms)
{
	struct garbage_pass *pass = &work->fields;
	uint64_t first_ms;

	if (!is_under_way(pass)) {
		pass->end_ms = cutoff_ms + 1;
		pass->from_ms = u64_min(work->fields_from_ms, cutoff_ms);
		work->fields_from_ms = u64_excess(cutoff_ms, DUE_OVERLAP_MS);
	}
	first_ms = field_scan_run(work->keys, cutoff_ms, pass, &work->round);
	work->fields_from_ms = u64_min(work->fields_from_ms, first_ms);
}

static void
run_round(struct executor_job *job)
{
	struct collector_work *work = &((struct collector *)job->context)->work;
	struct garbage_view view = {0};
	struct sweep_facts facts;
	struct error ignored;

	work->has_view =
	    garbage_scan_refresh(work->scan, &view, &ignored) == STATUS_OK;
	if (!work->has_view)
		return;
	facts =
	    (struct sweep_facts){.now_ms = clock_monotonic_ms(&clock_system),
		.write_count = view.write_count,
		.range_sequence = view.range_sequence,
		.is_disk_short = work->is_disk_short};
	work->was_sweep = !work->was_sweep &&
	    (is_sweeping(work) ||
		sweep_schedule_start(&work->schedule, &facts));
	if (work->was_sweep) {
		run_sweep(work, view.cutoff_ms);
	} else {
		run_due(work, view.now_ms);
		run_fields(work, view.cutoff_ms);
	}
	if (work->round.has_leftovers)
		sweep_schedule_repeat(&work->schedule);
}

/* On the loop's thread */

static uint64_t
pause_ms(const struct collector_work *work)
{
	if (!work->has_view ||
	    (!work->was_sweep && !is_under_way(&work->due) &&
		!is_sweeping(work) && !is_under_way(&work->fields) &&
		work->round.field_count == 0))
		return IDLE_MS;
	return BUSY_MS + RANGE_MS * work->round.range_count;
}

static void
on_result(struct write_waiter *waiter, const struct write_result *result)
{
	struct collector *collector = (struct collector *)waiter;
	struct collector_work *work = &collector->work;

	collector->is_writing = false;
	if (result->outcome == WRITE_EVALUATED) {
		metrics_add(
		    METRIC_LARGE_COLLECTED, 0, 0, work->round.collected_count);
		loop_timer_start(collector->job.timer, pause_ms(work));
		return;
	}
	sweep_schedule_repeat(&work->schedule);
	loop_timer_start(collector->job.timer, IDLE_MS);
}

/*
 * Drops the RECLAIMs of reserved keys. Each would change the hash's sequence,
 * and so restart the transaction that has reserved it. A later pass finds the
 * expired fields again.
 */
static void
skip_reserved_keys(const struct front *front, struct garbage_round *round)
{
	struct batch_cursor commands =
	    batch_builder_since(&round->writes, &(struct batch_mark){0});
	struct batch_builder kept = {0};
	struct batch_mark begun = batch_builder_mark(&kept);
	struct command command;
	bool is_group_end;

	while (batch_cursor_next(&commands, &command, &is_group_end)) {
		CHECK(batch_builder_add(&kept, &command));
		if (!is_group_end)
			continue;
		batch_builder_end_group(&kept);
		if (command.op == COMMAND_ELEMENTS &&
		    elements_mutation_op(command.value) == ELEMENTS_RECLAIM &&
		    commits_must_wait(front, &kept, &begun))
			batch_builder_rewind(&kept, &begun);
		begun = batch_builder_mark(&kept);
	}
	batch_builder_deinit(&round->writes);
	round->writes = kept;
	/* The same fields will be due again, so do not hurry. */
	if (kept.end.group_count == 0)
		round->field_count = 0;
}

static void
on_round_done(struct executor_job *job)
{
	struct collector *collector = job->context;
	struct collector_work *work = &collector->work;

	if (collector->front->stage != FRONT_SERVES)
		return;
	if (collector->front->has_reservations && work->round.field_count > 0)
		skip_reserved_keys(collector->front, &work->round);
	if (work->round.writes.end.group_count > 0) {
		collector->is_writing =
		    write_submit_batch(collector->front->write_client,
			&work->round.writes, &collector->waiter);
		if (!collector->is_writing)
			sweep_schedule_repeat(&work->schedule);
	}
	loop_timer_start(collector->job.timer,
	    collector->is_writing ? IDLE_MS : pause_ms(work));
}

static void
start_round(struct collector *collector)
{
	const struct front *front = collector->front;
	struct collector_work *work = &collector->work;

	periodic_job_open_reader(&collector->job);
	if (work->scan == NULL)
		work->scan = garbage_scan_create(work->keys,
		    settings_string(front->settings, CONFIG_RUNTIME_DIR),
		    front->reads != NULL);
	batch_builder_deinit(&work->round.writes);
	work->round = (struct garbage_round){0};
	work->is_disk_short = write_status_is_short(
	    front->write_status, loop_now_ms(front->loop));
	periodic_job_run_round(&collector->job);
}

static void
on_timer(void *context)
{
	struct collector *collector = context;
	const struct front *front = collector->front;

	if (front->stage == FRONT_SERVES && !collector->is_writing &&
	    (front->reads == NULL || reads_leads(front->reads)) &&
	    view_reader_spaces(front->reader).mark_bytes > 0 &&
	    !sync_point_skips("collector_round")) {
		start_round(collector);
		return;
	}
	periodic_job_close_reader(&collector->job);
	garbage_scan_close(collector->work.scan);
	collector->work.scan = NULL;
	loop_timer_start(collector->job.timer, IDLE_MS);
}

struct collector *
collector_start(struct front *front)
{
	struct collector *collector = mem_new(sizeof(*collector));

	collector->waiter.on_result = on_result;
	collector->waiter.passes_fences = true;
	collector->front = front;
	collector->work.keys = &collector->job.keys;
	collector->job.round = (struct executor_job){.name = "janitor",
	    .run = run_round,
	    .on_done = on_round_done,
	    .context = collector};
	periodic_job_start(&collector->job, front, on_timer, IDLE_MS);
	return collector;
}

void
collector_close(struct collector *collector)
{
	if (collector == NULL)
		return;
	periodic_job_deinit(&collector->job);
	garbage_scan_close(collector->work.scan);
	batch_builder_deinit(&collector->work.round.writes);
	buffer_deinit(&collector->work.due.cursor);
	buffer_deinit(&collector->work.sweep.cursor);
	buffer_deinit(&collector->work.fields.cursor);
	buffer_deinit(&collector->work.field_sweep.cursor);
	mem_free(collector);
}
