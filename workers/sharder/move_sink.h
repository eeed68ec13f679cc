/*
 * move_sink - submits a move's steps and holds to this node's write sink.
 *
 * Threads  All on the loop's thread.
 */
#ifndef WORKERS_SHARDER_MOVE_SINK_H
#define WORKERS_SHARDER_MOVE_SINK_H

#include "common/engine/move/move_driver.h"

struct loop;
struct move_sink;

/* `err` describes any outcome other than MOVE_APPLIED. */
typedef void move_outcome_fn(
    void *context, enum move_outcome outcome, const struct error *err);

enum status move_sink_create(struct loop *loop, const char *runtime_directory,
    move_outcome_fn *on_outcome, void *context, struct move_sink **out,
    struct error *err) MUST_CHECK;

/* No outcome follows. A hold is left to lapse. NULL is allowed. */
void move_sink_close(struct move_sink *sink);

/*
 * Starts a MOVE_SUBMIT or a MOVE_HOLD, after the outcome of the previous one.
 * Its outcome may come before this returns.
 */
void
move_sink_perform(struct move_sink *sink, const struct move_action *action);

/* Ends the hold that was applied last. This has no outcome. */
void move_sink_end_hold(struct move_sink *sink);

#endif
