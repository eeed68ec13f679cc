/*
 * script_batch - carries scripts through the write sink, for a frontend whose
 * scripts conflict with other writers.
 *
 * By itself such a batch changes nothing: its only group has a condition that
 * never holds. With a sink that does not support scripts, such as an earlier
 * release, the scripts are therefore retried as after a conflict. A leader that
 * supports them runs them itself and replaces the batch with their outcome,
 * under the same number (replicator/writes/scripts.h), so they take effect
 * once.
 *
 * Ownership  Decoded values borrow the batch or the reply.
 */
#ifndef COMMON_PROTOCOLS_WORKERS_SCRIPT_BATCH_H
#define COMMON_PROTOCOLS_WORKERS_SCRIPT_BATCH_H

#include <stdbool.h>

#include "common/base/slice.h"

/* More goes the way that it would go without this. */
#define SCRIPT_BATCH_BYTES_MAX (64u << 10)

struct batch;
struct batch_builder;
struct reply_cursor;
struct reply_group;

/*
 * Adds the group, whose batch is to have no other. `scripts` are those of a
 * SCRIPT (script_message.h), without its number. False if there is no room.
 */
bool script_batch_add(struct batch_builder *batch, struct slice scripts);

/* Whether the batch is such a one, and what it has. */
bool script_batch_find(const struct batch *batch, struct slice *scripts);

/* Returns true if the group failed as sent, so the scripts have not run. */
bool script_batch_is_untouched(const struct reply_group *group);

/*
 * The reply to the SCRIPT, where the scripts' outcome took effect: the last
 * command returns it. No batch in it is left to write.
 */
bool script_batch_reply(const struct reply_group *group,
    struct reply_cursor results, struct slice *reply);

#endif
