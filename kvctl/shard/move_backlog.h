/*
 * move_backlog - detects that clients write as fast as a move copies.
 *
 * A round copies what was written during the previous one. So a round that is
 * hardly smaller than the previous one shows that the move is not catching up.
 */
#ifndef KVCTL_SHARD_MOVE_BACKLOG_H
#define KVCTL_SHARD_MOVE_BACKLOG_H

#include "common/engine/move/move_status.h"

/* Zeroed: no sample. */
struct move_backlog {
	uint64_t planned_bytes; /* set by the caller; 0: not known */
	uint64_t round; /* of the last sample */
	uint64_t start_bytes; /* copied before that round */
	uint64_t start_ms;
	bool has_start; /* start_bytes is known */
	uint64_t previous_bytes; /* of a long previous round; 0: not known */
};

/*
 * Takes a sample of one move, and returns true if the move is not catching up.
 * `now_ms` is monotonic.
 */
bool move_backlog_sample(struct move_backlog *backlog,
    const struct move_progress *progress, uint64_t now_ms);

#endif
