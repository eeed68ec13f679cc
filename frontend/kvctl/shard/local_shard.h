/*
 * local_shard - what kvctl doctor and kvctl backup say about a node of this
 * host that belongs to a sharded deployment.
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

/* Prints a note if the node's backups cover only one of several shards. */
void local_shard_note_backup(const struct kvctl *kvctl);

#endif
