#include "workers/exporter/group_stats.h"

#include <stdio.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/metrics/exposition.h"
#include "common/metrics/families.h"

struct group_series {
	unsigned database;
	const char *stream; /* labels; NULL without names */
	const char *group;
	uint64_t gauges[GROUP_GAUGE_COUNT];
};

static const enum family families[GROUP_GAUGE_COUNT] = {
    [GROUP_GAUGE_LAG] = FAMILY_GROUP_LAG,
    [GROUP_GAUGE_PENDING] = FAMILY_GROUP_PENDING,
    [GROUP_GAUGE_CONSUMERS] = FAMILY_GROUP_CONSUMERS,
};

void
group_stats_deinit(struct group_stats *stats)
{
	mem_free(stats->series);
	arena_deinit(&stats->labels);
}

static struct group_series *
add_series(struct group_stats *stats, unsigned database)
{
	stats->series = array_grow(
	    stats->series, stats->series_count, sizeof(*stats->series));
	stats->series[stats->series_count] =
	    (struct group_series){.database = database};
	return &stats->series[stats->series_count++];
}

static struct group_series *
find_total(struct group_stats *stats, unsigned database)
{
	for (size_t i = 0; i < stats->series_count; i++)
		if (stats->series[i].database == database)
			return &stats->series[i];
	return add_series(stats, database);
}

void
group_stats_add(struct group_stats *stats, unsigned database,
    struct slice stream, struct slice group,
    const uint64_t gauges[GROUP_GAUGE_COUNT])
{
	struct group_series *series;

	CHECK(stats->group_count < GROUP_STATS_MAX);
	stats->group_count++;
	if (stats->has_names) {
		series = add_series(stats, database);
		series->stream = exposition_encode_name(stream, &stats->labels);
		series->group = exposition_encode_name(group, &stats->labels);
	} else {
		series = find_total(stats, database);
	}
	for (int i = 0; i < GROUP_GAUGE_COUNT; i++)
		series->gauges[i] += gauges[i];
}

static void
append_sample(struct buffer *out, const struct group_series *series,
    enum group_gauge gauge)
{
	char database[sizeof("4294967295")];

	snprintf(database, sizeof(database), "%u", series->database);
	family_sample(out, families[gauge],
	    FAMILY_LABELS(database, series->stream, series->group),
	    series->gauges[gauge]);
}

void
group_stats_append(struct buffer *out, const struct group_stats *stats)
{
	family_append(out, FAMILY_GROUPS_COMPLETE, stats->is_complete);
	for (enum group_gauge gauge = 0; gauge < GROUP_GAUGE_COUNT; gauge++) {
		family_begin(out, families[gauge]);
		for (size_t i = 0; i < stats->series_count; i++)
			append_sample(out, &stats->series[i], gauge);
	}
}
