/*
 * watch_expiries - checks that the feed has the expiries that are due.
 *
 * One worker of the cluster reports them, by writes
 * (frontend/core/expiry/expiries.h). It cannot if it or its store hangs, if the
 * disk is full, or if the leader is of release 0.7.0. The check only reads: the
 * reports are overdue if the reporter's saved cursor stands still, although a
 * deadline in its index, or in the feed after that cursor, has passed.
 *
 * Clients then get no heartbeats. If it lasts, a follower reports in the
 * leader's place. Without a saved cursor none can, so all watchers get a gap.
 * If neither write succeeds, the clients' watches end.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_EXPIRIES_H
#define FRONTEND_CORE_WATCH_WATCH_EXPIRIES_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "frontend/core/store/expiry_index.h"
#include "frontend/core/store/cold_reads.h"

struct feed;
struct watch_marker;

struct watch_expiries {
	struct watch_marker *marker;
	struct expiry_index index; /* only read */
	struct cold_wait cold;
	uint64_t checked_ms; /* of the loop's clock */
	uint64_t due_ms; /* deadlines up to it were due at that check */
	/* The entry that shows progress: the saved cursor, or else the mark. */
	uint64_t progress_sequence;
	struct buffer index_cursor; /* no entry of the index precedes it */
	uint64_t feed_sequence; /* up to which the feed was read */
	uint64_t least_deadline_ms; /* of those changes */
	bool can_resume; /* this node could continue from the saved cursor */
	bool is_overdue;
	uint64_t overdue_ms; /* while this process was running */
};

/* Borrows the marker. */
void watch_expiries_init(
    struct watch_expiries *expiries, struct watch_marker *marker);
void watch_expiries_deinit(struct watch_expiries *expiries);

/*
 * Updates the state, unless it is recent. Call it at each tick, and before
 * relying on the state. Does nothing if `feed` is NULL.
 */
void watch_expiries_check(struct watch_expiries *expiries, struct feed *feed);

/* Returns true if this node should report, although it does not lead. */
bool watch_expiries_need_substitute(const struct watch_expiries *expiries);

/* Returns true if the clients' watches must end. */
bool watch_expiries_have_failed(const struct watch_expiries *expiries);

#endif
