#include "common/engine/apply/strings/chunked_value.h"

#include <string.h>

#include "common/base/arena_mark.h"
#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/codec/extended.h"
#include "common/engine/command/bit_field.h"
#include "common/engine/command/key_space.h"
#include "common/base/limits.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/opaque.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/collections/large_value.h"
#include "common/engine/apply/write_set.h"

_Static_assert(CHUNKED_STRING_BYTES_MAX == VALUE_BYTES_MAX,
    "a string of any length can be chunked");
_Static_assert(SHORT_STRING_BYTES_MAX >= EXTENDED_TEXT_BYTES_MAX,
    "INCRBYFLOAT takes no chunked string for a number");

/*
 * A first deadline or a RENAME often comes only once for each SET, so it
 * detaches only a longer string. Part of the format.
 */
#define FIRST_REWRITE_BYTES_MAX (256u << 10)

/*
 * A plain SET leaves a detached string as garbage without noticing, and caches
 * overwrite their values often. So the collector's first check is early.
 */
#define DETACHED_CHECK_MS 4000u

/* A string while a command changes it. */
struct editor {
	struct step *step;
	/* Until the first change, an inline string is read from step.entry. */
	bool is_inline;
	bool is_changed;
	bool was_detached; /* it is read like an inline string */
	struct large large; /* `bytes` grows with each write */
	enum group_result result;
};

static enum status
get_chunk(void *context, struct slice key, struct slice *value, bool *found,
    struct error *err)
{
	const struct step *step = context;
	struct entry entry;

	CHECK(key_space_place(step->evaluation->spaces, ELEMENTS_DATABASE, key,
	    step->memory, &key));
	if (step_find(step->evaluation, key, &entry, found, err) != STATUS_OK)
		return err->code;
	*value = entry.value;
	return STATUS_OK;
}

/* A failure would stop every replica at this command, at every start. */
static enum status
borrow_detached(struct step *step, const struct chunked_string *string,
    struct slice *value, enum group_result *result, struct error *err)
{
	const struct large_key key = large_bucket_key(string->version, 0);
	bool found;

	if (get_chunk(step, large_key_slice(&key), value, &found, err) !=
	    STATUS_OK)
		return err->code;
	if (!found || value->size != string->size) {
		step->reply =
		    (struct reply_command){.reason = ELEMENTS_UNKNOWN_FORM};
		*result = GROUP_REFUSED;
	}
	return STATUS_OK;
}

enum status
chunked_value_gather(struct step *step, struct arena *memory,
    struct slice *value, enum group_result *result, struct error *err)
{
	struct chunked_string string = {.context = step, .get = get_chunk};
	uint8_t *bytes;

	if (chunked_string_open(*value, &string, err) != STATUS_OK)
		return err->code;
	if (string.is_detached && memory == step->memory)
		return borrow_detached(step, &string, value, result, err);
	bytes = arena_new(memory, string.size);
	*value = slice_of(bytes, string.size);
	return chunked_string_read(&string, 0, string.size, bytes, err);
}

static void
write_metadata(
    const struct step *step, const struct large *large, uint64_t deadline_ms)
{
	uint8_t metadata[LARGE_HEAD_BYTES_MAX];

	step_write_value(step, large->type,
	    write_set_dup(
		step->evaluation->writes, large_head(large, metadata)),
	    deadline_ms);
}

/* Detaching */

/* Returns the size up to which the command rewrites a value inline. */
static size_t
rewritten_bytes_max(const struct step *step)
{
	if (step->command.op == COMMAND_COPY || step->entry.deadline_ms == 0)
		return FIRST_REWRITE_BYTES_MAX;
	return value_type_is_inline_string(step->entry.type)
	    ? chunked_value_inline_bytes_max(step->evaluation)
	    : STRING_INLINE_BYTES_MAX;
}

bool
chunked_value_must_detach(const struct step *step)
{
	const struct command *command = &step->command;
	bool is_copy = command->op == COMMAND_COPY;

	if (step->entry.value.size <= rewritten_bytes_max(step))
		return false;
	/* FLUSHALL deletes all chunks, but not the keys of the system. */
	return (value_type_is_inline_string(step->entry.type) ||
		   opaque_is_inline(step->entry.type, step->entry.value)) &&
	    step->evaluation->is_apply_v2 && step->evaluation->chunks_strings &&
	    command->database != SYSTEM_DATABASE && (!is_copy || step->is_move);
}

