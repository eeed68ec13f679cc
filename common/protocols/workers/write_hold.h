/*
 * write_hold - a write sink's side of the message HOLD. During a hold the sink
 * delays all writes except the steps of a move, so that the last round of that
 * move can end (common/engine/move/README.md, R18). The hold of a backup delays
 * those steps too.
 *
 * Failure  A hold lapses by itself. Safety never rests on it.
 * Threads  All on the loop's thread.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_WRITE_HOLD_H
#define COMMON_PROTOCOLS_WORKERS_WRITE_HOLD_H

#include <stdbool.h>

#include "common/base/slice.h"

#define WRITE_HOLD_MS_MAX 1000u

struct batch;
struct ipc_request;
struct loop;
struct write_hold;

/* `on_end` is called at the end of each hold. It may be NULL. */
struct write_hold *write_hold_create(
    struct loop *loop, void (*on_end)(void *context), void *context);

/* Answers nothing. NULL is allowed. */
void write_hold_close(struct write_hold *hold);

/* Takes a HOLD. It ends the current hold, and may begin another. */
void write_hold_add(
    struct write_hold *hold, struct ipc_request *request, struct slice payload);

/* Returns true if the batch must wait for the end of the current hold. */
bool
write_hold_delays(const struct write_hold *hold, const struct batch *batch);

/*
 * Takes a WRITE. Returns true if it must wait: the server then hands it over
 * again after the hold. So any number of writers leave room for the steps.
 */
bool write_hold_postpone(const struct write_hold *hold,
    struct ipc_request *request, struct slice payload);

/* Returns true until write_hold_confirm() has answered the current hold. */
bool write_hold_is_pending(const struct write_hold *hold);

/* Call when readers see all writes that were admitted before the hold. */
void write_hold_confirm(struct write_hold *hold);

/* Ends the hold, if there is one. */
void write_hold_end(struct write_hold *hold);

#endif
