/*
 * Operations on the elements of values. The input is a possibly corrupt value,
 * and mutations that are applied to it in order. An intact value must stay
 * intact and within its limit, and no access may go out of bounds.
 */
#include "common/base/arena.h"
#include "common/base/mem.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/packed.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/packed_check.h"

#define BYTES_TAKEN 600

static void
read_deadlines(struct slice value, struct arena *memory)
{
	struct packed fields;

	if (!hash_has_deadlines(VALUE_HASH, value))
		return;
	(void)hash_is_expired(value, hash_first_deadline(value));
	if (packed_open(value, &fields))
		(void)hash_fields_convert(fields, VALUE_HASH, 1, memory);
}

static enum status
get_chunk(void *context, struct slice key, struct slice *value, bool *found,
    struct error *err)
{
	*value = *(const struct slice *)context;
	*found = true;
	return STATUS_OK;
}

/* Reads the end of a string, each of whose chunks is `chunk`. */
static void
read_chunked_string(struct slice metadata, struct slice chunk)
{
	struct chunked_string string = {.context = &chunk, .get = get_chunk};
	uint8_t bytes[2 * STRING_CHUNK_BYTES];
	struct error err;
	size_t offset;

	if (chunked_string_open(metadata, &string, &err) != STATUS_OK)
		return;
	offset = string.size > chunk.size ? string.size - chunk.size : 0;
	CHECK(chunked_string_read(
		  &string, offset, sizeof(bytes), bytes, &err) == STATUS_OK);
}

/* Both in memory of their own, so that sanitizers see their ends. */
static void
apply(struct slice list, struct arena *memory, enum value_type *type,
    struct slice *value)
{
	uint8_t *list_bytes = fuzz_copy(list);
	uint8_t *old_bytes = fuzz_copy(*value);
	struct slice old = slice_of(old_bytes, value->size);
	bool was_valid = old.size == 0 || packed_is_valid(old);
	struct elements_edit edit;

	read_deadlines(old, memory);
	read_chunked_string(old, slice_of(list_bytes, list.size));
	/* Ordered mutations, and those with deadlines, are only decoded. */
	if (elements_check(slice_of(list_bytes, list.size)) &&
	    !value_type_is_ordered(elements_list_type(list)) &&
	    elements_rules(list) == ELEMENTS_RULES &&
	    elements_apply(slice_of(list_bytes, list.size), *type,
		old.size > 0 ? &old : NULL, memory,
		&edit) == ELEMENTS_APPLIED) {
		CHECK(edit.value.size + edit.reply.size <=
		    elements_result_bytes_max(list, old.size));
		CHECK(!was_valid || !edit.is_change || edit.value.size == 0 ||
		    packed_is_valid(edit.value));
		if (edit.is_change) {
			*value = edit.value;
			*type = edit.type;
		}
	}
	mem_free(list_bytes);
	mem_free(old_bytes);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = slice_of(data, size);
	struct slice value = fuzz_take_bytes(&input, BYTES_TAKEN);
	enum value_type type =
	    value.size > 0 && (value.data[0] & 1) != 0 ? VALUE_HASH : VALUE_SET;
	struct arena memory = {0};

	while (input.size > 0)
		apply(fuzz_take_bytes(&input, BYTES_TAKEN), &memory, &type,
		    &value);
	arena_deinit(&memory);
	return 0;
}
