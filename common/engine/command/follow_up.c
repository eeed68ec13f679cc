#include "common/engine/command/follow_up.h"

#include <string.h>

#include "common/codec/integer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"

/* The key is this prefix, and then the database and the bytes as u32. */
#define PREFIX STAGED_KEY_PREFIX "followup"
#define DATABASE_OFFSET (sizeof(PREFIX) - 1)
#define BYTES_OFFSET (DATABASE_OFFSET + sizeof(uint32_t))
#define MARKER_KEY_BYTES (BYTES_OFFSET + sizeof(uint32_t))

bool
follow_up_add(struct batch_builder *out, struct follow_up follow_up)
{
	uint8_t key[MARKER_KEY_BYTES];

	memcpy(key, PREFIX, DATABASE_OFFSET);
	u32_store(key + DATABASE_OFFSET, follow_up.database);
	u32_store(key + BYTES_OFFSET, follow_up.bytes);
	return batch_builder_add(out,
	    &(struct command){.op = COMMAND_CHECK,
		.database = SYSTEM_DATABASE,
		.key = slice_of(key, sizeof(key))});
}

bool
follow_up_decode(const struct command *command, struct follow_up *out)
{
	if (command->op != COMMAND_CHECK ||
	    command->database != SYSTEM_DATABASE ||
	    command->key.size != MARKER_KEY_BYTES ||
	    !slice_starts_with(command->key, slice_of_string(PREFIX)))
		return false;
	out->database = u32_load(command->key.data + DATABASE_OFFSET);
	out->bytes = u32_load(command->key.data + BYTES_OFFSET);
	return true;
}
