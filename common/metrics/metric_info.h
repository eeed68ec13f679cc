/*
 * metric_info - which metrics there are (metrics.def), their kinds, and the
 * words of their labels.
 */
#ifndef COMMON_METRICS_METRIC_INFO_H
#define COMMON_METRICS_METRIC_INFO_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/steps.h"

enum metric {
#define METRIC(id, ...) METRIC_##id,
#include "common/metrics/metrics.def"
	METRIC_COUNT
};

enum metric_operation {
#define METRIC_OPERATION(id, word) METRIC_OPERATION_##id,
#include "common/metrics/metrics.def"
	METRIC_OPERATION_COUNT
};

enum metric_protocol {
#define METRIC_PROTOCOL(id, word) METRIC_PROTOCOL_##id,
#include "common/metrics/metrics.def"
	METRIC_PROTOCOL_COUNT
};

enum metric_reason {
#define METRIC_REASON(id, word) METRIC_REASON_##id,
#include "common/metrics/metrics.def"
	METRIC_REASON_COUNT
};

/* In the order of enum replicator_role. */
enum metric_role {
#define METRIC_ROLE(id, word) METRIC_ROLE_##id,
#include "common/metrics/metrics.def"
	METRIC_ROLE_COUNT
};

enum metric_usage {
#define METRIC_USAGE(id, word) METRIC_USAGE_##id,
#include "common/metrics/metrics.def"
	METRIC_USAGE_COUNT
};

enum metric_command {
#define METRIC_COMMAND(id, word) METRIC_COMMAND_##id,
#include "common/metrics/metrics.def"
	METRIC_COMMAND_COUNT
};

#define METRIC_LEVEL_COUNT 8
#define METRIC_PEER_COUNT 16
#define METRIC_PEER_BYTES_MAX 63 /* of a peer's name */

#define METRICS_NAME_BYTES_MAX 31 /* of a worker's name */
#define METRIC_LABELS_MAX 2

/* Buckets of a histogram; the last one has no bound. */
#define METRIC_BUCKET_COUNT 49

enum metric_kind {
	METRIC_KIND_COUNTER,
	METRIC_KIND_GAUGE,
	METRIC_KIND_GAUGE_SECONDS, /* in nanoseconds */
	METRIC_KIND_SECONDS, /* histogram, in nanoseconds */
	METRIC_KIND_SIZES, /* histogram */
	METRIC_KIND_ROWS,
};

enum metric_place {
	METRIC_PLACE_FRONTEND,
	METRIC_PLACE_STORAGED,
	METRIC_PLACE_REPLICATOR,
	METRIC_PLACE_NONE, /* a worker with no metrics of its own */
	METRIC_PLACE_SHARDER,
};

/* How many values each label has. */
#define METRIC_LABEL_VALUES_NONE 1
#define METRIC_LABEL_VALUES_OPERATION METRIC_OPERATION_COUNT
#define METRIC_LABEL_VALUES_PROTOCOL METRIC_PROTOCOL_COUNT
#define METRIC_LABEL_VALUES_REASON METRIC_REASON_COUNT
#define METRIC_LABEL_VALUES_ROLE METRIC_ROLE_COUNT
#define METRIC_LABEL_VALUES_USAGE METRIC_USAGE_COUNT
#define METRIC_LABEL_VALUES_COMMAND METRIC_COMMAND_COUNT
#define METRIC_LABEL_VALUES_LEVEL METRIC_LEVEL_COUNT
#define METRIC_LABEL_VALUES_PEER METRIC_PEER_COUNT

struct metric_info {
	const char *name;
	const char *help; /* NULL: it is not shown */
	enum metric_kind kind;
	enum metric_place place;
	const char *label_names[METRIC_LABELS_MAX]; /* NULL: no label */
	unsigned label_counts[METRIC_LABELS_MAX]; /* at least 1 */
};

const struct metric_info *metric_info(enum metric metric);

/*
 * The word for a label's value: label 0 or 1, value below its count. Not for
 * PEER, whose words are in the segment.
 */
const char *
metric_label_word(enum metric metric, unsigned label, unsigned value);

/* The bucket of a histogram that a duration in nanoseconds or a size is in. */
static inline unsigned
metric_bucket(enum metric_kind kind, uint64_t value)
{
	unsigned step;

	if (value <= 1)
		return 0;
	/* In halves of the first bound, which has the steps 0 and 1. */
	step = step_of(
	    kind == METRIC_KIND_SECONDS ? (value - 1) >> 9 : 2 * value - 1, 1);
	step -= step > 0;
	return step < METRIC_BUCKET_COUNT ? step : METRIC_BUCKET_COUNT - 1;
}

/*
 * The greatest value that bucket `index` takes: seconds, or plain. The last one
 * takes all that is beyond the others.
 */
double metric_bucket_bound(enum metric_kind kind, unsigned index);

/*
 * Which duration so great a share of those in the buckets did not exceed, in
 * seconds, as Prometheus' histogram_quantile() has it; NAN if there is none.
 */
double
metric_quantile(const uint64_t buckets[METRIC_BUCKET_COUNT], double share);

bool metric_is_gauge(enum metric metric);

/* Whether its label is PEER. */
bool metric_is_by_peer(enum metric metric);

#endif
