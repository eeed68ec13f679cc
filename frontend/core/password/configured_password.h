/*
 * configured_password - applies auth.password to its user, and reports whether
 * the store accepts it (common/ipc/password_state.h). README.md has the rules.
 *
 * The first TCP worker of each node does this, at its start and at a reload.
 * Before it writes a user, it waits until this node has applied all that its
 * cluster has acknowledged.
 *
 * Failure    Failed steps are retried. Until a new password is stored, the old
 *            one stays valid, and the state says so.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_PASSWORD_CONFIGURED_PASSWORD_H
#define FRONTEND_CORE_PASSWORD_CONFIGURED_PASSWORD_H

#include "common/base/status.h"

struct configured_password;
struct front;

/*
 * Begins, if the node has a password; else *out is NULL. Call before the
 * sandbox is entered. INVALID: no user can have that name, or there is no
 * usable password. Only its file may be missing, and only if users exist.
 */
enum status configured_password_start(struct front *front,
    struct configured_password **out, struct error *err) MUST_CHECK;

/* Reads the password again, after a reload. Accepts NULL. */
void configured_password_reconfigure(struct configured_password *configured);

/* Its write must not be in flight any more. Accepts NULL. */
void configured_password_close(struct configured_password *configured);

#endif
