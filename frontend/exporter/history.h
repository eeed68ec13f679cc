/*
 * history - rates, latencies and levels of the node over the last hour, for
 * the charts of the status page.
 *
 * Two tracks of samples: a fine one of the last minutes and a coarse one of the
 * hour. A sample is made of what has been counted since the one before it.
 *
 * Threads  All on one thread.
 * Limits   46 KB; it is empty again when the exporter starts.
 */
#ifndef FRONTEND_EXPORTER_HISTORY_H
#define FRONTEND_EXPORTER_HISTORY_H

#include <stdint.h>

#include "common/base/buffer.h"

struct history;
struct node_state;

struct history *history_create(void);

/* Takes a sample where one is due; uses the metrics and the cluster view. */
void history_take(struct history *history, const struct node_state *node);

/*
 * Appends a JSON object: the names of the values, and each track with its
 * interval and its samples after that moment, as lists that begin with their
 * time. What was not to be measured is null.
 */
void history_append(
    struct buffer *out, const struct history *history, uint64_t after_ms);

/* NULL is allowed. */
void history_close(struct history *history);

#endif
