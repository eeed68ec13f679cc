/*
 * first_user - creates the user named in the settings, if no user exists.
 *
 * One worker of each node tries. It first waits until this node has applied all
 * that its cluster has acknowledged, so a node that joins a cluster with users
 * adds none. Nodes that try at the same time create one user. The user is never
 * changed afterwards. If users exist and the password in the settings is not
 * that user's, the worker logs a warning.
 *
 * Failure    Failed steps are retried until a user exists.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_FIRST_USER_H
#define FRONTEND_CORE_FIRST_USER_H

#include "common/base/status.h"

struct first_user;
struct front;

/*
 * Begins, if the worker's settings have a password; else *out is NULL. INVALID:
 * no user can have that name, or the file has no password, and there is no user
 * yet.
 */
enum status first_user_start(
    struct front *front, struct first_user **out, struct error *err) MUST_CHECK;

/* Its write must not be in flight any more. Accepts NULL. */
void first_user_close(struct first_user *first);

#endif
