/*
 * metrics_rows - counters whose names appear at run time: one row per Redis
 * command, and per error code.
 *
 * The rows form one metric. They are filled in order, and a name keeps its row
 * as long as the node runs. Processes of all builds read them, so fields may be
 * appended only if the metric is renamed too.
 *
 * Limits   METRICS_ROWS; the last row also counts all further names.
 * Threads  One thread of the worker counts; others may read concurrently.
 */
#ifndef COMMON_METRICS_METRICS_ROWS_H
#define COMMON_METRICS_METRICS_ROWS_H

#include <stdint.h>

#include "common/metrics/metric_info.h"

#define METRICS_ROWS 384
#define METRICS_ROW_NAME_BYTES 40

enum metrics_row_number {
	ROW_NS, /* that all of them took */
	ROW_FAILED,
	ROW_REJECTED, /* before they ran, so not in the histogram */
	ROW_BUCKETS,
	ROW_NUMBERS = ROW_BUCKETS + METRIC_BUCKET_COUNT,
};

struct metrics_row {
	char name[METRICS_ROW_NAME_BYTES]; /* "": it is free */
	uint64_t numbers[ROW_NUMBERS];
};

/* The row of a name, which may be a free one until now. */
struct metrics_row *
metrics_row_find(struct metrics_row *rows, const char *name);

/* Adds numbers, or their negatives, to the row of a name, which is returned. */
struct metrics_row *metrics_row_add(struct metrics_row *rows, const char *name,
    const uint64_t numbers[ROW_NUMBERS], bool subtracts);

/* How many there are in its histogram. */
uint64_t metrics_row_calls(const struct metrics_row *row);

/* Records `count` events that took `elapsed_ns` each. */
static inline void
metrics_row_observe(
    struct metrics_row *row, uint64_t elapsed_ns, uint64_t count)
{
	row->numbers[ROW_NS] += elapsed_ns * count;
	row->numbers[ROW_BUCKETS +
	    metric_bucket(METRIC_KIND_SECONDS, elapsed_ns)] += count;
}

#endif
