#include "common/engine/shard/batch_sequences.h"

#include "common/base/arithmetic.h"
#include "common/engine/command/sequence_jump.h"
#include "common/engine/shard/slot_table.h"

/* Returns the shard of a well-formed table that is assigned; else 0. */
static unsigned
find_shard(const struct command *command)
{
	struct slot_table *table;
	unsigned shard;

	if (command->op != COMMAND_SLOTS || command->delta != SLOTS_ASSIGN)
		return 0;
	table = slot_table_decode_stored(command->value);
	shard = table->shard;
	slot_table_close(table);
	return shard;
}

uint64_t
batch_sequences_with_jumps(const struct batch *batch, uint64_t first_sequence)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	uint64_t last = first_sequence + batch->command_count;
	struct command command;
	unsigned shard = 0;
	bool is_group_end;

	while (batch_cursor_next(&cursor, &command, &is_group_end)) {
		last = u64_max(last, sequence_jump_target(&command));
		if (shard == 0 && last < SHARD_SEQUENCES)
			shard = find_shard(&command);
	}
	/* A store enters a range only once, so never another shard's. */
	if (shard > 1 && last < SHARD_SEQUENCES)
		last = (shard - 1) * SHARD_SEQUENCES;
	return last - first_sequence + 1;
}
