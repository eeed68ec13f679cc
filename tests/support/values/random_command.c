#include "tests/support/values/random_command.h"

#include <stdio.h>

#include "common/base/check.h"
#include "common/codec/decimal.h"
#include "common/engine/types/elements.h"
#include "tests/support/values/random_elements.h"
#include "tests/support/values/plain_opaque.h"

static bool
one_in(struct rng *rng, uint64_t count)
{
	return rng_below(rng, count) == 0;
}

size_t
random_key_name(uint64_t number, char text[RANDOM_KEY_BYTES])
{
	static const char *const fronts[] = {
	    "", "", "", "\xff", "", "", "\xff\xff\xff", ""};

	return (size_t)snprintf(text, RANDOM_KEY_BYTES, "%skey-%llu",
	    fronts[number % 8], (unsigned long long)number);
}

static struct slice
random_key(struct rng *rng, struct arena *arena, size_t key_count)
{
	char text[RANDOM_KEY_BYTES];
	size_t size = random_key_name(rng_below(rng, key_count), text);

	return arena_dup(arena, slice_of(text, size));
}

static struct slice
random_value(struct rng *rng, struct arena *arena, size_t bytes_max)
{
	char text[DECIMAL_BYTES_MAX];
	uint8_t *bytes;
	size_t size;

	/* Numbers, small and at the ends of the range, for INCREMENT. */
	if (one_in(rng, 2)) {
		int64_t number = (int64_t)rng_below(rng, 1000);

		if (one_in(rng, 8))
			number = INT64_MAX - number;
		else if (one_in(rng, 8))
			number = INT64_MIN + number;
		return arena_dup(
		    arena, slice_of(text, decimal_format(number, text)));
	}
	size = (size_t)rng_below(rng, bytes_max + 1);
	bytes = arena_new(arena, size);
	for (size_t i = 0; i < size; i++)
		bytes[i] = (uint8_t)rng_next(rng);
	return slice_of(bytes, size);
}

static void
add_condition(struct rng *rng, struct command *command, uint64_t sequence_max)
{
	static const uint32_t conditions[] = {
	    COMMAND_IF_ABSENT, COMMAND_IF_PRESENT, COMMAND_IF_SEQUENCE};

	if (!one_in(rng, 4))
		return;
	command->flags |= conditions[rng_below(rng, 3)];
	if ((command->flags & COMMAND_IF_SEQUENCE) != 0)
		command->sequence = rng_below(rng, sequence_max + 1);
}

static void
add_expiry(struct rng *rng, struct command *command, uint64_t now_ms)
{
	int64_t offset = (int64_t)rng_below(rng, 3000) - 500;

	if (one_in(rng, 2)) {
		command->flags |= COMMAND_EXPIRY_RELATIVE;
		command->expiry_ms = offset;
	} else {
		command->flags |= COMMAND_EXPIRY_ABSOLUTE;
		command->expiry_ms = (int64_t)now_ms + offset;
	}
	if (one_in(rng, 50))
		command->expiry_ms = one_in(rng, 2) ? INT64_MAX : INT64_MIN;
}

static void
add_deadline_condition(struct rng *rng, struct command *command)
{
	static const uint32_t conditions[] = {0, COMMAND_EXPIRE_IF_NONE,
	    COMMAND_EXPIRE_IF_SOME, COMMAND_EXPIRE_IF_GREATER,
	    COMMAND_EXPIRE_IF_LESS,
	    COMMAND_EXPIRE_IF_SOME | COMMAND_EXPIRE_IF_GREATER,
	    COMMAND_EXPIRE_IF_SOME | COMMAND_EXPIRE_IF_LESS};

	command->flags |= conditions[rng_below(rng, 7)];
}

static void
fill_range(struct rng *rng, struct arena *arena, struct command *command,
    size_t key_count)
{
	struct slice other = random_key(rng, arena, key_count);
	int order = slice_compare(command->key, other);

	if (one_in(rng, 8) || order == 0) {
		/* To the end, and once in a while everything. */
		if (one_in(rng, 4))
			command->key = SLICE_EMPTY;
		return;
	}
	command->value = order < 0 ? other : command->key;
	command->key = order < 0 ? command->key : other;
}

