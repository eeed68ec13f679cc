/*
 * APPEND, SETRANGE, SETBIT and BITFIELD on a long inline string that the round
 * has already written. common/engine/apply may copy the string for each
 * command, so a loop that builds a string or fills a bitmap would take
 * quadratic time. The overlay owns its copy, and changes it in place.
 */
#include "common/engine/command/bit_field.h"
#include "workers/script/overlay_private.h"

bool
overlay_can_edit(const struct overlay *overlay, const struct command *command)
{
	const struct overlay_key *key;

	if (!command_edits_bytes(command) || command->flags != 0 ||
	    command->value.size == 0)
		return false;
	key = overlay_find(overlay, command->database, command->key);
	return key != NULL && key->is_dirty &&
	    value_type_is_inline_string(key->type) &&
	    key->value_size >= LONG_STRING_BYTES &&
	    command_result_bytes(command, key->value_size) <= VALUE_BYTES_MAX;
}

/* Returns true if a bit has changed. */
static bool
change_bits(
    struct overlay_key *key, struct slice fields, struct buffer *results)
{
	struct bit_field field;
	bool is_changed = false;

	while (bit_field_take(&fields, &field)) {
		int64_t before = bit_field_read(overlay_key_value(key), &field);
		int64_t number;
		bool has_number = bit_field_apply(
		    key->value, key->value_size, &field, &number);

		bit_result_append(results, has_number, number);
		is_changed |=
		    bit_field_read(overlay_key_value(key), &field) != before;
	}
	return is_changed;
}

bool
overlay_edit(struct overlay *overlay, struct overlay_key *key,
    const struct command *command)
{
	const size_t old_size = key->value_size;
	struct reply_command result = {.affected = true};
	struct buffer results = {0};
	struct reply_builder reply;

	overlay_extend_value(
	    overlay, key, command_result_bytes(command, old_size));
	if (command->op == COMMAND_OVERWRITE) {
		size_t offset = command->delta == COMMAND_AT_END
		    ? old_size
		    : (size_t)command->delta;

		memcpy(key->value + offset, command->value.data,
		    command->value.size);
		result.has_integer = true;
		result.integer = key->value_size;
	} else {
		result.affected = change_bits(key, command->value, &results) ||
		    key->value_size > old_size;
		result.has_old = true;
		result.old = buffer_slice(&results);
	}
	reply_builder_start(&reply, &overlay->reply, 0, overlay->sequence, 1);
	reply_builder_begin_group(&reply, 1);
	reply_builder_add(&reply, &result);
	reply_builder_end_group(&reply);
	(void)reply_builder_finish(&reply);
	buffer_deinit(&results);
	return result.affected;
}
