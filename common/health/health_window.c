#include "common/health/health_window.h"

#define SAMPLE_MS 1000

/* This many requests without a failure end the report early. */
#define RECOVERY_REQUESTS 20

uint64_t
health_wait_sample(struct health_wait *wait, bool is_waiting, uint64_t progress)
{
	if (is_waiting)
		wait->idle_s = 0;
	else if (wait->idle_s < HEALTH_WINDOW_S)
		wait->idle_s++;
	if (progress != wait->progress || wait->idle_s == HEALTH_WINDOW_S)
		wait->waited_ms = 0;
	else if (is_waiting && wait->was_waiting)
		wait->waited_ms += SAMPLE_MS;
	wait->progress = progress;
	wait->was_waiting = is_waiting;
	return wait->waited_ms;
}

void
health_window_reset(struct health_window *window, struct health_counts totals)
{
	*window = (struct health_window){0};
	for (unsigned i = 0; i < HEALTH_WINDOW_S; i++)
		window->totals[i] = totals;
}

struct health_figures
health_window_sample(struct health_window *window, struct health_counts totals)
{
	struct health_counts first = window->totals[window->oldest];
	unsigned newest =
	    (window->oldest + HEALTH_WINDOW_S - 1) % HEALTH_WINDOW_S;
	struct health_figures figures = {
	    .request_count = totals.requests - first.requests};

	if (totals.failures != window->totals[newest].failures)
		window->requests_at_failure = totals.requests;
	window->totals[window->oldest] = totals;
	window->oldest = (window->oldest + 1) % HEALTH_WINDOW_S;
	if (totals.failures == first.failures) {
		window->failing_ms = 0;
		return figures;
	}
	window->failing_ms += SAMPLE_MS;
	if (totals.requests - window->requests_at_failure >= RECOVERY_REQUESTS)
		return figures;
	figures.failing_ms = window->failing_ms;
	figures.failure_count = totals.failures - first.failures;
	figures.no_space_count = totals.no_space - first.no_space;
	return figures;
}