static void
fill_opaque(struct rng *rng, struct arena *arena, struct command *command,
    const struct random_command_options *options)
{
	size_t size = 1 + rng_below(rng, options->value_bytes_max + 1);
	uint8_t *bytes = arena_new(arena, size);

	bytes[0] = PLAIN_OPAQUE;
	for (size_t i = 1; i < size; i++)
		bytes[i] = (uint8_t)rng_below(rng, 256);
	command->value = slice_of(bytes, size);
	command->delta =
	    one_in(rng, 2) ? EXTENSION_PUT_SAME_TYPE : EXTENSION_PUT_ANY_TYPE;
	if (one_in(rng, 4))
		add_expiry(rng, command, options->now_ms);
	else if (one_in(rng, 4))
		command->flags |= COMMAND_KEEP_DEADLINE;
}

static enum command_op
random_op(struct rng *rng, const struct random_command_options *options)
{
	if (one_in(rng, 60))
		return COMMAND_DELETE_RANGE;
	if (options->has_types && one_in(rng, 4))
		return COMMAND_ELEMENTS;
	if (options->has_opaque && one_in(rng, 8))
		return COMMAND_EXTENSION;
	if (options->databases > 1 && one_in(rng, 12))
		return one_in(rng, 2) ? COMMAND_COPY : COMMAND_CHECK;
	return (enum command_op)(COMMAND_PUT + rng_below(rng, 5));
}

struct command
random_command(struct rng *rng, struct arena *arena,
    const struct random_command_options *options)
{
	struct command command = {
	    .op = random_op(rng, options),
	    .key = random_key(rng, arena, options->key_count),
	};
	struct error err;

	if (options->databases > 1)
		command.database = (uint8_t)rng_below(rng, options->databases);
	if (options->databases > 1 && one_in(rng, 4))
		command.flags |= COMMAND_IF_CHECKED;
	if (command.op != COMMAND_DELETE_RANGE)
		add_condition(rng, &command, options->sequence_max);
	switch (command.op) {
	case COMMAND_PUT:
		command.value =
		    random_value(rng, arena, options->value_bytes_max);
		if (one_in(rng, 4))
			add_expiry(rng, &command, options->now_ms);
		else if (one_in(rng, 4))
			command.flags |= COMMAND_KEEP_DEADLINE;
		if (one_in(rng, 4))
			command.flags |= COMMAND_RETURN_OLD;
		break;
	case COMMAND_EXTENSION:
		fill_opaque(rng, arena, &command, options);
		break;
	case COMMAND_DELETE:
	case COMMAND_CHECK:
		if (one_in(rng, 4))
			command.flags |= COMMAND_RETURN_OLD;
		break;
	case COMMAND_INCREMENT:
		command.delta = (int64_t)rng_below(rng, 2000) - 1000;
		if (one_in(rng, 20))
			command.delta = one_in(rng, 2) ? INT64_MAX : INT64_MIN;
		break;
	case COMMAND_EXPIRE:
		add_expiry(rng, &command, options->now_ms);
		add_deadline_condition(rng, &command);
		break;
	case COMMAND_PERSIST:
		break;
	case COMMAND_DELETE_RANGE:
		fill_range(rng, arena, &command, options->key_count);
		break;
	case COMMAND_COPY:
		command.value = random_key(rng, arena, options->key_count);
		command.source_database =
		    (uint8_t)rng_below(rng, options->databases);
		break;
	case COMMAND_ELEMENTS:
		random_elements(rng,
		    options->has_order   ? random_type(rng)
			: one_in(rng, 3) ? VALUE_HASH
					 : VALUE_SET,
		    arena_new(arena, RANDOM_ELEMENTS_BYTES), &command);
		if (elements_mutation_op(command.value) == ELEMENTS_REPLACE &&
		    one_in(rng, 2))
			add_expiry(rng, &command, options->now_ms);
		break;
	default:
		break;
	}
	CHECK(command_check(&command, &err) == STATUS_OK);
	return command;
}
