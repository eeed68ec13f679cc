#include "common/engine/command/sequence_jump.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/text.h"
#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"

/* 2010-01-01: so the clock's numbers are above the ranges of 63 shards. */
#define EPOCH_MS UINT64_C(1262304000000)

/* A clock that is decades ahead must leave room for writes. */
#define TIME_SEQUENCE_MAX (SEQUENCE_END - 4 * SHARD_SEQUENCES)

/* What a store that is ahead of the clock adds, since that may be wrong. */
#define MARGIN_MS 3600000u

uint64_t
sequence_of_time(uint64_t now_ms)
{
	return u64_min(u64_excess(now_ms, EPOCH_MS),
		   TIME_SEQUENCE_MAX / SEQUENCES_PER_MS) *
	    SEQUENCES_PER_MS;
}

uint64_t
sequence_after_rewind(uint64_t sequence, uint64_t written_ms, uint64_t now_ms)
{
	uint64_t lost_ms = u64_excess(now_ms, written_ms) + MARGIN_MS;

	if (sequence < sequence_of_time(now_ms))
		return sequence_of_time(now_ms);
	return sequence +
	    u64_min(lost_ms * SEQUENCES_PER_MS,
		u64_excess(SEQUENCE_END, sequence) / 2);
}

struct command
sequence_jump_command(uint64_t last, uint8_t key[JUMP_KEY_BYTES])
{
	const size_t prefix_bytes = JUMP_KEY_BYTES - sizeof(last);

	memcpy(key, JUMP_KEY_PREFIX, prefix_bytes);
	u64_store(key + prefix_bytes, last);
	return (struct command){.op = COMMAND_OVERWRITE,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of(key, JUMP_KEY_BYTES)};
}

uint64_t
sequence_jump_target(const struct command *command)
{
	struct slice key = command->key;

	if (command->op != COMMAND_OVERWRITE ||
	    command->database != SYSTEM_DATABASE ||
	    key.size != JUMP_KEY_BYTES || !text_take(&key, JUMP_KEY_PREFIX))
		return 0;
	return u64_load(key.data) < SEQUENCE_END ? u64_load(key.data) : 0;
}
