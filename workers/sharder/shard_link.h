/*
 * shard_link - the thread that serves one other shard.
 *
 * On the leader it polls that shard, and proposes a new row if anything has
 * changed. On every node it forwards the node's messages. A shard that is down
 * or hangs blocks only its own link.
 *
 * Ownership  The state and the settings are borrowed.
 */
#ifndef WORKERS_SHARDER_SHARD_LINK_H
#define WORKERS_SHARDER_SHARD_LINK_H

#include <stdbool.h>

struct settings;
struct shard_link;
struct sharder_state;

/* Returns NULL if the thread cannot be started. */
struct shard_link *shard_link_start(struct sharder_state *state,
    const struct settings *settings, unsigned shard);

/* A link ends when its shard has no row any more, or the sharder stops. */
bool shard_link_has_ended(struct shard_link *link);

/* Waits until the link has ended. NULL is allowed. */
void shard_link_close(struct shard_link *link);

#endif
