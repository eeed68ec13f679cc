/*
 * rejoin_moves - ends the moves that other shards have with a shard that
 * rejoins. A move that the target has not acquired is undone.
 */
#ifndef KVCTL_SHARD_REJOIN_MOVES_H
#define KVCTL_SHARD_REJOIN_MOVES_H

#include "kvctl/shard/deployment.h"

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

/*
 * Deletes the other shards' records of moves that a rolled-back `own` has lost.
 * They would take its next moves for those, and refuse them. Prints a note if
 * that fails.
 */
void rejoin_moves_forget_lost(
    const struct deployment *deployment, const struct shard_link *own);

#endif
