/*
 * script_admission - checks the commit of a set of scripts against size limits
 * and a short disk.
 *
 * Private to script_commit.c.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_ADMISSION_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_ADMISSION_H

#include "frontend/core/session/write_quota.h"
#include "frontend/redis/script_client/script_call.h"

/* As write_quota_admit(), with the credit of a call that has run alone. */
enum admission script_admission_check(const struct script_calls *calls,
    struct batch_cursor commands, struct error *err);

/* Counts an admitted commit for its sessions, as write_pacing.h needs. */
void script_admission_count(
    const struct script_calls *calls, struct batch_cursor commands);

/*
 * Adds the marker by which a short disk admits a commit that drains a queue.
 * Returns false if the batch has no room.
 */
bool script_admission_mark(const struct script_calls *calls,
    const struct batch *commit, struct batch_builder *out) MUST_CHECK;

/*
 * Returns true if a call that the store has refused with `cause` may pass when
 * it runs alone, since its worker then shows what it removes.
 */
bool
script_admission_may_retry(const struct script_call *call, enum status cause);

#endif
