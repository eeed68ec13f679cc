#include "common/types/stream.h"

#include <endian.h>
#include <string.h>

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/types/ordered_change.h"

static uint64_t
load(const uint8_t *bytes)
{
	uint64_t value;

	memcpy(&value, bytes, sizeof(value));
	return be64toh(value);
}

static void
store(uint8_t *bytes, uint64_t value)
{
	value = htobe64(value);
	memcpy(bytes, &value, sizeof(value));
}

struct stream_id
stream_id_load(const uint8_t *bytes)
{
	return (struct stream_id){load(bytes), load(bytes + sizeof(uint64_t))};
}

void
stream_id_store(uint8_t *bytes, struct stream_id id)
{
	store(bytes, id.ms);
	store(bytes + sizeof(id.ms), id.number);
}

int
stream_id_compare(struct stream_id a, struct stream_id b)
{
	if (a.ms != b.ms)
		return a.ms < b.ms ? -1 : 1;
	return (a.number > b.number) - (a.number < b.number);
}

bool
stream_id_next(struct stream_id *id)
{
	if (stream_id_compare(*id, STREAM_ID_LAST) == 0)
		return false;
	if (++id->number == 0)
		id->ms++;
	return true;
}

bool
stream_id_previous(struct stream_id *id)
{
	if (stream_id_is_zero(*id))
		return false;
	if (id->number-- == 0)
		id->ms--;
	return true;
}

/* The trailer */

void
stream_state_append(struct buffer *row, const struct stream_state *state)
{
	const uint64_t numbers[] = {state->last.ms, state->last.number,
	    state->deleted.ms, state->deleted.number, state->added};
	uint8_t value[sizeof(numbers) / sizeof(*numbers) * VARINT_BYTES_MAX];
	uint8_t id[STREAM_ID_BYTES];
	struct element mark = {slice_of(id, sizeof(id)), slice_of(value, 0)};

	stream_id_store(id, STREAM_ID_LAST);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		mark.value.size +=
		    varint_store(value + mark.value.size, numbers[i]);
	buffer_commit(row,
	    element_store(
		buffer_reserve(row, element_size(VALUE_STREAM, &mark)),
		VALUE_STREAM, &mark));
}

size_t
stream_state_size(const struct stream_state *state)
{
	return 1 + STREAM_ID_BYTES + varint_size(state->last.ms) +
	    varint_size(state->last.number) + varint_size(state->deleted.ms) +
	    varint_size(state->deleted.number) + varint_size(state->added);
}

bool
stream_state_take(const struct element *mark, struct stream_state *out)
{
	struct slice value = mark->value;

	return stream_id_compare(
		   stream_id_load(mark->member.data), STREAM_ID_LAST) == 0 &&
	    varint_take(&value, &out->last.ms) &&
	    varint_take(&value, &out->last.number) &&
	    varint_take(&value, &out->deleted.ms) &&
	    varint_take(&value, &out->deleted.number) &&
	    varint_take(&value, &out->added) && value.size == 0;
}

enum status
stream_state_find(
    const struct tree *tree, struct stream_state *out, struct error *err)
{
	struct element mark;

	*out = (struct stream_state){0};
	if (tree->count == 0)
		return STATUS_OK;
	if (tree_at(tree, tree->count - 1, &mark, err) != STATUS_OK)
		return err->code;
	return stream_state_take(&mark, out)
	    ? STATUS_OK
	    : error_set(
		  err, STATUS_CORRUPT, "the stream's metadata cannot be read");
}

void
stream_state_restore(const struct stream_state *state, struct buffer *mutation)
{
	uint8_t last[STREAM_ID_BYTES];
	uint8_t deleted[STREAM_ID_BYTES];

	stream_id_store(last, state->last);
	stream_id_store(deleted, state->deleted);
	ordered_begin(mutation,
	    &(struct ordered_change){.type = VALUE_STREAM,
		.op = ORDERED_SET,
		.first = (int64_t)state->added});
	ordered_add(mutation, VALUE_STREAM, slice_of(last, sizeof(last)),
	    slice_of(deleted, sizeof(deleted)));
}

/* Entries */

enum status
stream_rank(const struct tree *tree, struct stream_id id, uint64_t *rank,
    struct error *err)
{
	uint8_t bytes[STREAM_ID_BYTES];
	const struct tree_target target = {
	    .element.member = slice_of(bytes, sizeof(bytes)),
	    .order = TREE_BY_MEMBER};
	struct tree_place place;

	stream_id_store(bytes, id);
	if (tree_find(tree, &target, &place, err) != STATUS_OK)
		return err->code;
	*rank = place.rank;
	return STATUS_OK;
}

bool
stream_text_take(struct slice *fields, struct slice *out)
{
	uint64_t size;

	return varint_take(fields, &size) && size <= fields->size &&
	    bytes_take(fields, (size_t)size, out);
}

uint32_t
stream_field_count(struct slice fields)
{
	struct slice text;
	uint32_t count = 0;

	for (; fields.size > 0; count++)
		if (!stream_text_take(&fields, &text))
			return 0;
	return count % 2 == 0 ? count / 2 : 0;
}
