/*
 * shard_sync - copies the settings (shard_settings.h) of one shard to others.
 *
 * The functions print their errors. `source` may be one of the targets, and is
 * then skipped.
 */
#ifndef KVCTL_SHARD_SHARD_SYNC_H
#define KVCTL_SHARD_SHARD_SYNC_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/shard/shard_settings.h"

/*
 * Changes nothing. Fails if kvctl lacks the permission, or if the copy would
 * lock out kvctl's user or that of a sharder.
 */
enum exit_code shard_sync_check(const struct shard_link *source,
    const struct shard_link *targets, size_t count);

/*
 * Copies the kinds before `end` to the targets that are not down, and reads the
 * result. Appends the changes to `changes`, each with its "shard".
 */
enum exit_code shard_sync_copy(const struct shard_link *source,
    const struct shard_link *targets, size_t count, enum setting_kind end,
    json_t *changes);

/* Prints a line of text for each of those changes. */
void shard_sync_print(const json_t *changes, bool is_done);

#endif
