#include "workers/exporter/worker_metrics.h"

#include "common/base/check.h"
#include "common/engine/lsm/view/control.h"
#include "common/metrics/exposition.h"

/* The samples of one family that are being written. */
struct family {
	struct buffer *out;
	const struct node_state *node;
	enum metric metric;
	const struct metric_info *info;
};

static bool
has_metric(const struct node_worker *worker, const struct metric_info *info)
{
	return worker->worker.place == info->place;
}

static uint64_t
value_of(const struct node_worker *worker, enum metric metric, unsigned first,
    unsigned second)
{
	const struct metric_info *info = metric_info(metric);

	if (!worker->worker.up) {
		if (metric == METRIC_WRITE_STATE)
			return CONTROL_WRITES_DOWN;
		if (metric_is_gauge(metric) &&
		    info->place != METRIC_PLACE_STORAGED)
			return 0;
	}
	return metrics_segment_value(worker->segment, metric, first, second);
}

uint64_t
worker_metrics_sum(const struct node_state *node, enum metric metric,
    unsigned first, unsigned second)
{
	const struct metric_info *info = metric_info(metric);
	uint64_t sum = 0;

	for (size_t i = 0; i < node->worker_count; i++)
		if (has_metric(&node->workers[i], info))
			sum +=
			    value_of(&node->workers[i], metric, first, second);
	return sum;
}

void
worker_metrics_histogram(const struct node_state *node, enum metric metric,
    unsigned first, unsigned second, const struct node_worker *only,
    struct metric_histogram *out)
{
	for (size_t i = 0; i < node->worker_count; i++) {
		const struct node_worker *worker = &node->workers[i];
		struct metric_histogram part;

		if (!has_metric(worker, metric_info(metric)) ||
		    (only != NULL && only != worker))
			continue;
		metrics_segment_histogram(
		    worker->segment, metric, first, second, &part);
		out->count += part.count;
		out->sum += part.sum;
		for (unsigned k = 0; k < METRIC_BUCKET_COUNT; k++)
			out->buckets[k] += part.buckets[k];
	}
}

/* One sample or histogram, of one worker or (NULL) of all together. */
static void
sample_append(const struct family *family, unsigned first, unsigned second,
    const struct node_worker *only, const struct exposition_labels *labels)
{
	const struct metric_info *info = family->info;
	struct metric_histogram histogram = {0};
	uint64_t value;

	if (info->kind == METRIC_KIND_SECONDS ||
	    info->kind == METRIC_KIND_SIZES) {
		worker_metrics_histogram(family->node, family->metric, first,
		    second, only, &histogram);
		/* Most combinations of labels never come about. */
		if (histogram.count > 0 || info->label_names[0] == NULL)
			exposition_histogram(family->out, info->name, labels,
			    info->kind, &histogram);
		return;
	}
	value = only != NULL
	    ? value_of(only, family->metric, first, second)
	    : worker_metrics_sum(family->node, family->metric, first, second);
	/* storaged does not know that its replicator refuses writes. */
	if (family->metric == METRIC_WRITE_STATE &&
	    value != CONTROL_WRITES_DOWN &&
	    family->node->cluster.write_refusal[0] != '\0')
		value = CONTROL_WRITES_READ_ONLY;
	if (info->kind == METRIC_KIND_GAUGE_SECONDS)
		exposition_seconds(family->out, info->name, labels, value);
	else
		exposition_number(family->out, info->name, labels, value);
}

/* Peers are named by the replicator, of which a node has one. */
bool
worker_metrics_peer(const struct node_state *node, unsigned peer,
    char name[METRIC_PEER_BYTES_MAX + 1])
{
	for (size_t i = 0; i < node->worker_count; i++) {
		const struct node_worker *worker = &node->workers[i];

		if (worker->worker.place != METRIC_PLACE_REPLICATOR ||
		    !worker->worker.up)
			continue;
		metrics_segment_peer(worker->segment, peer, name);
		if (name[0] != '\0')
			return true;
	}
	return false;
}

/* The word for a label's value; NULL: there is no such peer. */
static const char *
word_of(const struct family *family, unsigned label, unsigned value,
    char peer[METRIC_PEER_BYTES_MAX + 1])
{
	if (!metric_is_by_peer(family->metric))
		return metric_label_word(family->metric, label, value);
	return worker_metrics_peer(family->node, value, peer) ? peer : NULL;
}

static void
combination_append(const struct family *family, unsigned first, unsigned second,
    const struct node_worker *only)
{
	const unsigned values[METRIC_LABELS_MAX] = {first, second};
	struct exposition_labels labels = {0};
	char peer[METRIC_PEER_BYTES_MAX + 1];

	if (only != NULL)
		exposition_label_add(&labels, "shard", only->number);
	for (unsigned n = 0; n < METRIC_LABELS_MAX; n++) {
		const char *name = family->info->label_names[n];
		const char *word;

		if (name == NULL)
			continue;
		word = word_of(family, n, values[n], peer);
		if (word == NULL)
			return;
		exposition_label_add(&labels, name, word);
	}
	sample_append(family, first, second, only, &labels);
}

/* All combinations of the values of the family's labels. */
static void
samples_append(const struct family *family, const struct node_worker *only)
{
	const struct metric_info *info = family->info;

	for (unsigned i = 0; i < info->label_counts[0]; i++) {
		for (unsigned k = 0; k < info->label_counts[1]; k++)
			combination_append(family, i, k, only);
	}
}

/* Only a cluster's node has a replicator, and only a shard's a sharder. */
static bool
is_anywhere(const struct node_state *node, const struct metric_info *info)
{
	for (size_t i = 0; i < node->worker_count; i++) {
		if (has_metric(&node->workers[i], info))
			return true;
	}
	return false;
}

static bool
is_exposed(const struct node_state *node, enum metric metric)
{
	const struct metric_info *info = metric_info(metric);

	if (info->help == NULL)
		return false;
	if (info->place == METRIC_PLACE_REPLICATOR ||
	    info->place == METRIC_PLACE_SHARDER)
		return is_anywhere(node, info);
	return (metric != METRIC_SHARD_REDIRECTS &&
		   metric != METRIC_MOVE_LOST_ELEMENTS) ||
	    shard_view_is_sharded(&node->shards);
}

void
worker_metrics_append(struct buffer *out, const struct node_state *node)
{
	for (unsigned metric = 0; metric < METRIC_COUNT; metric++) {
		struct family family = {.out = out,
		    .node = node,
		    .metric = (enum metric)metric,
		    .info = metric_info((enum metric)metric)};

		if (!is_exposed(node, family.metric))
			continue;
		exposition_family(out, family.info->name,
		    exposition_type(family.metric), family.info->help);
		if (family.info->place != METRIC_PLACE_STORAGED) {
			samples_append(&family, NULL);
			continue;
		}
		for (size_t i = 0; i < node->worker_count; i++)
			if (has_metric(&node->workers[i], family.info))
				samples_append(&family, &node->workers[i]);
	}
}
