/*
 * index_report - publishes the state of the indexes for the exporter and kvctl.
 *
 * Neither sends a request, so a busy indexer delays no scrape. The files are
 * named in common/ipc/index_status.h:
 *
 *   LIST     A JSON array of all indexes, those that need attention first.
 *            The previous release's kvctl reads it, so members are only added.
 *   SUMMARY  {"count":N,"first":[...]}, with the start of that array.
 *   METRICS  In Prometheus's format. The first indexes have series of their
 *            own, and the rest share one, so sums and maxima cover all.
 *   PROBLEM  A sentence about stalled, lagging or unwritten indexes, or empty.
 *
 * Failure  If a file cannot be written, the list is removed. Readers then
 *          report that the state is unknown.
 */
#ifndef WORKERS_INDEXER_INDEX_REPORT_H
#define WORKERS_INDEXER_INDEX_REPORT_H

#include "workers/indexer/index_figures.h"

/*
 * Call it at the start, once a second while there are indexes, and when the
 * last one is dropped.
 */
void index_report_publish(const char *runtime_directory,
    const struct index_figures *figures, size_t count);

/*
 * Reports no indexes, unless an earlier process has left a report. Call it
 * before worker_ready(), or a node that has just started would show a warning.
 */
void index_report_begin(const char *runtime_directory);

#endif
