/*
 * admin_log - logs which client flushes a database, deletes a range of keys, or
 * changes users, settings or members.
 *
 * A line records an accepted request, which may still fail. It has no secret
 * and no value, and of a prefix only the part up to the first separator.
 *
 * Threads  The loop's thread.
 * Limits   ADMIN_LOG_BURST lines of each event in ADMIN_LOG_PERIOD_MS. The next
 *          line counts the rest.
 */
#ifndef FRONTEND_CORE_SESSION_ADMIN_LOG_H
#define FRONTEND_CORE_SESSION_ADMIN_LOG_H

#include "common/base/slice.h"
#include "common/engine/command/batch.h"

#define ADMIN_LOG_BURST 100
#define ADMIN_LOG_PERIOD_MS 10000

struct identity;

void admin_log_user(const struct identity *identity, struct slice name);

void admin_log_setting(const struct identity *identity, struct slice name);

void admin_log_transfer(const struct identity *identity, const char *node);

void admin_log_prefix_deletion(
    const struct identity *identity, unsigned database, struct slice prefix);

/* Logs the commands that delete a range of users' keys. */
void
admin_log_ranges(const struct identity *identity, struct batch_cursor commands);

/* Logs a FLUSHDB, FLUSHALL or KV.DELPREFIX that a script worker has run. */
void admin_log_script(const struct identity *identity, struct slice command);

#endif
