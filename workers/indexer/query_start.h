/*
 * query_start - brings the indexes of a request's queries to one view.
 *
 * That is the shared view if all are current in the same turn. Otherwise they
 * get a common target (index.h), at which each stays until all have arrived.
 */
#ifndef WORKERS_INDEXER_QUERY_START_H
#define WORKERS_INDEXER_QUERY_START_H

#include "workers/indexer/index_query.h"

/*
 * Gives an index a slice of this turn, unless it has had one. Returns CURRENT
 * also at a target whose view is from after `fresh_ns`.
 */
enum index_state
query_start_catch_up(struct index *index, uint64_t fresh_ns, uint64_t turn);

/* Gives an index that is behind a target, if a query has waited long enough. */
void query_start_set_target(struct index *index, uint64_t waited_ms);

/*
 * Does both for the queries without a reply, which must be prepared. Sets their
 * `is_ready`, and fails those whose index has failed. Returns true if all that
 * remain can take their snapshots now.
 */
bool query_start_align(struct index_query *queries, size_t count, uint64_t turn,
    uint64_t waited_ms);

#endif
