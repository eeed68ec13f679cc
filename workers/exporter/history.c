#include "workers/exporter/history.h"

#include <inttypes.h>
#include <math.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "workers/exporter/worker_metrics.h"

#define SAMPLES_MAX 150
#define TRACKS 2

/* Timers are late, and a sample may come early. */
#define SLACK_MS 500

#define NS_PER_SECOND 1e9

enum {
	READS,
	WRITES,
	DIRECTIONS
};

/* In the order of the protocols where there is one for each. */
enum value {
	READ_RATE,
	WRITE_RATE = READ_RATE + METRIC_PROTOCOL_COUNT,
	ERROR_RATE = WRITE_RATE + METRIC_PROTOCOL_COUNT,
	READ_MEDIAN,
	READ_P99,
	WRITE_MEDIAN,
	WRITE_P99,
	CONNECTIONS,
	STORED_BYTES,
	FREE_BYTES,
	LAG,
	PEER_READ_RATE,
	PEER_WRITE_RATE,
	HIT_RATIO, /* of all nodes */
	VALUES
};

static const char names[] =
    "\"reads_http\",\"reads_resp\",\"reads_binary\","
    "\"writes_http\",\"writes_resp\",\"writes_binary\",\"errors\","
    "\"read_median_s\",\"read_p99_s\",\"write_median_s\",\"write_p99_s\","
    "\"connections\",\"stored_bytes\",\"free_bytes\",\"lag_s\","
    "\"reads_peers\",\"writes_peers\",\"hit_ratio\"";

struct sample {
	uint64_t at_ms; /* since 1970 */
	double values[VALUES]; /* NAN: not to be measured */
};

/* All that only grows. */
struct counts {
	uint64_t at_ms; /* 0: nothing was counted yet */
	uint64_t operations[DIRECTIONS][METRIC_PROTOCOL_COUNT];
	uint64_t errors;
	uint64_t hits;
	uint64_t misses;
	struct peer_load peers;
	struct metric_histogram seconds[DIRECTIONS];
};

struct track {
	uint64_t interval_ms;
	struct counts last;
	size_t count; /* of samples ever taken */
	struct sample samples[SAMPLES_MAX]; /* the newest; a ring */
};

struct history {
	struct track tracks[TRACKS];
	/* An entry that the node had not applied at this time. */
	uint64_t lacked_index;
	uint64_t lacked_ms;
	/* The integrals of the peers' rates, up to `peers_ms`. */
	struct peer_load peers;
	uint64_t peers_ms;
};

struct history *
history_create(void)
{
	struct history *history = mem_new(sizeof(*history));

	history->tracks[0].interval_ms = 2000;
	history->tracks[1].interval_ms = 30000;
	return history;
}

static void
count(const struct node_state *node, struct counts *out)
{
	*out = (struct counts){.at_ms = node->now_ms};
	for (unsigned p = 0; p < METRIC_PROTOCOL_COUNT; p++) {
		for (unsigned op = 0; op < METRIC_OPERATION_COUNT; op++) {
			int direction = op == METRIC_OPERATION_GET ||
				op == METRIC_OPERATION_SCAN
			    ? READS
			    : WRITES;

			if (op == METRIC_OPERATION_OTHER)
				continue;
			out->operations[direction][p] +=
			    worker_metrics_sum(node, METRIC_OPERATIONS, op, p);
			worker_metrics_histogram(node, METRIC_OPERATION_SECONDS,
			    op, p, NULL, &out->seconds[direction]);
		}
		for (unsigned reason = 0; reason < METRIC_REASON_COUNT;
		     reason++)
			out->errors += worker_metrics_sum(
			    node, METRIC_OPERATION_ERRORS, reason, p);
		out->hits +=
		    worker_metrics_sum(node, METRIC_KEYSPACE_HITS, p, 0);
		out->misses +=
		    worker_metrics_sum(node, METRIC_KEYSPACE_MISSES, p, 0);
	}
}

/* In seconds. */
static double
quantile(const struct metric_histogram *now,
    const struct metric_histogram *before, double share)
{
	uint64_t grown[METRIC_BUCKET_COUNT];

	/* A worker that lost its counts begins with fewer. */
	for (unsigned i = 0; i < METRIC_BUCKET_COUNT; i++)
		grown[i] = u64_excess(now->buckets[i], before->buckets[i]);
	return metric_quantile(grown, share);
}

/* For how long this node has not applied an entry that it knows of. */
static double
own_lag(struct history *history, const struct node_state *node)
{
	uint64_t applied = worker_metrics_sum(node, METRIC_APPLIED_INDEX, 0, 0);

	if (applied >= history->lacked_index) {
		history->lacked_index =
		    applied + worker_metrics_sum(node, METRIC_APPLY_LAG, 0, 0);
		history->lacked_ms = node->now_ms;
	}
	return applied < history->lacked_index
	    ? (double)u64_excess(node->now_ms, history->lacked_ms) / 1000
	    : 0;
}

/* The longest that is known here: a leader knows those of all. */
static double
lag(struct history *history, const struct node_state *node)
{
	double longest = own_lag(history, node);
	char name[METRIC_PEER_BYTES_MAX + 1];

	if (worker_metrics_sum(node, METRIC_REPLICATION_TERM, 0, 0) == 0)
		return NAN;
	for (unsigned i = 0; i < METRIC_PEER_COUNT; i++) {
		if (worker_metrics_peer(node, i, name))
			longest = fmax(longest,
			    (double)worker_metrics_sum(
				node, METRIC_PEER_LAG_SECONDS, i, 0) /
				NS_PER_SECOND);
	}
	return longest;
}

