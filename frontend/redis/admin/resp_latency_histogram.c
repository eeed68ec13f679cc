/* LATENCY HISTOGRAM: how long each command took, on all workers. */
#include <string.h>

#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_server_figures.h"

/* Writes the cumulative call count for each power of two that has calls. */
static void
write_histogram(struct resp_call *call, const struct metrics_row *row)
{
	unsigned protocol = resp_protocol(call);
	struct buffer pairs = {0};
	uint64_t seen = 0;
	uint64_t written = 0;
	size_t count = 0;

	for (unsigned i = 0; i < METRIC_BUCKET_COUNT; i++) {
		seen += row->numbers[ROW_BUCKETS + i];
		if (i % 2 != 0 || seen == written)
			continue;
		resp_write_integer(&pairs,
		    (int64_t)(metric_bucket_bound(METRIC_KIND_SECONDS, i) *
			1e6));
		resp_write_integer(&pairs, (int64_t)seen);
		written = seen;
		count++;
	}
	resp_write_bulk_string(call->out, row->name);
	resp_write_map(call->out, protocol, 2);
	resp_write_number(call->out, "calls", (int64_t)seen);
	resp_write_bulk_string(call->out, "histogram_usec");
	resp_write_map(call->out, protocol, count);
	buffer_append_slice(call->out, buffer_slice(&pairs));
	buffer_deinit(&pairs);
}

/* Whether it was called, and LATENCY HISTOGRAM names it, or its container. */
static bool
is_wanted(const struct resp_call *call, const struct metrics_row *row)
{
	char wanted[METRICS_ROW_NAME_BYTES];

	if (metrics_row_calls(row) == 0)
		return false;
	for (uint32_t i = 2; i < call->count; i++) {
		size_t size;

		resp_lower(call->arguments[i], wanted, sizeof(wanted));
		size = strlen(wanted);
		if (strncmp(row->name, wanted, size) == 0 &&
		    (row->name[size] == '\0' || row->name[size] == '|'))
			return true;
	}
	return call->count == 2;
}

enum answer
resp_run_latency_histogram(struct resp_call *call)
{
	struct resp_usage_stats *figures = resp_server_of(call)->figures;
	const struct metrics_row *rows = figures->rows;
	size_t count = 0;

	resp_figures_refresh(figures);
	for (const struct metrics_row *row = rows; row->name[0] != '\0'; row++)
		count += is_wanted(call, row);
	resp_write_map(call->out, resp_protocol(call), count);
	for (const struct metrics_row *row = rows; row->name[0] != '\0'; row++)
		if (is_wanted(call, row))
			write_histogram(call, row);
	return ANSWER_REPLIED;
}
