/*
 * index_work - brings an index up to the shared view, and keeps it compact.
 *
 * Call these only after a round of the follower has succeeded. Each takes at
 * least one step, and stops at `until_ns` of the monotonic clock.
 */
#ifndef WORKERS_INDEXER_INDEX_WORK_H
#define WORKERS_INDEXER_INDEX_WORK_H

#include "workers/indexer/index.h"

enum index_state {
	INDEX_CURRENT,
	INDEX_AT_TARGET, /* current as of its `target` */
	INDEX_BEHIND, /* the time was too short */
	INDEX_WAITING, /* for a segment to be written */
	INDEX_FAILED, /* see its `failure` */
};

enum index_state index_catch_up(struct index *index, uint64_t until_ns);

/* Logs the cause, and returns true, if a segment is damaged. */
bool index_report_damage(const struct index *index, const struct error *cause);

/* Logs the cause, and has the whole index built again. */
void index_distrust(struct index *index, const struct error *cause);

/* Works on the busy indexes in turn. Returns true if more could be done now. */
bool indexes_work(struct index_shared *shared, uint64_t until_ns);

#endif
