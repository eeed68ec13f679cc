#include "frontend/redis/server/resp_server_figures.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/loop/loop.h"
#include "common/metrics/metrics.h"
#include "common/metrics/metrics_format.h"
#include "common/metrics/metrics_segment.h"
#include "common/metrics/metrics_series.h"
#include "common/net/stream.h"
#include "common/net/stream_source.h"
#include "common/os/clock.h"
#include "common/os/small_file.h"
#include "common/worker/settings.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/session.h"
#include "frontend/redis/server/resp_state.h"

#define SECOND_MS 1000
/* A worker that has published nothing for this long is considered hung. */
#define SILENT_MS failure_timeout(SILENCE_OF_WORKER, 3000)

/* The counters, by their names in INFO with a '#' prefix. */
static const struct {
	const char *name;
	enum metric metric;
} counters[] = {
    {"#total_connections_received", METRIC_CONNECTIONS_TOTAL},
    {"#total_commands_processed", METRIC_OPERATIONS},
    {"#total_net_input_bytes", METRIC_RECEIVED_BYTES},
    {"#total_net_output_bytes", METRIC_SENT_BYTES},
    {"#rejected_connections", METRIC_CONNECTIONS_REFUSED},
    {"#expired_keys", METRIC_EXPIRED_KEYS},
    {"#evicted_keys", METRIC_EVICTED_KEYS},
    {"#evicted_clients", METRIC_CLIENTS_EVICTED},
    {"#keyspace_hits", METRIC_KEYSPACE_HITS},
    {"#keyspace_misses", METRIC_KEYSPACE_MISSES},
};

static void
tell(enum metric_usage usage, uint64_t number)
{
	metrics_set(METRIC_USAGE, usage, 0, number);
}

static uint64_t
microseconds(struct timeval time)
{
	return (uint64_t)time.tv_sec * 1000000 + (uint64_t)time.tv_usec;
}

static void
tell_memory(const struct rusage *usage)
{
	uint64_t page_bytes = (uint64_t)sysconf(_SC_PAGESIZE);
	/* The kernel notes it now and then. */
	uint64_t peak_bytes = (uint64_t)usage->ru_maxrss * 1024;
	struct mallinfo2 heap = mallinfo2();
	char text[128] = "";
	uint64_t resident = 0;
	uint64_t shared = 0;

	small_file_text("/proc/self", "statm", text, sizeof(text));
	(void)sscanf(text, "%*u %" SCNu64 " %" SCNu64, &resident, &shared);
	resident *= page_bytes;
	tell(METRIC_USAGE_MEMORY, resident - shared * page_bytes);
	tell(METRIC_USAGE_RESIDENT, resident);
	tell(METRIC_USAGE_PEAK, peak_bytes > resident ? peak_bytes : resident);
	tell(METRIC_USAGE_HEAP, heap.arena + heap.hblkhd);
	tell(METRIC_USAGE_HEAP_USED, heap.uordblks + heap.hblkhd);
}

static void
tell_clients(const struct front *front)
{
	const struct session *session;
	uint64_t bytes = 0;
	uint64_t input_max = 0;
	uint64_t output_max = 0;

	TAILQ_FOREACH(session, &front->sessions, link) {
		size_t input;
		size_t output;

		if (session->stream == NULL)
			continue;
		input = stream_input(session->stream).size;
		output = stream_output_waiting(session->stream);
		bytes +=
		    sizeof(*session) + sizeof(struct resp) + input + output;
		input_max = input > input_max ? input : input_max;
		output_max =
		    u64_max(output_max, stream_backlog(session->stream).bytes);
	}
	tell(METRIC_USAGE_CLIENTS, bytes);
	tell(METRIC_USAGE_INPUT_MAX, input_max);
	tell(METRIC_USAGE_OUTPUT_MAX, output_max);
}

static void
tell_all(const struct front *front)
{
	struct rusage usage = {0};

	(void)getrusage(RUSAGE_THREAD, &usage);
	tell(METRIC_USAGE_MAIN_SYSTEM, microseconds(usage.ru_stime));
	tell(METRIC_USAGE_MAIN_USER, microseconds(usage.ru_utime));
	(void)getrusage(RUSAGE_SELF, &usage);
	tell(METRIC_USAGE_CPU_SYSTEM, microseconds(usage.ru_stime));
	tell(METRIC_USAGE_CPU_USER, microseconds(usage.ru_utime));
	tell_memory(&usage);
	tell_clients(front);
	tell(METRIC_USAGE_TOLD_MS, clock_monotonic_ms(&clock_system));
}

static void
on_second(void *context)
{
	struct resp_usage_stats *figures = context;
	const struct front *front = figures->front;
	const uint64_t now[] = {front->tally.total,
	    net_received_bytes(front->net), net_sent_bytes(front->net)};

	for (unsigned i = 0; i < sizeof(now) / sizeof(now[0]); i++) {
		tell(METRIC_USAGE_COMMANDS_RATE + i, now[i] - figures->told[i]);
		figures->told[i] = now[i];
	}
	tell_all(front);
	loop_timer_start(figures->second, SECOND_MS);
}

