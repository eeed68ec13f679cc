#include "workers/exporter/slot_monitor.h"

#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/clock.h"
#include "common/engine/reader/slot_census.h"
#include "common/engine/reader/tcp_reader.h"
#include "frontend/core/worker/periodic_job.h"

/* The work for one request of the page, which repeats it every 2 s. */
#define ROUND_MS 500u
#define PAUSE_MS_MIN 1000u
#define PAUSE_FACTOR 100u

/* The workers that serve clients get the CPU first. */
#define THREAD_NICE 10

struct census {
	struct slot_sizes sizes;
	struct buffer cursor;
	uint64_t elapsed_ms;
	bool is_end;
	struct largest_slots result;
};

struct slot_monitor {
	struct periodic_job job;
	struct census *census; /* the thread's during a round; NULL: none */
	bool is_due; /* neither a round nor a pause is under way */
	struct largest_slots largest;
};

/* On the monitor's thread */

static void
find_largest(const struct slot_sizes *sizes, struct largest_slots *out)
{
	uint16_t slots[KEY_SLOTS];
	size_t count = 0;

	for (uint16_t slot = 0; slot < KEY_SLOTS; slot++)
		if (sizes->keys[slot] > 0)
			slots[count++] = slot;
	slot_sizes_sort(sizes->bytes, true, slots, count);
	for (size_t i = 0; i < count && i < LARGEST_SLOTS_MAX; i++)
		out->slots[out->count++] = (struct large_slot){
		    slots[i], sizes->keys[slots[i]], sizes->bytes[slots[i]]};
}

static void
run_round(struct executor_job *job)
{
	struct slot_monitor *monitor = job->context;
	struct census *census = monitor->census;
	const struct tcp_store store = tcp_reader_store(&monitor->job.keys);
	uint64_t start_ms = clock_monotonic_ms(&clock_system);
	uint64_t elapsed_ms = 0;
	struct error ignored;
	enum status status =
	    view_reader_refresh(monitor->job.keys.view, &ignored);

	while (
	    status == STATUS_OK && !census->is_end && elapsed_ms < ROUND_MS) {
		status = slot_census_step(&store, &census->cursor,
		    &census->sizes, &census->is_end, &ignored);
		elapsed_ms = clock_monotonic_ms(&clock_system) - start_ms;
	}
	census->elapsed_ms += elapsed_ms;
	if (status != STATUS_OK)
		census->is_end = true;
	else if (census->is_end)
		find_largest(&census->sizes, &census->result);
}

/* On the loop's thread */

static void
close_census(struct slot_monitor *monitor)
{
	if (monitor->census != NULL)
		buffer_deinit(&monitor->census->cursor);
	mem_free(monitor->census);
	monitor->census = NULL;
}

static void
on_round_done(struct executor_job *job)
{
	struct slot_monitor *monitor = job->context;
	uint64_t pause_ms = PAUSE_MS_MIN;

	periodic_job_close_reader(&monitor->job);
	if (monitor->census->is_end) {
		monitor->largest = monitor->census->result;
		pause_ms += PAUSE_FACTOR * monitor->census->elapsed_ms;
		close_census(monitor);
	}
	loop_timer_start(monitor->job.timer, pause_ms);
}

static void
on_timer(void *context)
{
	struct slot_monitor *monitor = context;

	monitor->is_due = true;
}

struct slot_monitor *
slot_monitor_start(struct front *front)
{
	struct slot_monitor *monitor = mem_new(sizeof(*monitor));

	monitor->job.nice = THREAD_NICE;
	monitor->job.round = (struct executor_job){.name = "slots",
	    .run = run_round,
	    .on_done = on_round_done,
	    .context = monitor};
	periodic_job_start(&monitor->job, front, on_timer, 0);
	return monitor;
}

const struct largest_slots *
slot_monitor_poll(struct slot_monitor *monitor)
{
	if (!monitor->is_due)
		return &monitor->largest;
	monitor->is_due = false;
	if (monitor->census == NULL) {
		monitor->census = mem_new(sizeof(*monitor->census));
		monitor->census->result.measured_ms =
		    clock_wall_ms(&clock_system);
	}
	periodic_job_open_reader(&monitor->job);
	periodic_job_run_round(&monitor->job);
	return &monitor->largest;
}

void
slot_monitor_close(struct slot_monitor *monitor)
{
	if (monitor == NULL)
		return;
	periodic_job_deinit(&monitor->job);
	close_census(monitor);
	mem_free(monitor);
}
