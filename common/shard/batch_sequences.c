#include "common/shard/batch_sequences.h"

#include "common/command/sequence_jump.h"
#include "common/shard/slot_table.h"

/* Returns the shard of the batch's first well-formed table; 0 without one. */
static unsigned
find_shard(const struct batch *batch)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct command command;
	unsigned shard = 0;
	bool is_group_end;

	while (
	    shard == 0 && batch_cursor_next(&cursor, &command, &is_group_end)) {
		struct slot_table *table;

		if (command.op != COMMAND_SLOTS ||
		    command.delta != SLOTS_ASSIGN)
			continue;
		table = slot_table_decode_stored(command.value);
		shard = table->shard;
		slot_table_close(table);
	}
	return shard;
}

uint64_t
batch_sequences_with_slots(const struct batch *batch, uint64_t first_sequence)
{
	uint64_t last = first_sequence + batch->command_count;
	/* A store jumps only once, so it never enters another shard's range. */
	unsigned shard = last < SHARD_SEQUENCES ? find_shard(batch) : 0;

	if (shard > 1)
		last = (shard - 1) * SHARD_SEQUENCES;
	return last - first_sequence + 1;
}
