/*
 * dissolve_policy - chooses the segments whose documents are indexed again.
 *
 * Those are the segments that are half dead, and any eight of similar size that
 * fit into one. Either way the number of dead documents or of segments falls,
 * so dissolving ends.
 */
#ifndef WORKERS_INDEXER_DISSOLVE_POLICY_H
#define WORKERS_INDEXER_DISSOLVE_POLICY_H

#include "workers/indexer/search/segment/segment.h"

/* Marks segments as dissolving if none is. Returns one of them, or NULL. */
struct segment *dissolve_pick(struct segment *const *segments, size_t count,
    uint32_t documents_max, size_t bytes_max);

#endif