static void
measure_levels(const struct node_state *node, double *values)
{
	values[CONNECTIONS] = 0;
	for (unsigned p = 0; p < METRIC_PROTOCOL_COUNT; p++)
		values[CONNECTIONS] +=
		    (double)worker_metrics_sum(node, METRIC_CONNECTIONS, p, 0);
	values[STORED_BYTES] =
	    (double)(worker_metrics_sum(node, METRIC_SSTABLE_BYTES, 0, 0) +
		worker_metrics_sum(node, METRIC_MEMTABLE_BYTES, 0, 0));
	values[FREE_BYTES] =
	    (double)worker_metrics_sum(node, METRIC_DISK_FREE_BYTES, 0, 0);
}

static void
measure_rates(
    const struct counts *now, const struct counts *before, double *values)
{
	double seconds = (double)(now->at_ms - before->at_ms) / 1000;

	for (unsigned p = 0; p < METRIC_PROTOCOL_COUNT; p++) {
		values[READ_RATE + p] = (double)u64_excess(
		    now->operations[READS][p], before->operations[READS][p]);
		values[WRITE_RATE + p] = (double)u64_excess(
		    now->operations[WRITES][p], before->operations[WRITES][p]);
	}
	values[ERROR_RATE] = (double)u64_excess(now->errors, before->errors);
	for (unsigned i = READ_RATE; i <= ERROR_RATE; i++)
		values[i] /= seconds;
	values[READ_MEDIAN] =
	    quantile(&now->seconds[READS], &before->seconds[READS], 0.5);
	values[READ_P99] =
	    quantile(&now->seconds[READS], &before->seconds[READS], 0.99);
	values[WRITE_MEDIAN] =
	    quantile(&now->seconds[WRITES], &before->seconds[WRITES], 0.5);
	values[WRITE_P99] =
	    quantile(&now->seconds[WRITES], &before->seconds[WRITES], 0.99);
}

static void
measure_cluster(
    const struct counts *now, const struct counts *before, double *values)
{
	double seconds = (double)(now->at_ms - before->at_ms) / 1000;
	double hits = (double)u64_excess(now->hits, before->hits) +
	    (now->peers.hits - before->peers.hits);
	double misses = (double)u64_excess(now->misses, before->misses) +
	    (now->peers.misses - before->peers.misses);

	values[PEER_READ_RATE] =
	    (now->peers.reads - before->peers.reads) / seconds;
	values[PEER_WRITE_RATE] =
	    (now->peers.writes - before->peers.writes) / seconds;
	values[HIT_RATIO] = hits + misses > 0 ? hits / (hits + misses) : NAN;
}

static void
integrate_peers(struct history *history, const struct node_state *node)
{
	const struct peer_load *rates = &node->cluster.load;
	double seconds = history->peers_ms == 0
	    ? 0
	    : (double)u64_excess(node->now_ms, history->peers_ms) / 1000;

	history->peers.reads += rates->reads * seconds;
	history->peers.writes += rates->writes * seconds;
	history->peers.hits += rates->hits * seconds;
	history->peers.misses += rates->misses * seconds;
	history->peers_ms = node->now_ms;
}

void
history_take(struct history *history, const struct node_state *node)
{
	integrate_peers(history, node);
	for (size_t i = 0; i < TRACKS; i++) {
		struct track *track = &history->tracks[i];
		struct sample *sample =
		    &track->samples[track->count % SAMPLES_MAX];
		struct counts now;

		if (node->now_ms >= track->last.at_ms &&
		    node->now_ms + SLACK_MS <
			track->last.at_ms + track->interval_ms)
			continue;
		count(node, &now);
		now.peers = history->peers;
		/* If the clock was set back, start over. */
		if (track->last.at_ms != 0 && now.at_ms > track->last.at_ms) {
			sample->at_ms = now.at_ms;
			measure_rates(&now, &track->last, sample->values);
			measure_cluster(&now, &track->last, sample->values);
			measure_levels(node, sample->values);
			sample->values[LAG] = lag(history, node);
			track->count++;
		}
		track->last = now;
	}
}

static void
track_append(struct buffer *out, const struct track *track, uint64_t after_ms)
{
	size_t first =
	    track->count > SAMPLES_MAX ? track->count - SAMPLES_MAX : 0;
	const char *comma = "";

	buffer_printf(out, "{\"interval_ms\":%" PRIu64 ",\"samples\":[",
	    track->interval_ms);
	for (size_t i = first; i < track->count; i++) {
		const struct sample *sample = &track->samples[i % SAMPLES_MAX];

		if (sample->at_ms <= after_ms)
			continue;
		buffer_printf(out, "%s[%" PRIu64, comma, sample->at_ms);
		for (size_t k = 0; k < VALUES; k++) {
			if (isnan(sample->values[k]))
				buffer_printf(out, ",null");
			else
				buffer_printf(out, ",%.5g", sample->values[k]);
		}
		buffer_append_byte(out, ']');
		comma = ",";
	}
	buffer_printf(out, "]}");
}

void
history_append(
    struct buffer *out, const struct history *history, uint64_t after_ms)
{
	buffer_printf(out, "{\"names\":[%s],\"fine\":", names);
	track_append(out, &history->tracks[0], after_ms);
	buffer_printf(out, ",\"coarse\":");
	track_append(out, &history->tracks[1], after_ms);
	buffer_append_byte(out, '}');
}

void
history_close(struct history *history)
{
	mem_free(history);
}
