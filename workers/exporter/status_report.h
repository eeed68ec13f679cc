/*
 * status_report - the node's state as JSON, for the status page's script.
 */
#ifndef WORKERS_EXPORTER_STATUS_REPORT_H
#define WORKERS_EXPORTER_STATUS_REPORT_H

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "workers/exporter/node_state.h"

/*
 * Appends the object that web/status.js calls Status. It includes the history
 * that is newer than the `after=` of `query`, in milliseconds since 1970.
 */
void status_report_append(
    struct buffer *out, const struct node_state *node, struct slice query);

#endif