void
chunked_value_detach(const struct step *step, uint64_t deadline_ms)
{
	const enum value_type type = step->entry.type;
	const struct large large = {
	    .type = value_type_is_opaque(type) ? type : VALUE_CHUNKED_STRING,
	    .is_detached = true,
	    .version = step->sequence,
	    .count = 1,
	    .bytes = step->entry.value.size};

	large_entry_put_owner(step, large.version);
	large_entry_put_due(step, large.version,
	    step->evaluation->now_ms + DETACHED_CHECK_MS, DETACHED_CHECK_MS);
	large_entry_put(step,
	    large_entry_place(step, large_bucket_key(large.version, 0)),
	    VALUE_STRING, step->entry.value);
	write_metadata(step, &large, deadline_ms);
}

/* Editing */

/* Copies a range of `value`, padded with zeroes. */
static void
copy_padded(struct slice value, size_t offset, size_t size, uint8_t *out)
{
	size_t stored = offset < value.size ? value.size - offset : 0;

	memset(out, 0, size);
	if (stored > 0)
		memcpy(out, value.data + offset, stored < size ? stored : size);
}

static enum status
read_range(const struct editor *editor, size_t offset, size_t size,
    uint8_t *out, struct error *err)
{
	const struct chunked_string string = {.version = editor->large.version,
	    .size = (size_t)editor->large.bytes,
	    .context = editor->step,
	    .get = get_chunk};

	if (!editor->is_inline)
		return chunked_string_read(&string, offset, size, out, err);
	copy_padded(editor->step->entry.value, offset, size, out);
	return STATUS_OK;
}

/* Writes bytes that are all in one chunk, unless it has them already. */
static enum status
write_chunk(
    struct editor *editor, size_t offset, struct slice bytes, struct error *err)
{
	const struct step *step = editor->step;
	const size_t start = offset % STRING_CHUNK_BYTES;
	const struct slice key = large_entry_place(step,
	    large_bucket_key(editor->large.version,
		(uint32_t)(offset / STRING_CHUNK_BYTES)));
	uint8_t chunk[STRING_CHUNK_BYTES];
	size_t size = start + bytes.size;
	struct entry old = {0};
	bool is_of_batch = false;
	bool present = false;

	if (offset - start < editor->large.bytes &&
	    step_find_hashed(step->evaluation, key, hash64(key), &old, &present,
		&is_of_batch, err) != STATUS_OK)
		return err->code;
	if (old.value.size > size && old.value.size <= sizeof(chunk))
		size = old.value.size;
	copy_padded(old.value, 0, size, chunk);
	if (memcmp(chunk + start, bytes.data, bytes.size) == 0)
		return STATUS_OK;
	memcpy(chunk + start, bytes.data, bytes.size);
	/* A second write by the same command reuses the memory of the first. */
	if (!is_of_batch || old.sequence != step->sequence)
		editor->result = step_expand(step, STRING_CHUNK_BYTES);
	editor->large.count += !present;
	large_entry_put(step, key, VALUE_STRING, slice_of(chunk, size));
	return STATUS_OK;
}

static enum status
write_chunks(
    struct editor *editor, size_t offset, struct slice bytes, struct error *err)
{
	while (bytes.size > 0 && editor->result == GROUP_APPLIED) {
		size_t room = STRING_CHUNK_BYTES - offset % STRING_CHUNK_BYTES;
		size_t size = bytes.size < room ? bytes.size : room;

		if (write_chunk(editor, offset, slice_of(bytes.data, size),
			err) != STATUS_OK)
			return err->code;
		bytes = slice_of(bytes.data + size, bytes.size - size);
		offset += size;
	}
	if (offset > editor->large.bytes)
		editor->large.bytes = offset;
	return STATUS_OK;
}

/*
 * Moves an inline string into chunks. They are all after the end of the new
 * string, so no lookup invalidates the borrowed value.
 */
