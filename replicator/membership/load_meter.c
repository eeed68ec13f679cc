#include "replicator/membership/load_meter.h"

#include <stdio.h>

#include "common/base/mem.h"
#include "common/metrics/metrics_segment.h"
#include "common/worker/settings.h"
#include "replicator/protocol/hello.h"

#define INTERVAL_MS 1000

/* The unit of the rates in struct client_load. */
#define RATE_PERIOD_MS 1000000

struct load_meter {
	const char *runtime_directory;
	struct metrics_segment **segments;
	size_t segment_count;
	uint64_t measured_ms; /* 0: never */
	uint64_t totals[LOAD_FIGURE_COUNT]; /* at that time */
	struct client_load load;
};

struct load_meter *
load_meter_open(const struct settings *settings)
{
	struct load_meter *meter = mem_new(sizeof(*meter));
	size_t count = (size_t)settings_u64(settings, DERIVED_SEGMENTS);

	meter->runtime_directory =
	    settings_string(settings, CONFIG_RUNTIME_DIR);
	meter->segments = mem_new_array(count + 1, sizeof(*meter->segments));
	for (size_t i = 0; i < count; i++) {
		struct error ignored;

		if (metrics_segment_open(
			(int)(settings_u64(settings, DERIVED_FIRST_SEGMENT) +
			    i),
			false, &meter->segments[meter->segment_count],
			&ignored) == STATUS_OK)
			meter->segment_count++;
	}
	return meter;
}

static void
add_totals(const struct metrics_segment *segment, uint64_t *totals)
{
	struct metrics_worker worker;

	metrics_segment_worker(segment, &worker);
	for (unsigned p = 0; p < METRIC_PROTOCOL_COUNT; p++) {
		for (unsigned op = 0; op < METRIC_OPERATION_COUNT; op++) {
			bool is_read = op == METRIC_OPERATION_GET ||
			    op == METRIC_OPERATION_SCAN;

			if (op != METRIC_OPERATION_OTHER)
				totals[is_read ? LOAD_READS : LOAD_WRITES] +=
				    metrics_segment_value(
					segment, METRIC_OPERATIONS, op, p);
		}
		totals[LOAD_HITS] +=
		    metrics_segment_value(segment, METRIC_KEYSPACE_HITS, p, 0);
		totals[LOAD_MISSES] += metrics_segment_value(
		    segment, METRIC_KEYSPACE_MISSES, p, 0);
		if (worker.up)
			totals[LOAD_CONNECTIONS] += metrics_segment_value(
			    segment, METRIC_CONNECTIONS, p, 0);
	}
}

const struct client_load *
load_meter_read(struct load_meter *meter, uint64_t now_ms)
{
	uint64_t elapsed_ms = now_ms - meter->measured_ms;
	uint64_t totals[LOAD_FIGURE_COUNT] = {0};

	if (meter->segment_count == 0 || elapsed_ms < INTERVAL_MS)
		return &meter->load;
	for (size_t i = 0; i < meter->segment_count; i++) {
		metrics_segment_refresh(
		    meter->segments[i], meter->runtime_directory);
		add_totals(meter->segments[i], totals);
	}
	/* A total falls if a worker has lost its counters. */
	for (size_t i = 0; i < LOAD_CONNECTIONS; i++) {
		meter->load.figures[i] = totals[i] > meter->totals[i]
		    ? (totals[i] - meter->totals[i]) * RATE_PERIOD_MS /
			elapsed_ms
		    : 0;
		meter->totals[i] = totals[i];
	}
	meter->load.figures[LOAD_CONNECTIONS] = totals[LOAD_CONNECTIONS];
	meter->load.is_known = meter->measured_ms != 0;
	meter->measured_ms = now_ms;
	return &meter->load;
}

void
load_meter_close(struct load_meter *meter)
{
	for (size_t i = 0; i < meter->segment_count; i++)
		metrics_segment_close(meter->segments[i]);
	mem_free(meter->segments);
	mem_free(meter);
}