struct resp_usage_stats *
resp_figures_open(struct front *front)
{
	struct resp_usage_stats *figures = mem_new(sizeof(*figures));
	const struct settings *settings = front->settings;
	size_t count = (size_t)settings_u64(settings, DERIVED_SEGMENTS);

	figures->front = front;
	figures->segments =
	    mem_new_array(count + 1, sizeof(*figures->segments));
	for (size_t i = 0; i < count; i++) {
		struct error err;

		if (metrics_segment_open(
			(int)(settings_u64(settings, DERIVED_FIRST_SEGMENT) +
			    i),
			false, &figures->segments[figures->segment_count],
			&err) == STATUS_OK)
			figures->segment_count++;
	}
	figures->second = loop_timer_create(front->loop, on_second, figures);
	loop_timer_start(figures->second, 0);
	return figures;
}

void
resp_figures_close(struct resp_usage_stats *figures)
{
	if (figures == NULL)
		return;
	for (size_t i = 0; i < figures->segment_count; i++)
		metrics_segment_close(figures->segments[i]);
	loop_timer_close(figures->second);
	mem_free(figures->segments);
	mem_free(figures);
}

/* With all values of its labels. */
static uint64_t
value_of(const struct metrics_segment *segment, enum metric metric)
{
	const struct metric_info *info = metric_info(metric);
	uint64_t sum = 0;

	for (unsigned i = 0; i < info->label_counts[0]; i++)
		for (unsigned k = 0; k < info->label_counts[1]; k++)
			sum += metrics_segment_value(segment, metric, i, k);
	return sum;
}

static void
add_counters(struct resp_usage_stats *figures, const char *runtime_directory)
{
	for (size_t i = 0; i < sizeof(counters) / sizeof(counters[0]); i++) {
		enum metric metric = counters[i].metric;
		uint64_t numbers[ROW_NUMBERS] = {0};
		uint64_t *sum = &numbers[ROW_FAILED];

		if (metric == METRIC_EXPIRED_KEYS ||
		    metric == METRIC_EVICTED_KEYS)
			*sum = metrics_file_value(
			    runtime_directory, "storaged-0", metric);
		for (size_t k = 0; k < figures->segment_count; k++)
			*sum += value_of(figures->segments[k], metric);
		metrics_row_add(
		    figures->rows, counters[i].name, numbers, false);
	}
}

/* Adds up what a worker has counted by name. */
static void
add_rows(
    struct resp_usage_stats *figures, const struct metrics_segment *segment)
{
	const struct metrics_row *row =
	    (const void *)metrics_segment_cells(segment, METRIC_ROWS, 0, 0);

	for (size_t i = 0; row != NULL && i < METRICS_ROWS; i++, row++) {
		char name[METRICS_ROW_NAME_BYTES + 1] = "";
		bool is_before = row->name[0] == '~';

		memcpy(name, row->name, sizeof(row->name));
		if (name[0] == '\0')
			break;
		metrics_row_add(
		    figures->rows, name + is_before, row->numbers, is_before);
	}
}

/* Adds the gauges of a worker, which count only while it is alive. */
static void
add_usage(
    struct resp_usage_stats *figures, const struct metrics_segment *segment)
{
	uint64_t told_ms = metrics_segment_value(
	    segment, METRIC_USAGE, METRIC_USAGE_TOLD_MS, 0);
	struct metrics_worker worker;

	metrics_segment_worker(segment, &worker);
	if (!worker.up ||
	    told_ms + SILENT_MS < clock_monotonic_ms(&clock_system))
		return;
	figures->worker_count++;
	figures->client_count += value_of(segment, METRIC_CONNECTIONS);
	for (unsigned i = 0; i < METRIC_USAGE_COUNT; i++) {
		uint64_t number =
		    metrics_segment_value(segment, METRIC_USAGE, i, 0);
		uint64_t *all = &figures->usage[i];

		if (i != METRIC_USAGE_INPUT_MAX && i != METRIC_USAGE_OUTPUT_MAX)
			*all += number;
		else if (number > *all)
			*all = number;
	}
}

void
resp_figures_refresh(struct resp_usage_stats *figures)
{
	const char *runtime_directory =
	    settings_string(figures->front->settings, CONFIG_RUNTIME_DIR);
	struct metrics_row *row;

	tell_all(figures->front);
	figures->worker_count = figures->client_count = 0;
	memset(figures->usage, 0, sizeof(figures->usage));
	for (row = figures->rows; row->name[0] != '\0'; row++)
		*row = (struct metrics_row){0};
	for (size_t i = 0; i < figures->segment_count; i++) {
		metrics_segment_refresh(
		    figures->segments[i], runtime_directory);
		add_rows(figures, figures->segments[i]);
		add_usage(figures, figures->segments[i]);
	}
	add_counters(figures, runtime_directory);
	/*
	 * The counters are not read atomically, so a difference may be
	 * negative.
	 */
	for (row = figures->rows; row->name[0] != '\0'; row++)
		for (size_t i = 0; i < ROW_NUMBERS; i++)
			if ((int64_t)row->numbers[i] < 0)
				row->numbers[i] = 0;
}

void
resp_figures_reset(struct resp_usage_stats *figures)
{
	const struct metrics_row *row = figures->rows;

	resp_figures_refresh(figures);
	for (; row->name[0] != '\0'; row++) {
		char name[METRICS_ROW_NAME_BYTES];
		struct metrics_row *before;

		snprintf(name, sizeof(name), "~%.*s",
		    METRICS_ROW_NAME_BYTES - 2, row->name);
		before = *metrics_row(name);
		for (unsigned i = 0; i < ROW_NUMBERS; i++)
			before->numbers[i] += row->numbers[i];
	}
}
