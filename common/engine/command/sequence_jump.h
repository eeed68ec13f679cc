/*
 * sequence_jump - how far a store's sequence jumps, so that no number is issued
 * twice, and none falls (FORMAT.md, "Jumps").
 *
 * The clock has a number for each millisecond, which no store reaches by
 * writing. A store that has lost writes continues from there.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_COMMAND_SEQUENCE_JUMP_H
#define COMMON_ENGINE_COMMAND_SEQUENCE_JUMP_H

#include <stdint.h>

#include "common/engine/command/command.h"
#include "common/engine/command/system_keys.h"

/* Higher numbers are the tags of hashes with expired fields. */
#define SEQUENCE_END (UINT64_C(1) << 52)

#define SEQUENCES_PER_MS 2048u

/* Without APPLY_V5, shard N begins after N - 1 times this many sequences. */
#define SHARD_SEQUENCES (UINT64_C(1) << 44)

#define JUMP_KEY_BYTES (sizeof(JUMP_KEY_PREFIX) - 1 + sizeof(uint64_t))

uint64_t sequence_of_time(uint64_t now_ms);

/*
 * Returns the number after which a store continues that has lost the writes
 * after `sequence`, which it had reached at `written_ms`.
 */
uint64_t
sequence_after_rewind(uint64_t sequence, uint64_t written_ms, uint64_t now_ms);

/*
 * Returns a command that writes nothing, and whose batch takes all sequences up
 * to `last`. It needs APPLY_V5, and borrows `key`.
 */
struct command
sequence_jump_command(uint64_t last, uint8_t key[JUMP_KEY_BYTES]);

/* Returns the `last` of such a command, and 0 for any other. */
uint64_t sequence_jump_target(const struct command *command);

/*
 * Returns how many sequences after `from`, up to `to`, were used. Across a
 * store's first jump that is unknown, and counts as one.
 */
static inline uint64_t
sequence_distance(uint64_t from, uint64_t to)
{
	if (to <= from)
		return 0;
	return to - from < SHARD_SEQUENCES / 2 ? to - from : 1;
}

#endif
