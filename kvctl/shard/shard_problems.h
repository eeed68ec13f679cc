/*
 * shard_problems - what is wrong with a deployment, as sentences.
 *
 * Ownership  The functions append strings to the caller's JSON array.
 */
#ifndef KVCTL_SHARD_SHARD_PROBLEMS_H
#define KVCTL_SHARD_SHARD_PROBLEMS_H

#include "kvctl/shard/deployment.h"

/* Shards that do not serve, slots with two owners, and outdated maps. */
void shard_problems_of_maps(const struct deployment *deployment, json_t *out);

void shard_problems_of_unowned_slots(
    const struct deployment *deployment, json_t *out);

/* Nodes that are down or lack shards.enabled, and sharders that fail. */
void shard_problems_of_nodes(const struct deployment *deployment, json_t *out);

/* Failed contacts from or to shard `number`; 0 stands for all shards. */
void shard_problems_of_contact(
    const struct deployment *deployment, unsigned number, json_t *out);

/*
 * Users, limits, functions and keyspace events that differ. Returns false if
 * kvctl's user may not read them.
 */
bool
shard_problems_of_settings(const struct deployment *deployment, json_t *out);

#endif
