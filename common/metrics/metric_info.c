#include "common/metrics/metric_info.h"

#include <math.h>
#include <string.h>

#include "common/base/check.h"

#define LABEL_NAME_NONE NULL
#define LABEL_NAME_OPERATION "op"
#define LABEL_NAME_PROTOCOL "protocol"
#define LABEL_NAME_REASON "reason"
#define LABEL_NAME_ROLE "role"
#define LABEL_NAME_USAGE "usage"
#define LABEL_NAME_COMMAND "command"
#define LABEL_NAME_LEVEL "level"
#define LABEL_NAME_PEER "peer"

/* The names of each label's values, one label after the other. */
enum label_words {
	WORDS_OPERATION,
	WORDS_PROTOCOL = WORDS_OPERATION + METRIC_OPERATION_COUNT,
	WORDS_REASON = WORDS_PROTOCOL + METRIC_PROTOCOL_COUNT,
	WORDS_ROLE = WORDS_REASON + METRIC_REASON_COUNT,
	WORDS_USAGE = WORDS_ROLE + METRIC_ROLE_COUNT,
	WORDS_COMMAND = WORDS_USAGE + METRIC_USAGE_COUNT,
	WORDS_LEVEL = WORDS_COMMAND + METRIC_COMMAND_COUNT,
	WORDS_COUNT = WORDS_LEVEL + METRIC_LEVEL_COUNT,
	WORDS_NONE,
	WORDS_PEER, /* which the segment has */
};

static const char *const words[WORDS_COUNT] = {
#define METRIC_OPERATION(id, word) \
	[WORDS_OPERATION + METRIC_OPERATION_##id] = word,
#define METRIC_PROTOCOL(id, word) \
	[WORDS_PROTOCOL + METRIC_PROTOCOL_##id] = word,
#define METRIC_REASON(id, word) [WORDS_REASON + METRIC_REASON_##id] = word,
#define METRIC_ROLE(id, word) [WORDS_ROLE + METRIC_ROLE_##id] = word,
#define METRIC_USAGE(id, word) [WORDS_USAGE + METRIC_USAGE_##id] = word,
#define METRIC_COMMAND(id, word) [WORDS_COMMAND + METRIC_COMMAND_##id] = word,
#include "common/metrics/metrics.def"
    [WORDS_LEVEL] = "0", "1", "2", "3", "4", "5", "6", "7"};

static const struct {
	struct metric_info info;
	enum label_words words[METRIC_LABELS_MAX];
} rows[METRIC_COUNT] = {
#define METRIC(id, name, kind, place, label1, label2, help)                 \
	{{name, help, METRIC_KIND_##kind, METRIC_PLACE_##place,             \
	     {LABEL_NAME_##label1, LABEL_NAME_##label2},                    \
	     {METRIC_LABEL_VALUES_##label1, METRIC_LABEL_VALUES_##label2}}, \
	    {WORDS_##label1, WORDS_##label2}},
#include "common/metrics/metrics.def"
};

const struct metric_info *
metric_info(enum metric metric)
{
	CHECK((unsigned)metric < METRIC_COUNT);
	return &rows[metric].info;
}

const char *
metric_label_word(enum metric metric, unsigned label, unsigned value)
{
	const struct metric_info *info = metric_info(metric);

	CHECK(label < METRIC_LABELS_MAX && value < info->label_counts[label] &&
	    rows[metric].words[label] < WORDS_COUNT);
	return words[rows[metric].words[label] + value];
}

bool
metric_is_gauge(enum metric metric)
{
	enum metric_kind kind = metric_info(metric)->kind;

	return kind == METRIC_KIND_GAUGE || kind == METRIC_KIND_GAUGE_SECONDS;
}

bool
metric_is_by_peer(enum metric metric)
{
	CHECK((unsigned)metric < METRIC_COUNT);
	return rows[metric].words[0] == WORDS_PEER;
}

double
metric_bucket_bound(enum metric_kind kind, unsigned index)
{
	CHECK(index < METRIC_BUCKET_COUNT);
	return (double)(step_end(index + 1, 1) + 1) *
	    (kind == METRIC_KIND_SECONDS ? 512e-9 : 0.5);
}

double
metric_quantile(const uint64_t buckets[METRIC_BUCKET_COUNT], double share)
{
	double wanted = 0;
	double lower = 0;

	for (unsigned i = 0; i < METRIC_BUCKET_COUNT; i++)
		wanted += share * (double)buckets[i];
	if (wanted <= 0)
		return NAN;
	for (unsigned i = 0; i < METRIC_BUCKET_COUNT - 1; i++) {
		double bound = metric_bucket_bound(METRIC_KIND_SECONDS, i);

		if (wanted <= (double)buckets[i])
			return lower +
			    (bound - lower) * wanted / (double)buckets[i];
		wanted -= (double)buckets[i];
		lower = bound;
	}
	return lower;
}
