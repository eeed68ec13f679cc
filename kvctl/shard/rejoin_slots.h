/*
 * rejoin_slots - decides the slot table of a shard that rejoins, from its own
 * table and from those of the other shards. README.md has the rules.
 */
#ifndef KVCTL_SHARD_REJOIN_SLOTS_H
#define KVCTL_SHARD_REJOIN_SLOTS_H

#include "kvctl/shard/deployment.h"

/*
 * Returns true if the shard is up, and in a move that needs no repair. It then
 * keeps its table.
 */
bool rejoin_slots_are_moving(
    const struct deployment *deployment, const struct shard_link *own);

/*
 * Returns a table, which the caller closes. `claims`: take the slots without an
 * owner. Needs each link's `move`. Prints notes about slots that change.
 */
struct slot_table *rejoin_slots_decide(const struct deployment *deployment,
    const struct shard_link *own, bool claims);

/*
 * Returns the number of slots whose keys rejoin_slots_decide() would purge,
 * although they may have writes that the other owner lacks.
 */
unsigned rejoin_slots_count_newer(
    const struct deployment *deployment, const struct shard_link *own);

/*
 * Returns the table of a source that has released slots to a lost target. The
 * caller closes it.
 */
struct slot_table *rejoin_slots_settle(
    const struct deployment *deployment, const struct shard_link *source);

#endif
