/*
 * rejoin_moves - ends the moves that other shards have with a shard that
 * rejoins. A move that the target has not acquired is undone.
 */
#ifndef FRONTEND_KVCTL_SHARD_REJOIN_MOVES_H
#define FRONTEND_KVCTL_SHARD_REJOIN_MOVES_H

#include "frontend/kvctl/shard/deployment.h"

/*
 * Refreshes the deployment until its tables and moves are those of one moment.
 * A slot that moves during a single reading could be missing from all tables.
 * Prints any failure.
 */
enum exit_code rejoin_moves_read(struct deployment *deployment);

/*
 * The old instance of shard `number` must have stopped, and the new one must
 * not serve yet. Needs rejoin_moves_read(), and repeats it. Prints what it
 * does, and any failure.
 */
enum exit_code rejoin_moves_end(struct deployment *deployment, unsigned number);

#endif
