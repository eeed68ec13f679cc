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

/* Records */

static enum status
fail(struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "some elements of the stream cannot be read");
}

/* Entries, and their separator keys, are before every record. */
static inline int
compare_to_key(const struct element *element, struct slice key, bool is_prefix)
{
	struct slice payload;
	struct slice own;

	if (!tree_is_record(element))
		return -1;
	own = tree_record_key(element, &payload);
	return is_prefix && slice_starts_with(own, key)
	    ? -1
	    : slice_compare(own, key);
}

enum status
stream_find_record(const struct tree *tree, struct slice key, bool is_prefix,
    struct record_position *out, struct error *err)
{
	struct slice row = tree->root;

	*out = (struct record_position){0};
	for (uint32_t level = tree->level; level > 0; level--) {
		struct tree_child child;
		struct tree_child next;

		if (!tree_child_take(&row, VALUE_STREAM, &child))
			return fail(err);
		while (row.size > 0) {
			if (!tree_child_take(&row, VALUE_STREAM, &next))
				return fail(err);
			if (compare_to_key(&next.bound, key, is_prefix) > 0)
				break;
			out->first += child.count;
			child.number = next.number;
			child.count = next.count;
		}
		if (tree_open_child(tree, &child, level - 1, &row, err) !=
		    STATUS_OK)
			return err->code;
	}
	for (out->rank = out->first;
	     row.size > 0 && out->rank + 1 < tree->count; out->rank++) {
		int order;

		if (!element_take(&row, VALUE_STREAM, &out->record))
			return fail(err);
		order = compare_to_key(&out->record, key, is_prefix);
		out->is_found = order == 0;
		if (order >= 0)
			break;
	}
	return out->rank < tree->count ? STATUS_OK : fail(err);
}
