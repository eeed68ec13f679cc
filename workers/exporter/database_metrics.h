/*
 * database_metrics - the size, limit, hits and evictions of each database, in
 * Prometheus's text format.
 */
#ifndef WORKERS_EXPORTER_DATABASE_METRICS_H
#define WORKERS_EXPORTER_DATABASE_METRICS_H

#include "common/engine/quota/database_figures.h"

void database_metrics_append(
    struct buffer *out, const struct database_figures *list, size_t count);

#endif
