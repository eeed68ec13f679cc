/*
 * backup_metrics - the metrics of each directory and bucket that receives the
 * node's backups.
 */
#ifndef WORKERS_EXPORTER_BACKUP_METRICS_H
#define WORKERS_EXPORTER_BACKUP_METRICS_H

#include "common/base/buffer.h"

struct backup_target_list;

/* Appends nothing if there is no target. */
void backup_metrics_append(
    struct buffer *out, const struct backup_target_list *targets);

#endif
