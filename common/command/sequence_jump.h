/*
 * sequence_jump - each shard has its own range of sequences, so an entity tag
 * of one shard matches no key on another (FORMAT.md, "Shards").
 */
#ifndef COMMON_COMMAND_SEQUENCE_JUMP_H
#define COMMON_COMMAND_SEQUENCE_JUMP_H

#include <stdint.h>

/* The range of shard N begins after N - 1 times this many sequences. */
#define SHARD_SEQUENCES (UINT64_C(1) << 44)

/*
 * Returns how many sequences after `from`, up to `to`, were used. If the store
 * has jumped in between, all that it used before the jump count as one.
 */
static inline uint64_t
sequence_distance(uint64_t from, uint64_t to)
{
	if (to <= from)
		return 0;
	return from < SHARD_SEQUENCES && to >= SHARD_SEQUENCES
	    ? to % SHARD_SEQUENCES + 1
	    : to - from;
}

#endif
