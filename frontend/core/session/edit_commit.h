/*
 * edit_commit - commits an edit of one element, however busy its key is.
 *
 * An attempt plans the edit (element_edit.h), and fails if another client
 * writes the key before the commands are applied. The key is then reserved
 * (reservations.h), which makes other writers wait for the next attempt.
 *
 * Failure    After several conflicts, the edit is not applied: STATUS_BUSY.
 * Ownership  Borrows all its arguments. Close it after its reply was filled,
 *            or after the write client was closed.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_EDIT_COMMIT_H
#define FRONTEND_CORE_SESSION_EDIT_COMMIT_H

#include "frontend/core/store/element_edit.h"

struct edit_commit;
struct session;

/*
 * Runs the edit in later loop iterations, as a request of the session that is
 * answered with ANSWER_SUBMITTED. The store must already show all acknowledged
 * writes. The session's reply is filled with the result of the last attempt.
 */
struct edit_commit *
edit_commit_start(const struct element_edit *edit, struct session *session,
    const struct tcp_store *store, struct entity_tags *tags);

/*
 * Returns the verdict of the last attempt. Unless it is EDIT_ACCEPTED, nothing
 * was written, and the result is GROUP_CONDITION_FAILED.
 */
enum edit_verdict edit_commit_verdict(const struct edit_commit *commit);

/* Accepts NULL. */
void edit_commit_close(struct edit_commit *commit);

#endif
