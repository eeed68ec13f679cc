/*
 * worker_metrics - what the workers count in their segments, in Prometheus'
 * format: one family for each line of metrics.def.
 *
 * Frontends are summed up: it does not matter which of them served a
 * request. Numbers of the store carry the shard that they are of. Counters
 * of a worker that died stay in its segment, so that nothing falls back; its
 * gauges count as 0 for a frontend, whose connections went with it, and stay
 * for `storaged`, whose tables and memtables are still there and read from.
 */
#ifndef WORKERS_EXPORTER_WORKER_METRICS_H
#define WORKERS_EXPORTER_WORKER_METRICS_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/metrics/metrics.h"
#include "workers/exporter/node_state.h"

/* Appends all families. */
void worker_metrics_append(struct buffer *out, const struct node_state *node);

/* The sum of a counter or gauge over all workers that have it. */
uint64_t worker_metrics_sum(const struct node_state *node, enum metric metric,
    unsigned first, unsigned second);

/* Adds a histogram of one worker, or (NULL) of all that have it, to `out`. */
void worker_metrics_histogram(const struct node_state *node, enum metric metric,
    unsigned first, unsigned second, const struct node_worker *only,
    struct metric_histogram *out);

/* The name of a value of the label PEER; false: there is no such peer. */
bool worker_metrics_peer(const struct node_state *node, unsigned peer,
    char name[METRIC_PEER_BYTES_MAX + 1]);

#endif
