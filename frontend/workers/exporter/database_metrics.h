/*
 * database_metrics - the size, limit, hits and evictions of each database, in
 * Prometheus's text format.
 */
#ifndef FRONTEND_WORKERS_EXPORTER_DATABASE_METRICS_H
#define FRONTEND_WORKERS_EXPORTER_DATABASE_METRICS_H

#include "common/quota/database_figures.h"

void database_metrics_append(
    struct buffer *out, const struct database_figures *list, size_t count);

#endif
