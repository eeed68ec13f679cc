#include "frontend/core/session/staged_key.h"

#include <string.h>

#include "common/codec/append.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"

/* An abandoned staged value expires this long after its last write. */
#define STAGED_TTL_MS (10 * 60 * 1000)

#define PREFIX_BYTES (sizeof(STAGED_KEY_PREFIX) - 1)

struct staged_key
staged_key_make(uint64_t high, uint64_t low)
{
	struct staged_key key;

	memcpy(key.bytes, STAGED_KEY_PREFIX, PREFIX_BYTES);
	u64_store(key.bytes + PREFIX_BYTES, high);
	u64_store(key.bytes + PREFIX_BYTES + sizeof(high), low);
	return key;
}

struct command
staged_key_command(enum command_op op, const struct staged_key *key)
{
	return (struct command){.op = op,
	    .database = SYSTEM_DATABASE,
	    .key = staged_key_slice(key)};
}

struct command
staged_key_mutation(const struct staged_key *key, struct slice mutation)
{
	struct command command = staged_key_command(COMMAND_ELEMENTS, key);

	command.value = mutation;
	command.delta = elements_rules(mutation);
	return command;
}

struct command
staged_key_expiring(struct command command)
{
	command.flags = COMMAND_EXPIRY_RELATIVE;
	command.expiry_ms = STAGED_TTL_MS;
	return command;
}

static bool
is_staged_key(struct slice key)
{
	return key.size == STAGED_KEY_BYTES &&
	    slice_starts_with(key, slice_of_string(STAGED_KEY_PREFIX));
}

bool
staged_key_is_target(const struct command *command)
{
	return command->database == SYSTEM_DATABASE &&
	    command->op != COMMAND_DELETE_RANGE && is_staged_key(command->key);
}

bool
staged_key_take(struct slice *bytes, struct staged_key *out)
{
	struct slice key;

	if (!bytes_take(bytes, STAGED_KEY_BYTES, &key) || !is_staged_key(key))
		return false;
	memcpy(out->bytes, key.data, key.size);
	return true;
}
