/*
 * shard_status - prints a deployment, for kvctl shard status, init, add and
 * rejoin.
 */
#ifndef KVCTL_SHARD_SHARD_STATUS_H
#define KVCTL_SHARD_SHARD_STATUS_H

#include "kvctl/shard/deployment.h"

/*
 * Connects to all shards again by their maps, as a client would, and prints the
 * deployment and `changes` (shard_sync.h). Returns EXIT_OUTCOME_UNKNOWN unless
 * shard `number` serves and all maps have its table. 0 stands for all shards.
 * A failed contact between that shard and another is a shortfall.
 */
enum exit_code shard_status_verify(
    const struct kvctl *kvctl, json_t *changes, unsigned number);

/* The same for all shards, if the user has accepted slots without an owner. */
enum exit_code
shard_status_verify_with_loss(const struct kvctl *kvctl, json_t *changes);

#endif
