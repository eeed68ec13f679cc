/*
 * local_shard - what the verbs for this host's node say about it, if it belongs
 * to a sharded deployment.
 *
 * The node is asked through the socket of its own system user, which needs no
 * login. If that fails, there is nothing to say.
 */
#ifndef KVCTL_SHARD_LOCAL_SHARD_H
#define KVCTL_SHARD_LOCAL_SHARD_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "common/base/failure_timeout.h"

#define LOCAL_SHARD_TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 5000)

struct kvctl;
struct shard_report;

/* Returns false after a failure, and then leaves *out zeroed. */
bool local_shard_read_report(
    const struct kvctl *kvctl, uint64_t timeout_ms, struct shard_report *out);

/*
 * Returns true, and appends the cause, if the shard refuses all keys. Like
 * kvctl status, it asks the node at --endpoint if there is one.
 */
bool local_shard_add_refusal(const struct kvctl *kvctl, json_t *warnings);

/* Appends strings to the two arrays. */
void
local_shard_examine(const struct kvctl *kvctl, json_t *faults, json_t *notes);

/* Prints each fault that local_shard_examine() finds as a note. */
void local_shard_note_faults(const struct kvctl *kvctl);

/* Prints a note if the node's backups cover only one of several shards. */
void local_shard_note_backup(const struct kvctl *kvctl);

#endif
