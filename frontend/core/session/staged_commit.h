/*
 * staged_commit - commits a client's group of commands, after staging.h has
 * written its large collections in pieces.
 *
 * Failure    Until the group itself is sent, a failure is WRITE_NOT_APPLIED.
 * Ownership  Close it once its reply was filled, or after the write client was
 *            closed.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_STAGED_COMMIT_H
#define FRONTEND_CORE_SESSION_STAGED_COMMIT_H

#include "common/engine/command/batch.h"

struct session;
struct staged_commit;

/*
 * Copies the `count` commands of one group. Runs in later loop iterations, as a
 * request of the session that is answered with ANSWER_SUBMITTED.
 */
struct staged_commit *staged_commit_start(
    struct session *session, struct batch_cursor commands, uint32_t count);

/*
 * A move replaces the commands of a staged value. Returns the index, in the
 * group that was sent, of the last command that does the work of this one.
 */
uint32_t
staged_commit_position(const struct staged_commit *commit, uint32_t command);

/* Accepts NULL. */
void staged_commit_close(struct staged_commit *commit);

#endif
