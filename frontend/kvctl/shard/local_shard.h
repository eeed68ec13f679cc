/*
 * local_shard - what the verbs for this host's node say about it, if it belongs
 * to a sharded deployment.
 *
 * The node is asked through the socket of its own system user, which needs no
 * login. If that fails, there is nothing to say.
 */
#ifndef FRONTEND_KVCTL_SHARD_LOCAL_SHARD_H
#define FRONTEND_KVCTL_SHARD_LOCAL_SHARD_H

#include <jansson.h>

struct kvctl;

/* Appends strings to the two arrays. */
void
local_shard_examine(const struct kvctl *kvctl, json_t *faults, json_t *notes);

/* Prints each fault that local_shard_examine() finds as a note. */
void local_shard_note_faults(const struct kvctl *kvctl);

/* Prints a note if the node's backups cover only one of several shards. */
void local_shard_note_backup(const struct kvctl *kvctl);

#endif
