/*
 * shard_report - renders a shard_view for /metrics and /status.json. Pure.
 */
#ifndef WORKERS_EXPORTER_SHARD_REPORT_H
#define WORKERS_EXPORTER_SHARD_REPORT_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "workers/exporter/shard_view.h"

/* Appends nothing for a store without shards. */
void shard_report_append_metrics(
    struct buffer *out, const struct shard_view *view, uint64_t now_ms);

/* Appends a JSON object, or null if the store has no slot table. */
void shard_report_append_json(
    struct buffer *out, const struct shard_view *view, uint64_t now_ms);

#endif
