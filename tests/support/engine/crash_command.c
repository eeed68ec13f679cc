#include "tests/support/engine/crash_command.h"

#include <stdio.h>
#include <string.h>

#include "tests/support/values/random_elements.h"

static struct slice
random_key(struct rng *rng, char out[32], const char *end)
{
	snprintf(
	    out, 32, "key-%03u%s", (unsigned)rng_below(rng, CRASH_KEYS), end);
	return slice_of_string(out);
}

static void
set_expiry(struct rng *rng, struct command *command, uint64_t steps_max)
{
	command->flags |= COMMAND_EXPIRY_RELATIVE;
	command->expiry_ms =
	    1 + (int64_t)rng_below(rng, steps_max * CRASH_STEP_MS);
}

/* Each type has keys of its own, so that no command is refused. */
static void
make_typed(struct rng *rng, struct crash_bytes *bytes, struct command *command)
{
	static const char *const ends[] = {[VALUE_HASH] = "h",
	    [VALUE_SET] = "s",
	    [VALUE_SORTED_SET] = "z",
	    [VALUE_LIST] = "l"};
	enum value_type type = random_type(rng);

	command->key = random_key(rng, bytes->key, ends[type]);
	switch (rng_below(rng, 8)) {
	case 0:
		command->op = COMMAND_DELETE;
		break;
	case 1:
		command->op = COMMAND_EXPIRE;
		set_expiry(rng, command, 90);
		break;
	case 2:
		command->op = COMMAND_PERSIST;
		break;
	default:
		random_elements(rng, type, bytes->value, command);
		break;
	}
}

struct command
crash_command(struct rng *rng, bool has_databases, struct crash_bytes *bytes)
{
	uint8_t *value = bytes->value;
	struct command command = {.key = random_key(rng, bytes->key, "")};
	uint64_t dice = rng_below(rng, 100);

	if (has_databases)
		command.database = (uint8_t)rng_below(rng, 3);
	if (has_databases && rng_below(rng, 6) == 0) {
		make_typed(rng, bytes, &command);
	} else if (dice < 60) {
		command.op = COMMAND_PUT;
		command.value =
		    slice_of(value, rng_below(rng, CRASH_VALUE_BYTES));
		memset(value, (int)rng_below(rng, 256), CRASH_VALUE_BYTES);
		if (dice < 15)
			set_expiry(rng, &command, 40);
		if (dice > 50)
			command.flags |= COMMAND_RETURN_OLD;
	} else if (dice < 75) {
		command.op = COMMAND_DELETE;
	} else if (dice < 86) {
		/* Other values are not numbers. */
		command.op = COMMAND_INCREMENT;
		command.key = random_key(rng, bytes->key, "n");
		command.delta = (int64_t)rng_below(rng, 1000) - 300;
	} else if (dice < 91) {
		command.op = COMMAND_EXPIRE;
		set_expiry(rng, &command, 90);
	} else if (dice < 96) {
		command.op = COMMAND_PERSIST;
	} else {
		command.op = COMMAND_DELETE_RANGE;
		command.value = random_key(rng, bytes->end, "");
		if (slice_compare(command.key, command.value) >= 0)
			command.value =
			    slice_of_string(dice == 99 ? "" : "key-15");
	}
	return command;
}
