/*
 * health_window - turns one sample a second into the figures of health_page.h.
 *
 * A wait or a failure is forgotten HEALTH_WINDOW_S seconds after it has ended,
 * so the figures clear without any request. Successes clear them sooner.
 *
 * Threads  Pure. Time is counted in samples, so a pause of the whole machine
 *          is not a wait.
 */
#ifndef COMMON_HEALTH_HEALTH_WINDOW_H
#define COMMON_HEALTH_HEALTH_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#include "common/health/health_page.h"

/* A queue of requests. Zeroes: none has waited. */
struct health_wait {
	uint64_t progress;
	bool was_waiting;
	unsigned idle_s;
	uint64_t waited_ms;
};

/*
 * Returns for how long requests have waited since `progress` last changed.
 * Consecutive requests that each time out add up.
 */
uint64_t health_wait_sample(
    struct health_wait *wait, bool is_waiting, uint64_t progress);

/* Running totals, as in struct health_figures. */
struct health_counts {
	uint64_t requests;
	uint64_t failures;
	uint64_t no_space;
};

/* Zeroes: no request was answered yet. */
struct health_window {
	struct health_counts totals[HEALTH_WINDOW_S]; /* of the last samples */
	unsigned oldest;
	uint64_t requests_at_failure; /* the total at the last one */
	uint64_t failing_ms;
};

/* Forgets all failures so far. */
void
health_window_reset(struct health_window *window, struct health_counts totals);

/* Returns all figures except `waited_ms`. */
struct health_figures
health_window_sample(struct health_window *window, struct health_counts totals);

#endif
