#include "common/engine/shard/move_step.h"

#include "common/codec/append.h"
#include "common/base/limits.h"
#include "common/engine/shard/slot_table.h"

/* The first byte of an entry. The high bits are its type. */
#define ENTRY_IS_PART 1u
#define ENTRY_IS_TOMBSTONE 2u
#define ENTRY_TYPE_SHIFT 2u

static void
encode_arguments(const struct move_step *step, struct buffer *out)
{
	switch (step->kind) {
	case SLOTS_EXPORT:
		buffer_append_byte(out, (uint8_t)step->target);
		varint_append(out, step->bytes_per_s);
		slot_set_encode(&step->slots, out);
		break;
	case SLOTS_IMPORT:
		buffer_append_byte(out, (uint8_t)step->source);
		buffer_append_byte(out, (uint8_t)step->target);
		varint_append(out, step->epoch);
		slot_set_encode(&step->slots, out);
		break;
	case SLOTS_PIECE:
	case SLOTS_PURGE:
		move_cursor_encode(&step->before, out);
		move_cursor_encode(&step->after, out);
		buffer_append_slice(out, step->entries);
		break;
	case SLOTS_RELEASE:
		varint_append(out, step->start);
		break;
	case SLOTS_ACQUIRE:
		varint_append(out, step->released_ms);
		break;
	case SLOTS_CANCEL:
		buffer_append_byte(out, (uint8_t)step->cause);
		break;
	case SLOTS_CLONE:
		buffer_append_slice(out, step->entries);
		break;
	case SLOTS_ASSIGN:
	case SLOTS_DONE:
	case SLOTS_DROP:
		break;
	}
}

struct command
move_step_encode(const struct move_step *step, struct buffer *bytes)
{
	struct command command = {.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY),
	    .delta = step->kind};

	CHECK(step->kind != SLOTS_ASSIGN);
	buffer_clear(bytes, SIZE_MAX);
	if (command_imports(&command))
		u32_append(bytes, step->features);
	if (step->kind != SLOTS_EXPORT) {
		u64_append(bytes, step->id.instance_id);
		varint_append(bytes, step->id.sequence);
	}
	encode_arguments(step, bytes);
	command.value = buffer_slice(bytes);
	return command;
}

static bool
decode_shard(struct slice *input, unsigned *out)
{
	uint8_t number = 0;

	(void)u8_take(input, &number);
	*out = number;
	return number > 0;
}

static bool
decode_arguments(struct slice *input, struct move_step *out)
{
	uint8_t cause = 0;

	switch (out->kind) {
	case SLOTS_EXPORT:
		return decode_shard(input, &out->target) &&
		    varint_take(input, &out->bytes_per_s) &&
		    slot_set_decode(input, &out->slots);
	case SLOTS_IMPORT:
		return decode_shard(input, &out->source) &&
		    decode_shard(input, &out->target) &&
		    varint_take(input, &out->epoch) && out->epoch > 0 &&
		    slot_set_decode(input, &out->slots);
	case SLOTS_PIECE:
	case SLOTS_PURGE:
		return move_cursor_decode(input, &out->before) &&
		    move_cursor_decode(input, &out->after) &&
		    bytes_take(input, input->size, &out->entries);
	case SLOTS_RELEASE:
		return varint_take(input, &out->start);
	case SLOTS_ACQUIRE:
		return varint_take(input, &out->released_ms);
	case SLOTS_CANCEL:
		if (!u8_take(input, &cause) || cause >= MOVE_CAUSE_COUNT)
			return false;
		out->cause = (enum move_cause)cause;
		return cause != MOVE_CAUSE_NONE;
	case SLOTS_DONE:
	case SLOTS_DROP:
		return true;
	case SLOTS_CLONE:
		return bytes_take(input, DEPLOYMENT_ID_BYTES, &out->entries);
	case SLOTS_ASSIGN:
		break;
	}
	return false;
}

bool
move_step_decode(const struct command *command, struct move_step *out)
{
	struct slice input = command->value;

	*out =
	    (struct move_step){.kind = (enum command_slots_step)command->delta};
	if (command_imports(command) && !u32_take(&input, &out->features))
		return false;
	if (out->kind != SLOTS_EXPORT &&
	    (!u64_take(&input, &out->id.instance_id) ||
		!varint_take(&input, &out->id.sequence)))
		return false;
	return decode_arguments(&input, out) && input.size == 0;
}

void
move_entry_encode(const struct move_entry *entry, struct buffer *out)
{
	bool is_part = entry->key.size == 0;

	buffer_append_byte(out,
	    (uint8_t)((is_part ? ENTRY_IS_PART : 0) |
		(entry->is_tombstone
			? ENTRY_IS_TOMBSTONE
			: (unsigned)entry->type << ENTRY_TYPE_SHIFT)));
	if (is_part) {
		varint_append(out, entry->version);
		varint_append(out, entry->part);
	} else {
		varint_sized_append(out, entry->key);
	}
	if (entry->is_tombstone)
		return;
	if (!is_part)
		varint_append(out, entry->deadline_ms);
	varint_sized_append(out, entry->value);
}

static bool
decode_name(struct slice *input, bool is_part, struct move_entry *out)
{
	uint64_t part;

	if (!is_part)
		return varint_sized_take(input, &out->key) &&
		    out->key.size > 0 && out->key.size <= KEY_BYTES_MAX;
	if (!varint_take(input, &out->version) || out->version == 0 ||
	    !varint_take(input, &part) || part > UINT32_MAX)
		return false;
	out->part = (uint32_t)part;
	return true;
}

bool
move_entry_decode(struct slice *input, struct move_entry *out)
{
	uint8_t head;
	bool is_part;

	*out = (struct move_entry){0};
	if (!u8_take(input, &head) || head >> ENTRY_TYPE_SHIFT > VALUE_TYPE_MAX)
		return false;
	is_part = (head & ENTRY_IS_PART) != 0;
	out->is_tombstone = (head & ENTRY_IS_TOMBSTONE) != 0;
	out->type = (enum value_type)(head >> ENTRY_TYPE_SHIFT);
	if (!decode_name(input, is_part, out))
		return false;
	if (out->is_tombstone)
		return !value_type_has_header(out->type);
	return value_type_stored(out->type) == out->type &&
	    (is_part || varint_take(input, &out->deadline_ms)) &&
	    out->deadline_ms <= TIME_MS_MAX &&
	    varint_sized_take(input, &out->value) &&
	    out->value.size <= VALUE_BYTES_MAX;
}
