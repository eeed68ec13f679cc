/* Applies mutations to streams. */
#include "common/engine/types/record_search.h"
#include "common/engine/types/stream.h"

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/apply/evaluate.h"
#include "common/engine/apply/streams/group_value.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/collections/ordered_value.h"
#include "common/engine/apply/type_apply.h"

/*
 * The default limits of a stream node in Redis. Approximate trimming removes
 * multiples of such a node.
 */
#define NODE_ENTRIES_MAX 100
#define NODE_BYTES_MAX 4096

struct stream {
	struct ordered *value;
	struct stream_state state;
	size_t mark_bytes; /* of the stored trailer; 0: there is none */
};

static bool
has(const struct stream *stream, enum stream_flag flag)
{
	return (stream->value->change.flags & flag) != 0;
}

static uint64_t
count_of(const struct stream *stream)
{
	return stream_count(&stream->value->tree);
}

/* Inserts entries before the records, in the leaf to which their ids lead. */
static enum status
insert_entries(struct stream *stream, struct slice entries, struct error *err)
{
	struct ordered *value = stream->value;
	struct tree_splice splice = {
	    .from = count_of(stream), .inserted = entries};
	struct tree_target target = {
	    .order = TREE_BY_MEMBER, .is_behind = true};
	struct record_position position;
	struct tree_position place;

	CHECK(element_take(&entries, value->change.type, &target.element));
	/* A search for the greatest id would pass the records. */
	if (memcmp(target.element.member.data, tree_record_member,
		STREAM_ID_BYTES) == 0) {
		if (stream_find_record(&value->tree, SLICE_EMPTY, false,
			&position, err) != STATUS_OK)
			return err->code;
		place.first = position.first;
	} else if (tree_find(&value->tree, &target, &place, err) != STATUS_OK) {
		return err->code;
	}
	splice.goes_right = place.first == splice.from;
	return ordered_splice(value, &splice, err);
}

/* Appends the entries in `row`, which it uses up, and replaces the trailer. */
static enum status
write_end(struct stream *stream, struct buffer *row, struct error *err)
{
	struct ordered *value = stream->value;
	struct tree_splice splice = {.removed = value->tree.count > 0,
	    .goes_right = true,
	    .last_bytes = stream->mark_bytes};
	size_t entry_bytes;

	if (value->tree.has_records && buffer_size(row) > 0) {
		if (insert_entries(stream, buffer_slice(row), err) != STATUS_OK)
			return err->code;
		buffer_clear(row, SIZE_MAX);
	}
	entry_bytes = buffer_size(row);
	stream_state_append(row, &stream->state);
	splice.from = value->tree.count - splice.removed;
	splice.inserted = buffer_slice(row);
	stream->mark_bytes = splice.inserted.size - entry_bytes;
	return ordered_splice(value, &splice, err);
}

static enum status
write_trailer(struct stream *stream, struct error *err)
{
	struct buffer row = {0};
	enum status status = write_end(stream, &row, err);

	buffer_deinit(&row);
	return status;
}

/* Adding */

/* Computes the id of a new entry; false if no valid id is left. */
static bool
take_id(const struct stream *stream, struct stream_id *id)
{
	struct stream_id next = stream->state.last;

	if (has(stream, STREAM_ANY_ID) && id->ms == 0)
		id->ms = stream->value->step->evaluation->now_ms;
	if ((has(stream, STREAM_ANY_ID) && id->ms <= next.ms) ||
	    (has(stream, STREAM_ANY_NUMBER) && id->ms == next.ms)) {
		/* The next one may be of the next millisecond. */
		if (!stream_id_next(&next) ||
		    (has(stream, STREAM_ANY_NUMBER) && next.ms != id->ms))
			return false;
		*id = next;
	}
	return stream_id_compare(*id, stream->state.last) > 0;
}

/* Consumes the next entry, and appends it with its id to the row. */
static bool
add_entry(struct stream *stream, struct slice *entries, struct buffer *row)
{
	struct stream_id id;
	struct slice fields;

	CHECK(stream_entry_take(entries, &id, &fields));
	if (!take_id(stream, &id))
		return false;
	stream->state.last = id;
	stream->state.added++;
	stream_entry_append(row, id, fields);
	return true;
}

