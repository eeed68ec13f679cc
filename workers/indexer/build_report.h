/*
 * build_report - reports the progress of the indexes to kvctl cluster upgrade.
 *
 * The file INDEX_STATUS_BUILDS is a JSON object. The previous release's kvctl
 * reads it too, so members are only added:
 *
 *   indexed_ms  All that the store had at this monotonic time is indexed. A
 *               member replays its log after a restart, so an index that is
 *               built may still be far behind.
 *   unbuilt     The number of indexes that are being built, or stalled.
 *   scanned     Grows with their scans.
 *   caught_up   Changes while the index that is furthest behind advances.
 *   reason      What that index waits for, or the first unbuilt one.
 */
#ifndef WORKERS_INDEXER_BUILD_REPORT_H
#define WORKERS_INDEXER_BUILD_REPORT_H

#include "workers/indexer/follower.h"

/* Removes the report of an earlier process. */
void build_report_begin(const char *runtime_directory);

/* Call once a second, after a round. A store without search gets no report. */
void build_report_publish(const struct follower *follower);

#endif
