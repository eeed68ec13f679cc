/*
 * move_stalls - asks a shard's leader why its move or purge does not advance.
 */
#ifndef KVCTL_SHARD_MOVE_STALLS_H
#define KVCTL_SHARD_MOVE_STALLS_H

#include "kvctl/shard/deployment.h"

/* Takes a shard's number, and the cause. */
#define MOVE_STALL_FORMAT "shard %u cannot continue its move: %s"

/*
 * Goes by the link's `move` and nodes, so both must be recent. Returns no stall
 * if the shard has no work, or its leader does not answer.
 */
struct move_stall
move_stalls_read(const struct kvctl *kvctl, const struct shard_link *link);

/* Appends a sentence for each shard whose move or purge is stalled. */
void move_stalls_add_problems(const struct kvctl *kvctl,
    const struct deployment *deployment, json_t *problems);

#endif