static enum status
split_inline(struct editor *editor, struct error *err)
{
	const struct step *step = editor->step;

	if (editor->was_detached)
		large_value_leave(step);
	editor->is_inline = false;
	editor->large = (struct large){
	    .type = VALUE_CHUNKED_STRING, .version = step->sequence};
	(void)large_entry_put_new(step);
	return write_chunks(editor, 0, step->entry.value, err);
}

/* Writes `bytes` at `offset`. With none, only extends the string that far. */
static enum status
write_range(
    struct editor *editor, size_t offset, struct slice bytes, struct error *err)
{
	editor->is_changed = true;
	if (editor->is_inline && split_inline(editor, err) != STATUS_OK)
		return err->code;
	return write_chunks(editor, offset, bytes, err);
}

static enum status
overwrite(struct editor *editor, struct error *err)
{
	struct step *step = editor->step;
	const struct command *command = &step->command;
	bool appends = command->delta == COMMAND_AT_END;
	size_t offset =
	    appends ? (size_t)editor->large.bytes : (size_t)command->delta;

	if ((appends || command->value.size > 0) &&
	    write_range(editor, offset, command->value, err) != STATUS_OK)
		return err->code;
	step->reply.has_integer = true;
	step->reply.integer = (int64_t)editor->large.bytes;
	return STATUS_OK;
}

static enum status
apply_field(struct editor *editor, struct bit_field field,
    struct buffer *results, struct error *err)
{
	size_t size;
	size_t offset = bit_field_isolate(&field, &size);
	uint8_t before[BIT_FIELD_BYTES_MAX];
	uint8_t after[BIT_FIELD_BYTES_MAX];
	int64_t number;
	bool has_number;

	if (read_range(editor, offset, size, before, err) != STATUS_OK)
		return err->code;
	memcpy(after, before, size);
	has_number = bit_field_apply(after, size, &field, &number);
	bit_result_append(results, has_number, number);
	return memcmp(before, after, size) == 0
	    ? STATUS_OK
	    : write_range(editor, offset, slice_of(after, size), err);
}

/* `size` is the length of the string after the command. */
static enum status
change_bits(struct editor *editor, size_t size, struct error *err)
{
	struct step *step = editor->step;
	const struct arena_mark mark = arena_mark(step->memory);
	struct slice fields = step->command.value;
	enum status status = STATUS_OK;
	struct buffer results = {0};
	struct bit_field field;

	while (status == STATUS_OK && editor->result == GROUP_APPLIED &&
	    bit_field_take(&fields, &field)) {
		status = apply_field(editor, field, &results, err);
		arena_rewind(step->memory, &mark);
	}
	if (status == STATUS_OK && size > editor->large.bytes)
		status = write_range(editor, size, SLICE_EMPTY, err);
	step->reply.has_old = true;
	step->reply.old = arena_dup(step->memory, buffer_slice(&results));
	buffer_deinit(&results);
	return status;
}

enum status
chunked_value_edit(
    struct step *step, enum group_result *result, struct error *err)
{
	struct editor editor = {.step = step,
	    .is_inline = value_type_is_inline_string(step->entry.type),
	    .large.bytes = step->entry.value.size,
	    .result = GROUP_APPLIED};
	size_t size;

	CHECK(editor.is_inline || large_open(step->entry.value, &editor.large));
	size = command_result_bytes(&step->command, (size_t)editor.large.bytes);
	if (size > VALUE_BYTES_MAX) {
		*result = GROUP_OVERFLOW;
		return STATUS_OK;
	}
	editor.was_detached = editor.large.is_detached;
	editor.is_inline |= editor.was_detached;
	if (editor.was_detached &&
	    chunked_value_gather(step, step->memory, &step->entry.value, result,
		err) != STATUS_OK)
		return err->code;
	if (*result != GROUP_APPLIED)
		return STATUS_OK;
	if ((step->command.op == COMMAND_BITS
		    ? change_bits(&editor, size, err)
		    : overwrite(&editor, err)) != STATUS_OK)
		return err->code;
	*result = editor.result;
	step->reply.affected = editor.is_changed;
	/* WATCH, scripts and the change feed depend on the key's sequence. */
	if (editor.is_changed)
		write_metadata(step, &editor.large, step->entry.deadline_ms);
	return STATUS_OK;
}
