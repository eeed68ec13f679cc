#include "common/engine/types/stream.h"

#include <endian.h>
#include <string.h>

#include "common/codec/append.h"
#include "common/codec/integer.h"
#include "common/engine/types/ordered_change.h"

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
	size_t size = 0;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
		size += varint_store(value + size, numbers[i]);
	stream_entry_append(row, STREAM_ID_LAST, slice_of(value, size));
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
	uint8_t deleted[STREAM_ID_BYTES];

	stream_id_store(deleted, state->deleted);
	ordered_begin(mutation,
	    &(struct ordered_change){.type = VALUE_STREAM,
		.op = ORDERED_SET,
		.first = (int64_t)state->added});
	stream_entry_append(
	    mutation, state->last, slice_of(deleted, sizeof(deleted)));
}

/* Entries */

void
stream_entry_append(
    struct buffer *row, struct stream_id id, struct slice fields)
{
	uint8_t bytes[STREAM_ID_BYTES];

	stream_id_store(bytes, id);
	ordered_add(row, VALUE_STREAM, slice_of(bytes, sizeof(bytes)), fields);
}

bool
stream_entry_take(struct slice *row, struct stream_id *id, struct slice *fields)
{
	struct element element;

	if (!element_take(row, VALUE_STREAM, &element))
		return false;
	*id = stream_id_load(element.member.data);
	*fields = element.value;
	return true;
}

enum status
stream_rank(const struct tree *tree, struct stream_id id, uint64_t *rank,
    struct error *err)
{
	uint8_t bytes[STREAM_ID_BYTES];
	const struct tree_target target = {
	    .element.member = slice_of(bytes, sizeof(bytes)),
	    .order = TREE_BY_MEMBER};
	struct tree_position place;

	stream_id_store(bytes, id);
	if (tree_find(tree, &target, &place, err) != STATUS_OK)
		return err->code;
	*rank = place.rank;
	return STATUS_OK;
}

enum status
stream_find_entry(const struct tree *tree, struct stream_id id,
    struct element *out, struct error *err)
{
	struct element entry;
	uint64_t rank = 0;

	*out = (struct element){0};
	if (stream_rank(tree, id, &rank, err) != STATUS_OK)
		return err->code;
	if (rank >= stream_count(tree))
		return STATUS_OK;
	if (tree_at(tree, rank, &entry, err) != STATUS_OK)
		return err->code;
	if (stream_id_compare(stream_id_load(entry.member.data), id) == 0)
		*out = entry;
	return STATUS_OK;
}

uint32_t
stream_field_count(struct slice fields)
{
	struct slice text;
	uint32_t count = 0;

	for (; fields.size > 0; count++)
		if (!varint_sized_take(&fields, &text))
			return 0;
	return count % 2 == 0 ? count / 2 : 0;
}