static enum status trim(struct stream *stream, struct slice from,
    uint64_t *removed, struct error *err);

static enum status
add(struct stream *stream, struct error *err)
{
	struct ordered *value = stream->value;
	struct slice rest = value->change.elements;
	uint8_t id[STREAM_ID_BYTES];
	struct buffer row = {0};
	bool is_refused = false;
	enum status status;
	uint64_t removed;

	if (has(stream, STREAM_IF_PRESENT) && !value->step->present)
		return STATUS_OK;
	if (stream_id_compare(stream->state.last, STREAM_ID_LAST) == 0)
		return ordered_refuse(value, ELEMENTS_NO_ID);
	while (!is_refused &&
	    rest.size > (has(stream, STREAM_BY_ID) ? 1 + STREAM_ID_BYTES : 0))
		is_refused = !add_entry(stream, &rest, &row);
	status = is_refused ? ordered_refuse(value, ELEMENTS_ID_TOO_SMALL)
			    : write_end(stream, &row, err);
	buffer_deinit(&row);
	if (is_refused || status != STATUS_OK)
		return status;
	stream_id_store(id, stream->state.last);
	ordered_reply_bytes(value, slice_of(id, sizeof(id)));
	return trim(stream, rest, &removed, err);
}

/* Removing */

/*
 * Returns how many excess entries an approximate trim removes: as many as fill
 * whole nodes of Redis.
 */
static uint64_t
round_down(const struct stream *stream, uint64_t surplus)
{
	const struct ordered *value = stream->value;
	uint64_t limit = (uint64_t)value->change.second;
	uint64_t bytes = value->bytes / value->tree.count;
	/* The counts of a corrupt value may be inconsistent. */
	uint64_t entries = bytes > STREAM_ID_BYTES
	    ? NODE_BYTES_MAX / (bytes - STREAM_ID_BYTES)
	    : 0;

	if (limit > 0 && surplus > limit)
		surplus = limit;
	if (surplus == count_of(stream))
		return surplus;
	if (entries > NODE_ENTRIES_MAX)
		entries = NODE_ENTRIES_MAX;
	return entries == 0 ? surplus : surplus - surplus % entries;
}

/* Trims by the flags. `from` holds the MINID, if there is one. */
static enum status
trim(struct stream *stream, struct slice from, uint64_t *removed,
    struct error *err)
{
	struct ordered *value = stream->value;
	uint64_t count = count_of(stream);
	uint64_t most = (uint64_t)value->change.first;
	struct stream_id id;
	struct slice fields;

	*removed = 0;
	if (count == 0)
		return STATUS_OK;
	if (has(stream, STREAM_BY_COUNT) && count > most)
		*removed = count - most;
	if (has(stream, STREAM_BY_ID)) {
		/* XADD mistakes a MINID that has a value for an entry. */
		if (!stream_entry_take(&from, &id, &fields))
			return ordered_refuse(value, ELEMENTS_ID_TOO_SMALL);
		if (stream_rank(&value->tree, id, removed, err) != STATUS_OK)
			return err->code;
	}
	if (has(stream, STREAM_ROUGHLY))
		*removed = round_down(stream, *removed);
	return ordered_remove_first(value, *removed, err);
}

static enum status
cut(struct stream *stream, struct error *err)
{
	uint64_t removed;

	if (trim(stream, stream->value->change.elements, &removed, err) !=
	    STATUS_OK)
		return err->code;
	ordered_reply_number(stream->value, (int64_t)removed);
	return STATUS_OK;
}

/* Removes the entry with an id, if there is one. */
static enum status
remove_entry(struct stream *stream, struct stream_id id, int64_t *removed,
    struct error *err)
{
	struct ordered *value = stream->value;
	struct element entry;
	uint64_t rank;

