/*
 * control_history - the part of the control block that lets a reader see the
 * store as of a recent sequence (README.md, "Earlier states").
 *
 * A history lock is a lock on the block's file, from the offset that equals a
 * sequence. It outlasts `storaged`, and ends with its owner.
 *
 * Failure  If the kernel refuses a lock, it protects nothing.
 * Threads  Any thread. A reader's loads belong inside bus_guard_run().
 */
#ifndef COMMON_ENGINE_LSM_VIEW_CONTROL_HISTORY_H
#define COMMON_ENGINE_LSM_VIEW_CONTROL_HISTORY_H

#include <stdint.h>

struct control;

struct batch_time {
	uint64_t first_sequence;
	uint64_t last_sequence;
	uint64_t clock_ms;
};

/* For storaged */

/* Records a batch in place of its writer's previous one. */
void control_add_time(
    struct control *control, uint64_t writer, const struct batch_time *batch);

/* Call before publishing a view whose tables hold the writes up to there. */
void control_set_flushed(struct control *control, uint64_t sequence);

/* Returns the oldest locked sequence, or `sequence` if that is older. */
uint64_t control_oldest_lock(const struct control *control, uint64_t sequence);

/* For readers */

/* Returns the batch with a published sequence; zeroes if it was replaced. */
struct batch_time
control_time_at(const struct control *control, uint64_t sequence);

/* No table of a view that was opened before this call has a later write. */
uint64_t control_flushed(const struct control *control);

/* Takes the history lock, or moves it to a later sequence. */
void control_lock_history(struct control *control, uint64_t sequence);
void control_unlock_history(struct control *control);

#endif
