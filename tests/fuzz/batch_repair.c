#include "tests/fuzz/batch_repair.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/batch_format.h"
#include "common/engine/types/elements.h"

/*
 * Takes a command off the front; false if it is cut short. *version becomes
 * that which it takes, if that is greater.
 */
static bool
pass_command(struct slice *input, uint32_t *features)
{
	uint8_t head = input->data[0];
	enum command_op op = (enum command_op)((head & COMMAND_HEAD_OP) |
	    (head & COMMAND_HEAD_OP_HIGH) >> COMMAND_HEAD_OP_HIGH_SHIFT);
	/* The version of an ELEMENTS goes by its rules. */
	struct command command = {.op = op, .delta = ELEMENTS_RULES};
	uint8_t database;
	uint64_t key_size;
	uint64_t value_size = 0;
	uint16_t flags = 0;
	uint32_t set;
	uint64_t number;
	struct slice data;

	*input = slice_of(input->data + 1, input->size - 1);
	if (((head & COMMAND_HEAD_FLAGS) != 0 && !u16_take(input, &flags)) ||
	    ((head & COMMAND_HEAD_DATABASE) != 0 &&
		!u8_take(input, &command.database)) ||
	    !varint_take(input, &key_size) ||
	    (command_is(op, COMMAND_HAS_VALUE) &&
		!varint_take(input, &value_size)) ||
	    !bytes_take(input, key_size, &data) ||
	    !bytes_take(input, value_size, &data))
		return false;
	/* The features of an opaque value follow from its first byte. */
	if (op == COMMAND_EXTENSION) {
		if (data.size == 0)
			return false;
		command.value = data;
	}
	set = (uint32_t)flags << COMMAND_FLAGS_SHIFT;
	if ((set & COMMAND_IF_SEQUENCE) != 0 && !varint_take(input, &number))
		return false;
	if ((set & (COMMAND_EXPIRY_RELATIVE | COMMAND_EXPIRY_ABSOLUTE)) != 0 &&
	    !varint_take(input, &number))
		return false;
	command.flags = set;
	*features |= command_features(&command);
	return (!command_is(op, COMMAND_HAS_DELTA) ||
		   varint_take(input, &number)) &&
	    (op != COMMAND_COPY || u8_take(input, &database));
}

/* Returns the features that the commands need, or 0 if one is cut short. */
static uint32_t
end_last_group(uint8_t *commands, size_t size)
{
	struct slice input = slice_of(commands, size);
	uint8_t *last = NULL;
	uint32_t features = 0;

	while (input.size > 0) {
		last = commands + (input.data - commands);
		if (!pass_command(&input, &features))
			return 0;
	}
	if (last != NULL)
		*last |= COMMAND_HEAD_GROUP_END;
	return features;
}

uint8_t *
batch_repair(struct slice input, size_t *size)
{
	const size_t start = BATCH_REPAIR_HEADER_BYTES;
	uint32_t features;
	uint8_t *bytes;

	*size = input.size > start ? input.size : start;
	bytes = mem_new(*size);
	if (input.size > 0)
		memcpy(bytes, input.data, input.size);
	features = end_last_group(bytes + start, *size - start);
	bytes[BATCH_OFFSET_HEAD] = (uint8_t)(features_version(features) |
	    (unsigned)BATCH_WRITES << BATCH_HEAD_KIND_SHIFT);
	bytes[BATCH_OFFSET_WRITER] |= 1;
	bytes[BATCH_OFFSET_NUMBER] =
	    (uint8_t)(bytes[BATCH_OFFSET_NUMBER] % 127 + 1);
	if (features_version(features) != FEATURE_SET_VERSION)
		return bytes;
	bytes = mem_resize(bytes, *size + sizeof(features));
	memmove(bytes + start + sizeof(features), bytes + start, *size - start);
	u32_store(bytes + start, features);
	*size += sizeof(features);
	return bytes;
}
