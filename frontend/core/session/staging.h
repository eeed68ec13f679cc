/*
 * staging - writes large values in pieces, so that other writes
 * do not wait while one is applied as a whole, and so that they do not count
 * towards the bytes that one batch may rewrite.
 *
 * The pieces go to a key that no client sees. The client's group then moves the
 * value to its real key, so its writes take effect atomically and under the
 * group's conditions, or not at all. Abandoned pieces expire.
 *
 * Failure    As for any group: on_done gets the reason why there is nothing to
 *            move.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_STAGING_H
#define FRONTEND_CORE_SESSION_STAGING_H

#include <stdbool.h>

struct batch;
struct batch_builder;
struct batch_cursor;
struct command;
struct error;
struct front;
struct staging;
struct write_result;

/* Returns true if the commands build a value large enough to be staged. */
bool staging_helps(const struct batch *commands);

/*
 * Starts writing the pieces of such values. `commands` is copied. on_done is
 * called later, with NULL or with the result of a piece that was not applied.
 * Returns NULL if the write client refuses the first piece.
 */
struct staging *staging_start(struct front *front, const struct batch *commands,
    void (*on_done)(void *context, const struct write_result *failure),
    void *context, struct error *err);
void staging_close(struct staging *staging);

/* Returns the copy of the commands, for batch_cursor_at_start(). */
const struct batch *staging_commands(const struct staging *staging);

/* Returns true if staging_add() would add a move for this command. */
bool staging_moves(const struct staging *staging, const struct command *command,
    struct batch_cursor rest);

/*
 * Adds one of those commands to `batch`. If it begins a staged value, adds a
 * move instead, and skips the value's other commands in `rest`. With a NULL
 * `staging`, adds any command as it is.
 */
bool staging_add(const struct staging *staging, const struct command *command,
    struct batch_cursor *rest, struct batch_builder *batch);

/*
 * Returns the client's result for a failed write to a hidden key. Whatever
 * became of that step, the client's own write was not applied.
 */
struct write_result staging_failure(const struct write_result *step);

#endif