	if (stream_rank(&value->tree, id, &rank, err) != STATUS_OK)
		return err->code;
	if (rank >= count_of(stream))
		return STATUS_OK;
	if (tree_at(&value->tree, rank, &entry, err) != STATUS_OK)
		return err->code;
	if (stream_id_compare(stream_id_load(entry.member.data), id) != 0)
		return STATUS_OK;
	++*removed;
	if (stream_id_compare(id, stream->state.deleted) > 0)
		stream->state.deleted = id;
	return ordered_remove(value, rank, 1, err);
}

static enum status
remove_entries(struct stream *stream, struct slice rest, struct error *err)
{
	const struct arena_mark mark = arena_mark(stream->value->step->memory);
	struct stream_id before = stream->state.deleted;
	struct stream_id id;
	struct slice fields;
	int64_t removed = 0;

	while (stream->value->result == GROUP_APPLIED &&
	    stream_entry_take(&rest, &id, &fields)) {
		if (remove_entry(stream, id, &removed, err) != STATUS_OK)
			return err->code;
		ordered_reclaim(stream->value, &mark);
	}
	ordered_reply_number(stream->value, removed);
	return stream_id_compare(stream->state.deleted, before) == 0
	    ? STATUS_OK
	    : write_trailer(stream, err);
}

/* XSETID */
static enum status
set(struct stream *stream, struct error *err)
{
	struct ordered *value = stream->value;
	struct slice rest = value->change.elements;
	int64_t added = value->change.first;
	uint64_t count = count_of(stream);
	struct slice deleted;
	struct element last;
	struct stream_id id;

	if (!value->step->present)
		return ordered_refuse(value, ELEMENTS_ABSENT);
	CHECK(stream_entry_take(&rest, &id, &deleted));
	if (count > 0) {
		if (tree_at(&value->tree, count - 1, &last, err) != STATUS_OK)
			return err->code;
		if (stream_id_compare(id, stream_id_load(last.member.data)) < 0)
			return ordered_refuse(value, ELEMENTS_ID_TOO_SMALL);
		if (added >= 0 && (uint64_t)added < count)
			return ordered_refuse(value, ELEMENTS_ADDED_TOO_FEW);
	}
	stream->state.last = id;
	if (added >= 0)
		stream->state.added = (uint64_t)added;
	if (deleted.size > 0)
		stream->state.deleted = stream_id_load(deleted.data);
	return write_trailer(stream, err);
}

static enum status
replace(struct stream *stream, struct error *err)
{
	struct ordered *value = stream->value;
	const struct tree_splice splice = {.inserted = value->change.elements};

	value->is_changed = true;
	if (ordered_splice(value, &splice, err) != STATUS_OK)
		return err->code;
	ordered_reply_number(value, (int64_t)count_of(stream));
	return STATUS_OK;
}

/* Deletes the entries that the preceding ORDERED_ACK has chosen. */
static enum status
remove_acked(struct stream *stream, struct error *err)
{
	const struct taken *taken = stream->value->step->taken;

	return remove_entries(stream,
	    taken->type == stream->value->change.type ? taken->elements
						      : SLICE_EMPTY,
	    err);
}

static enum status
run_operation(struct ordered *value, struct error *err)
{
	struct stream stream = {.value = value};

	if (value->change.op >= ORDERED_GROUP &&
	    value->change.op != ORDERED_DELETE_ACKED)
		return group_value_change(value, err);
	if (stream_state_find(&value->tree, &stream.state, err) != STATUS_OK)
		return err->code;
	if (value->tree.count > 0)
		stream.mark_bytes = stream_state_size(&stream.state);
	switch (value->change.op) {
	case ORDERED_PUT:
		return add(&stream, err);
	case ORDERED_REMOVE:
		return remove_entries(&stream, value->change.elements, err);
	case ORDERED_DELETE_ACKED:
		return remove_acked(&stream, err);
	case ORDERED_CUT:
		return cut(&stream, err);
	case ORDERED_SET:
		return set(&stream, err);
	case ORDERED_REPLACE:
		return replace(&stream, err);
	default:
		return STATUS_OK;
	}
}

const struct type_apply stream_apply = {
    .apply = ordered_value_change,
    .skip = group_value_is_skipped,
    .change = run_operation,
    .splice = tree_splice,
};
