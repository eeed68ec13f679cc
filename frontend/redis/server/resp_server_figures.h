/*
 * resp_server_figures - the counters and resource usage of all workers of this
 * port, summed for INFO, LATENCY HISTOGRAM and MEMORY.
 *
 * The numbers are in shared memory (common/metrics), so reading them needs no
 * request and no wait, and a dead worker's counts remain. Values that a worker
 * must measure itself are published once a second.
 *
 * Counters only grow. So for CONFIG RESETSTAT a worker records their current
 * values under the same names with a '~' prefix, and readers subtract those.
 *
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SERVER_RESP_SERVER_FIGURES_H
#define FRONTEND_REDIS_SERVER_RESP_SERVER_FIGURES_H

#include <stddef.h>
#include <stdint.h>

#include "common/metrics/metrics_rows.h"

struct front;
struct loop_timer;
struct metrics_segment;

struct resp_usage_stats {
	/* The results of resp_figures_refresh(). */
	uint64_t worker_count; /* without those that hang */
	uint64_t client_count;
	uint64_t usage[METRIC_USAGE_COUNT]; /* of "..._MAX" the greatest */
	/*
	 * Commands by their names, errors by "-" and their code, and counters
	 * by "#" and what INFO calls them (both: ROW_FAILED); the first without
	 * a name ends them.
	 */
	struct metrics_row rows[METRICS_ROWS + 1];

	struct front *front;
	struct loop_timer *second;
	uint64_t told[3]; /* totals of this worker, a second ago */
	struct metrics_segment **segments; /* of all */
	size_t segment_count;
};

struct resp_usage_stats *resp_figures_open(struct front *front);

/* NULL is allowed. */
void resp_figures_close(struct resp_usage_stats *figures);

/* Reads the current values. */
void resp_figures_refresh(struct resp_usage_stats *figures);

/* CONFIG RESETSTAT: restarts all counters from zero. */
void resp_figures_reset(struct resp_usage_stats *figures);

#endif
