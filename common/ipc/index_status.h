/* index_status - the indexer's reports, as files in the runtime directory. */
#ifndef COMMON_IPC_INDEX_STATUS_H
#define COMMON_IPC_INDEX_STATUS_H

#include "common/base/buffer.h"
#include "common/store/store_layout.h"

/* workers/indexer/index_report.h describes them. */
#define INDEX_STATUS_LIST STORE_INDEX "/list.json"
#define INDEX_STATUS_SUMMARY STORE_INDEX "/summary.json"
#define INDEX_STATUS_METRICS STORE_INDEX "/metrics"
#define INDEX_STATUS_PROBLEM STORE_INDEX "/problem"
/* And build_report.h describes this one. */
#define INDEX_STATUS_BUILDS STORE_INDEX "/builds.json"

#define INDEX_STATUS_UNKNOWN "the indexer is down or silent: queries may fail"

/* Appends a file. Returns false if it is missing, or the reports are stale. */
bool index_status_read(
    const char *runtime_directory, const char *name, struct buffer *out);

#endif
