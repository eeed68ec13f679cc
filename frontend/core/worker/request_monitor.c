#include "frontend/core/worker/request_monitor.h"

#include "common/base/arithmetic.h"
#include "common/worker/worker.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/store/reads.h"
#include "common/engine/reader/write_status.h"
#include "frontend/core/worker/front.h"
#include "frontend/write_client/write_client.h"

static struct health_figures
sample_reads(struct front *front, bool has_view)
{
	struct request_monitor *monitor = &front->monitor;
	struct health_figures figures =
	    health_window_sample(&monitor->reads, front->tally.reads);
	uint64_t progress;
	bool waits = cold_reads_are_pending(front->cold, &progress);

	figures.waited_ms = health_wait_sample(&monitor->disk, waits, progress);
	monitor->view_count += has_view;
	figures.waited_ms = u64_max(figures.waited_ms,
	    health_wait_sample(&monitor->view, !has_view, monitor->view_count));
	if (front->reads == NULL)
		return figures;
	waits = reads_are_pending(front->reads, &progress);
	figures.waited_ms = u64_max(figures.waited_ms,
	    health_wait_sample(&monitor->barrier, waits, progress));
	return figures;
}

static struct health_figures
sample_writes(struct front *front)
{
	struct request_monitor *monitor = &front->monitor;
	struct health_figures figures =
	    health_window_sample(&monitor->writes, front->tally.writes);
	uint64_t progress;
	bool waits = write_client_is_pending(front->write_client, &progress);

	figures.waited_ms =
	    health_wait_sample(&monitor->store, waits, progress);
	return figures;
}

/*
 * Once a leader, storaged or disk space is back, what happened without it says
 * nothing about the node. A load balancer need not wait for the window to pass.
 */
static void
forget_ended_outage(struct front *front)
{
	struct request_monitor *monitor = &front->monitor;
	bool is_refusing =
	    write_status_refuses(front->write_status, loop_now_ms(front->loop));

	if (monitor->was_refusing && !is_refusing) {
		health_window_reset(&monitor->reads, front->tally.reads);
		health_window_reset(&monitor->writes, front->tally.writes);
		monitor->barrier = monitor->store = (struct health_wait){0};
	}
	monitor->was_refusing = is_refusing;
}

void
request_monitor_sample(struct front *front, bool has_view)
{
	struct request_monitor *monitor = &front->monitor;
	struct health_figures figures[HEALTH_CLASSES] = {0};

	forget_ended_outage(front);
	figures[HEALTH_READS] = sample_reads(front, has_view);
	figures[HEALTH_WRITES] = sample_writes(front);
	figures[HEALTH_SCRIPTS].waited_ms =
	    health_wait_sample(&monitor->scripts, monitor->has_scripts,
		monitor->script_reply_count);
	/* The page of a frontend that drains belongs to its successor. */
	if (front->stage != FRONT_SERVES)
		return;
	for (enum health_class i = 0; i < HEALTH_CLASSES; i++)
		health_page_set_figures(
		    worker_health_page(front->worker), i, &figures[i]);
}
