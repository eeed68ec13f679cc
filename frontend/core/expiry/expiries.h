/*
 * expiries - reports expired keys, for keyspace events and for watches.
 *
 * The store itself does not know which key expires next. So while `expired`
 * events are enabled (event_classes.h), or the store is watched
 * (frontend/core/watch/watch_mark.h), one worker on the leader follows the
 * change feed, and maintains an index of deadlines with ordinary writes
 * (frontend/core/store/expiry_index.h). When a deadline has passed, it writes
 * CHANGE_EXPIRED_KEY (common/engine/feed/change.h), which appears in the feed
 * of every node.
 *
 * The index is valid at the feed cursor up to which changes were followed. Both
 * are written atomically, on the condition that the saved cursor is still the
 * one that this worker left. So even if the worker is killed at any point, or
 * two nodes both act as leader, no key expires twice and none is skipped. A key
 * that is deleted or rewritten before its deadline does not expire.
 *
 * Other nodes keep their feed live, so that a new leader can resume. They also
 * report while the leader fails to (frontend/core/watch/watch_expiries.h).
 *
 * CONFIG SET or the mark makes the feed of every node live, so the leader
 * follows it from that write on, however late it starts. For earlier writes,
 * and after a gap in the feed, it scans the store (expiry_rebuild.h). A move of
 * slots is no gap (expiry_moves.h).
 *
 * Failure    Failed steps are retried. If an expired key may go unreported, a
 *            write of CHANGE_EXPIRY_GAP_KEY disconnects subscribers on all
 *            nodes, and gives watchers a gap.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_EXPIRY_EXPIRIES_H
#define FRONTEND_CORE_EXPIRY_EXPIRIES_H

struct expiries;
struct front;

struct expiries *expiries_start(struct front *front);

/* Call after the write client is closed. Accepts NULL. */
void expiries_close(struct expiries *expiries);

#endif
