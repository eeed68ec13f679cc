/*
 * changes - the effect of a new configuration on a running server.
 */
#ifndef SUPERVISOR_NODE_CHANGES_H
#define SUPERVISOR_NODE_CHANGES_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "config/schema.h"

struct config;

/* The changes that a reload has not applied. */
struct unapplied {
	bool waits[CONFIG_KEY_COUNT]; /* until the server restarts */
	bool server_waits; /* its program does, too */
};

/*
 * Marks the settings that are changed in `next`, but cannot change while the
 * server runs: there `next` gets the value that they have `now`. INVALID if
 * that does not fit its others.
 */
enum status changes_keep_fixed(const struct config *now, struct config *next,
    bool waits[CONFIG_KEY_COUNT], struct error *err) MUST_CHECK;

/* Appends the JSON member `name`: what awaits a restart of the server. */
void changes_list_waiting(
    const struct unapplied *unapplied, const char *name, struct buffer *out);

/*
 * Appends the members "wait" and "changed", after others. `has_new_password`
 * concerns the content of auth.password_file.
 */
void changes_list(const struct config *now, const struct config *next,
    const struct unapplied *unapplied, bool has_new_password,
    struct buffer *out);

/* Logs the end of a reload, which may have had no client to reply to. */
void changes_log(const struct unapplied *unapplied);

/* Logs the name of each setting that a reload is about to change. */
void changes_log_settings(
    const struct config *now, const struct config *next, bool has_new_password);

#endif
