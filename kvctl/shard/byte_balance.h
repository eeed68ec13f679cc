/*
 * byte_balance - plans the moves that even out the bytes of shards. Pure.
 *
 * The best distribution is NP-hard to find. This one repeatedly gives slots to
 * the smallest shard, until the shards differ by at most 2 %, or no single slot
 * would narrow a difference. Each slot then moves at most once.
 */
#ifndef KVCTL_SHARD_BYTE_BALANCE_H
#define KVCTL_SHARD_BYTE_BALANCE_H

#include "kvctl/shard/move_plan.h"

/* Also drains all shards but the `members`, of which there must be one. */
void byte_balance_plan(struct move_plan *plan, const struct shard_set *members,
    const uint64_t slot_bytes[KEY_SLOTS]);

#endif
