/*
 * group_stats - the lag and the pending entries of consumer groups, as a plain
 * value, and their part of /metrics.
 *
 * Limits   GROUP_STATS_MAX groups.
 * Threads  Pure.
 */
#ifndef WORKERS_EXPORTER_GROUP_STATS_H
#define WORKERS_EXPORTER_GROUP_STATS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"

#define GROUP_STATS_MAX 1000u

enum group_gauge {
	GROUP_GAUGE_LAG,
	GROUP_GAUGE_PENDING,
	GROUP_GAUGE_CONSUMERS,
	GROUP_GAUGE_COUNT,
};

struct group_series;

/* Zeroed, it has no groups. */
struct group_stats {
	bool has_names; /* else the groups of each database are summed */
	bool is_complete; /* no group of the store is left out */
	size_t group_count;
	struct group_series *series;
	size_t series_count;
	struct arena labels;
};

void group_stats_deinit(struct group_stats *stats);

/* Adds a group, and copies its names. The caller observes the limit. */
void group_stats_add(struct group_stats *stats, unsigned database,
    struct slice stream, struct slice group,
    const uint64_t gauges[GROUP_GAUGE_COUNT]);

/* Appends the metric families. */
void group_stats_append(struct buffer *out, const struct group_stats *stats);

#endif
