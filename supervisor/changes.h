/*
 * changes - the effect of a new configuration on a running server.
 */
#ifndef SUPERVISOR_CHANGES_H
#define SUPERVISOR_CHANGES_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "config/schema.h"

struct config;

/*
 * Marks the settings that are changed in `next`, but cannot change while the
 * server runs: there `next` gets the value that they have `now`. INVALID if
 * that does not fit its others.
 */
enum status changes_keep_fixed(const struct config *now, struct config *next,
    bool waits[CONFIG_KEY_COUNT], struct error *err) MUST_CHECK;

/*
 * Appends the members "wait" and "changed" of a JSON object, after others.
 * `server_waits` means that the server's program awaits a restart, too.
 */
void changes_list(const struct config *now, const struct config *next,
    const bool waits[CONFIG_KEY_COUNT], bool server_waits, struct buffer *out);

#endif
