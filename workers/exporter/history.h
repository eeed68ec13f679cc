/*
 * history - rates, latencies and levels of the node over the last hour, for
 * the charts of the status page.
 *
 * There are two tracks of samples: a fine one for the last minutes and a coarse
 * one for the hour. A sample covers the counts since the previous sample.
 *
 * Threads  All on one thread.
 * Limits   46 KB; the history is lost when the exporter restarts.
 */
#ifndef WORKERS_EXPORTER_HISTORY_H
#define WORKERS_EXPORTER_HISTORY_H

#include <stdint.h>

#include "common/base/buffer.h"

struct history;
struct node_state;

struct history *history_create(void);

/* Takes a sample where one is due; uses the metrics and the cluster view. */
void history_take(struct history *history, const struct node_state *node);

/*
 * Appends a JSON object with the names of the values and, for each track, its
 * interval and its samples after `after_ms`. A sample is an array that begins
 * with its time. Values that could not be measured are null.
 */
void history_append(
    struct buffer *out, const struct history *history, uint64_t after_ms);

/* NULL is allowed. */
void history_close(struct history *history);

#endif
