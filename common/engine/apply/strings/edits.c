#include "common/engine/apply/strings/edits.h"

#include <string.h>

#include "common/base/bitmap.h"
#include "common/codec/extended.h"
#include "common/engine/command/bit_field.h"

/* Copies the old value into `size` bytes, padded with zeroes. */
static uint8_t *
extend(struct slice old, size_t size, struct arena *memory)
{
	uint8_t *bytes = arena_new(memory, size);

	if (old.size > 0)
		memcpy(bytes, old.data, old.size);
	memset(bytes + old.size, 0, size - old.size);
	return bytes;
}

static enum group_result
overwrite(const struct command *command, const struct slice *old,
    struct arena *memory, struct edit *out, struct reply_command *reply)
{
	struct slice before = old != NULL ? *old : SLICE_EMPTY;
	size_t size = command_result_bytes(command, before.size);
	size_t offset = command->delta == COMMAND_AT_END
	    ? before.size
	    : (size_t)command->delta;
	uint8_t *bytes;

	reply->has_integer = true;
	reply->integer = (int64_t)before.size;
	/* To append nothing makes a key, to write nothing in it does not. */
	if (command->value.size == 0 && command->delta != COMMAND_AT_END)
		return GROUP_APPLIED;
	bytes = extend(before, size, memory);
	if (command->value.size > 0)
		memcpy(
		    bytes + offset, command->value.data, command->value.size);
	*out = (struct edit){slice_of(bytes, size), true};
	reply->integer = (int64_t)size;
	return GROUP_APPLIED;
}

/* Unchanged bits are not a change, unless the value grows for them. */
static enum group_result
change_bits(const struct command *command, const struct slice *old,
    struct arena *memory, struct edit *out, struct reply_command *reply)
{
	struct slice before = old != NULL ? *old : SLICE_EMPTY;
	size_t size = command_result_bytes(command, before.size);
	uint8_t *bytes = extend(before, size, memory);
	struct slice list = command->value;
	struct buffer results = {0};
	struct bit_field field;

	while (bit_field_take(&list, &field)) {
		int64_t number;
		bool has_number = bit_field_apply(bytes, size, &field, &number);

		bit_result_append(&results, has_number, number);
	}
	reply->has_old = true;
	reply->old = arena_dup(memory, buffer_slice(&results));
	buffer_deinit(&results);
	out->value = slice_of(bytes, size);
	out->is_change = size > before.size || !slice_equal(out->value, before);
	return GROUP_APPLIED;
}

static enum group_result
add(const struct command *command, const struct slice *old,
    struct arena *memory, struct edit *out, struct reply_command *reply)
{
	struct extended number = {0};
	struct extended delta = {0};
	char text[EXTENDED_BYTES_MAX];

	if ((old != NULL && !extended_parse(*old, &number)) ||
	    !extended_parse(command->value, &delta))
		return GROUP_NOT_INTEGER;
	number = extended_add(&number, &delta);
	if (number.is_infinite)
		return GROUP_OVERFLOW;
	out->value =
	    arena_dup(memory, slice_of(text, extended_format(&number, text)));
	out->is_change = true;
	reply->has_old = true;
	reply->old = out->value;
	return GROUP_APPLIED;
}

enum group_result
edit_value(const struct command *command, const struct slice *old,
    struct arena *memory, struct edit *out, struct reply_command *reply)
{
	*out = (struct edit){0};
	if (command->op == COMMAND_OVERWRITE)
		return overwrite(command, old, memory, out, reply);
	if (command->op == COMMAND_BITS)
		return change_bits(command, old, memory, out, reply);
	return add(command, old, memory, out, reply);
}

/* Shorter operands are padded with zeroes to the length of the longest. */
void
edit_combine(struct buffer *combined, enum command_combination how,
    struct slice value, bool is_first)
{
	static const enum bitmap_operator operators[] = {
	    [COMBINE_AND] = BITMAP_AND,
	    [COMBINE_OR] = BITMAP_OR,
	    [COMBINE_XOR] = BITMAP_XOR,
	    [COMBINE_NOT] = BITMAP_NOT};
	size_t before = buffer_size(combined);
	uint8_t *bytes;

	if (is_first && how != COMBINE_NOT) {
		buffer_append_slice(combined, value);
		return;
	}
	if (value.size > before) {
		bytes = buffer_reserve(combined, value.size - before);
		memset(bytes, 0, value.size - before);
		buffer_commit(combined, value.size - before);
	}
	bytes = combined->data + combined->start;
	bitmap_combine(bytes, operators[how], value);
	if (how == COMBINE_AND && before > value.size)
		memset(bytes + value.size, 0, before - value.size);
}
