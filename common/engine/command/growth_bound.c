#include "common/engine/command/growth_bound.h"

#include "common/codec/decimal.h"
#include "common/codec/extended.h"
#include "common/engine/command/growth.h"
#include "common/base/limits.h"
#include "common/engine/types/mutation_growth.h"
#include "common/engine/types/type_encoding.h"

/* The metadata of a chunked string: common/engine/types/FORMAT.md. */
#define CHUNKED_METADATA_BYTES 16u

/* The deadline of a key is not part of its size. */
static uint64_t
bound_none(const struct command *command)
{
	return 0;
}

static uint64_t
bound_value(const struct command *command)
{
	/* An empty value with a past deadline deletes. */
	if (command->value.size == 0 && !command_adds(command, 0))
		return 0;
	return command->key.size + command->value.size;
}

static uint64_t
bound_integer(const struct command *command)
{
	return command->key.size + DECIMAL_BYTES_MAX;
}

static uint64_t
bound_float(const struct command *command)
{
	return command->key.size + EXTENDED_BYTES_MAX;
}

static uint64_t
bound_source(const struct command *command)
{
	return GROWTH_UNBOUNDED;
}

static uint64_t
bound_longest_string(const struct command *command)
{
	return command->key.size + VALUE_BYTES_MAX;
}

/* The string is padded up to the last byte that the command writes. */
static uint64_t
bound_extent(const struct command *command)
{
	uint64_t bytes = command_result_bytes(command, 0);

	/* BITFIELD that only reads, or SETRANGE without a value. */
	if (command->op == COMMAND_BITS
		? bytes == 0
		: command->value.size == 0 && command->delta != COMMAND_AT_END)
		return 0;
	return command->key.size + bytes + CHUNKED_METADATA_BYTES;
}

static uint64_t
bound_mutation(const struct command *command)
{
	uint64_t bytes = mutation_op_of(command->value)->growth(command->value);

	if (growth_pushes_popped(command))
		return GROWTH_UNBOUNDED;
	return bytes > 0 ? command->key.size + bytes : 0;
}

static uint64_t
bound_piece(const struct command *command)
{
	return command->delta == SLOTS_PIECE ? command->value.size : 0;
}

uint64_t
growth_bound(const struct command *command)
{
	switch (command->op) {
#define OPERATION(name, number, flags, traits, word, right, growth) \
	case COMMAND_##name:                                        \
		return growth(command);
#include "common/engine/command/operations.def"
	}
	return GROWTH_UNBOUNDED;
}

uint64_t
growth_bound_after(const struct command *last, const struct command *command)
{
	if (command->op == COMMAND_ELEMENTS &&
	    growth_is_list_move(last, command))
		return command->key.size +
		    mutation_growth_elements(command->value);
	return growth_bound(command);
}
