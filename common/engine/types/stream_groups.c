#include "common/engine/types/stream_groups.h"

#include "common/base/check.h"
#include "common/codec/integer.h"
#include "common/engine/types/record_search.h"

/* A key or a payload: at most two names, an id, and a few varints. */
struct encoded {
	size_t size;
	uint8_t bytes[2 * GROUP_NAME_BYTES_MAX + 4 * STREAM_ID_BYTES];
};

static void
add_number(struct encoded *out, uint64_t number)
{
	out->size += varint_store(out->bytes + out->size, number);
}

static void
add_name(struct encoded *out, struct slice name, bool is_sized)
{
	CHECK(name.size <= GROUP_NAME_BYTES_MAX);
	if (is_sized)
		add_number(out, name.size);
	if (name.size > 0)
		memcpy(out->bytes + out->size, name.data, name.size);
	out->size += name.size;
}

static void
add_id(struct encoded *out, struct stream_id id)
{
	stream_id_store(out->bytes + out->size, id);
	out->size += STREAM_ID_BYTES;
}

/* Encodes the part of the key that all records of a list share. */
static struct slice
encode_prefix(const struct group_record *record, struct encoded *out)
{
	out->size = 0;
	add_number(out, record->kind);
	if (record->kind != RECORD_GROUP)
		add_name(out, record->group, true);
	if (record->kind == RECORD_OWNED)
		add_name(out, record->consumer, true);
	return slice_of(out->bytes, out->size);
}

static struct slice
encode_key(const struct group_record *record, struct encoded *out)
{
	(void)encode_prefix(record, out);
	if (record->kind == RECORD_GROUP)
		add_name(out, record->group, false);
	else if (record->kind == RECORD_CONSUMER)
		add_name(out, record->consumer, false);
	else
		add_id(out, record->id);
	return slice_of(out->bytes, out->size);
}

void
group_record_append(struct buffer *row, const struct group_record *record)
{
	struct encoded out;
	struct slice key = encode_key(record, &out);

	if (record->kind == RECORD_GROUP) {
		add_id(&out, record->id);
		add_number(&out, zigzag_encode(record->entries_read));
	} else if (record->kind == RECORD_CONSUMER) {
		add_number(&out, record->seen_ms);
		add_number(&out, record->active_ms);
	} else if (record->kind == RECORD_PENDING) {
		add_number(&out, record->delivered_ms);
		add_number(&out, record->delivery_count);
		add_name(&out, record->consumer, false);
	}
	tree_record_append(
	    row, key, slice_of(out.bytes + key.size, out.size - key.size));
}

static bool
decode_id(struct slice *input, struct stream_id *out)
{
	struct slice bytes;

	if (!bytes_take(input, STREAM_ID_BYTES, &bytes))
		return false;
	*out = stream_id_load(bytes.data);
	return true;
}

static bool
decode_key(struct slice key, struct group_record *out)
{
	uint8_t kind;

	if (!u8_take(&key, &kind) || kind < RECORD_GROUP ||
	    kind > RECORD_OWNED ||
	    (kind != RECORD_GROUP && !varint_sized_take(&key, &out->group)) ||
	    (kind == RECORD_OWNED && !varint_sized_take(&key, &out->consumer)))
		return false;
	out->kind = (enum group_record_kind)kind;
	if (kind == RECORD_GROUP)
		out->group = key;
	else if (kind == RECORD_CONSUMER)
		out->consumer = key;
	else
		return decode_id(&key, &out->id) && key.size == 0;
	return true;
}

static bool
decode_count(struct slice *input, uint64_t *out)
{
	return varint_take(input, out) && *out <= INT64_MAX;
}

static bool
decode_payload(struct slice payload, struct group_record *out)
{
	uint64_t number;

	switch (out->kind) {
	case RECORD_GROUP:
		if (!decode_id(&payload, &out->id) ||
		    !varint_take(&payload, &number))
			return false;
		out->entries_read = zigzag_decode(number);
		return payload.size == 0 &&
		    out->entries_read >= ENTRIES_READ_UNKNOWN;
	case RECORD_CONSUMER:
		return decode_count(&payload, &out->seen_ms) &&
		    decode_count(&payload, &out->active_ms) &&
		    payload.size == 0;
	case RECORD_PENDING:
		if (!decode_count(&payload, &out->delivered_ms) ||
		    !decode_count(&payload, &out->delivery_count))
			return false;
		out->consumer = payload;
		return true;
	case RECORD_OWNED:
		break;
	}
	return payload.size == 0;
}

bool
group_record_open(const struct element *element, struct group_record *out)
{
	struct slice payload;

	*out = (struct group_record){0};
	return tree_is_record(element) &&
	    memcmp(element->member.data, tree_record_member, STREAM_ID_BYTES) ==
	    0 &&
	    decode_key(tree_record_key(element, &payload), out) &&
	    decode_payload(payload, out) &&
	    out->group.size <= GROUP_NAME_BYTES_MAX &&
	    out->consumer.size <= GROUP_NAME_BYTES_MAX;
}

bool
group_record_next(struct slice *row, struct group_record *out)
{
	struct element element = {
	    .member = slice_of(tree_record_member, STREAM_ID_BYTES)};
	struct stream_id id;

	while (stream_entry_take(row, &id, &element.value))
		if (stream_id_compare(id, STREAM_ID_LAST) == 0 &&
		    group_record_open(&element, out))
			return true;
	return false;
}

struct slice
group_record_key(struct slice encoded)
{
	struct element element = {0};
	struct stream_id id;

	CHECK(stream_entry_take(&encoded, &id, &element.value));
	return tree_record_key(&element, &encoded);
}

/* Lookups */

static enum status
fail(struct error *err)
{
	return error_set(
	    err, STATUS_CORRUPT, "a consumer group of the stream is corrupt");
}

enum status
stream_groups_find(const struct tree *tree, struct group_record *record,
    bool *found, struct error *err)
{
	struct record_position position;
	struct encoded key;
	struct slice payload;

	*found = false;
	if (tree->record_count == 0)
		return STATUS_OK;
	if (stream_find_record(tree, encode_key(record, &key), false, &position,
		err) != STATUS_OK)
		return err->code;
	*found = position.is_found;
	if (!*found)
		return STATUS_OK;
	(void)tree_record_key(&position.record, &payload);
	return decode_payload(payload, record) &&
		record->consumer.size <= GROUP_NAME_BYTES_MAX
	    ? STATUS_OK
	    : fail(err);
}

static bool
has_prefix(const struct element *element, struct slice prefix)
{
	struct slice payload;

	return tree_is_record(element) &&
	    slice_starts_with(tree_record_key(element, &payload), prefix);
}

/* Finds the ranks from a key up to the end of the keys with a prefix. */
static enum status
find_ranks(const struct tree *tree, struct slice key, struct slice prefix,
    struct tree_range *out, struct error *err)
{
	struct record_position from;
	struct record_position end;

	*out = (struct tree_range){0};
	if (tree->record_count == 0)
		return STATUS_OK;
	if (stream_find_record(tree, key, false, &from, err) != STATUS_OK ||
	    (from.rest.size == 0 &&
		tree_at(tree, from.rank, &from.record, err) != STATUS_OK))
		return err->code;
	/* An empty range, as in most deliveries, needs no second search. */
	end = from;
	if (has_prefix(&from.record, prefix) &&
	    stream_find_record(tree, prefix, true, &end, err) != STATUS_OK)
		return err->code;
	*out = (struct tree_range){.from = from.rank, .end = end.rank};
	return from.rank <= end.rank && end.rank < tree->count ? STATUS_OK
							       : fail(err);
}

enum status
stream_groups_list(const struct tree *tree, const struct group_record *record,
    struct tree_range *out, struct error *err)
{
	struct encoded bytes;
	struct slice prefix = encode_prefix(record, &bytes);

	return find_ranks(tree, prefix, prefix, out, err);
}

enum status
stream_groups_from(const struct tree *tree, const struct group_record *record,
    struct tree_range *out, struct error *err)
{
	struct encoded bytes;
	struct slice prefix = encode_prefix(record, &bytes);

	return find_ranks(tree, encode_key(record, &bytes), prefix, out, err);
}

enum status
stream_groups_owned(const struct tree *tree, struct slice group,
    struct tree_range *out, struct error *err)
{
	const struct group_record any = {.kind = RECORD_OWNED, .group = group};
	struct encoded bytes;
	struct slice prefix = encode_prefix(&any, &bytes);

	/* Drops the size of the empty consumer name. */
	prefix.size--;
	return find_ranks(tree, prefix, prefix, out, err);
}

enum status
stream_groups_at(const struct tree *tree, uint64_t rank,
    struct group_record *out, struct error *err)
{
	struct element element;

	if (tree_at(tree, rank, &element, err) != STATUS_OK)
		return err->code;
	return group_record_open(&element, out) ? STATUS_OK : fail(err);
}

enum status
stream_groups_undelivered(const struct tree *tree,
    const struct group_record *group, struct tree_range *out, struct error *err)
{
	struct stream_id next = group->id;
	uint64_t count = stream_count(tree);

	*out = (struct tree_range){.from = count, .end = count};
	if (stream_id_next(&next) &&
	    stream_rank(tree, next, &out->from, err) != STATUS_OK)
		return err->code;
	return out->from <= count ? STATUS_OK : fail(err);
}

/*
 * Counters. Redis cannot count the entries in a range, so it keeps
 * `entries-read`, which deletions make unknown. Clients see that number, and
 * these functions give it the values of Redis 8.
 */

enum status
stream_summary_find(
    const struct tree *tree, struct stream_summary *out, struct error *err)
{
	struct element first;

	*out = (struct stream_summary){.length = stream_count(tree)};
	if (stream_state_find(tree, &out->state, err) != STATUS_OK)
		return err->code;
	if (out->length == 0)
		return STATUS_OK;
	if (tree_at(tree, 0, &first, err) != STATUS_OK)
		return err->code;
	out->first = stream_id_load(first.member.data);
	return STATUS_OK;
}

static bool
is_less(struct stream_id a, struct stream_id b)
{
	return stream_id_compare(a, b) < 0;
}

/* Returns true if the counter is known, and XDEL has left no gap after it. */
static bool
is_counter_exact(
    const struct stream_summary *stream, const struct group_record *group)
{
	return group->entries_read != ENTRIES_READ_UNKNOWN &&
	    (stream_id_is_zero(stream->state.deleted) ||
		is_less(stream->state.deleted, group->id));
}

int64_t
stream_entries_up_to(const struct stream_summary *stream, struct stream_id id)
{
	const struct stream_state *state = &stream->state;
	uint64_t count = state->added;

	if (count == 0)
		return 0;
	if (is_less(state->last, id) ||
	    (stream->length > 0 && !stream_id_is_zero(id) &&
		is_less(id, state->deleted)))
		return ENTRIES_READ_UNKNOWN;
	if (stream->length > 0 && is_less(id, state->last)) {
		if (!is_less(state->deleted, stream->first) ||
		    is_less(stream->first, id))
			return ENTRIES_READ_UNKNOWN;
		count = count - stream->length + !is_less(id, stream->first);
	}
	return count <= INT64_MAX ? (int64_t)count : ENTRIES_READ_UNKNOWN;
}

void
stream_group_advance(const struct stream_summary *stream,
    struct group_record *group, struct stream_id id)
{
	if (is_counter_exact(stream, group) &&
	    !is_less(group->id, stream->first))
		group->entries_read += group->entries_read < INT64_MAX;
	else if (stream->state.added > 0)
		group->entries_read = stream_entries_up_to(stream, id);
	group->id = id;
}

bool
stream_group_lag(const struct stream_summary *stream,
    const struct group_record *group, int64_t *lag)
{
	int64_t read = group->entries_read;

	*lag = 0;
	if (stream->state.added == 0 || stream->length == 0)
		return true;
	if (is_less(group->id, stream->first) &&
	    is_less(stream->state.deleted, stream->first)) {
		*lag = (int64_t)stream->length;
		return true;
	}
	if (!is_counter_exact(stream, group))
		read = stream_entries_up_to(stream, group->id);
	*lag = (int64_t)(stream->state.added - (uint64_t)read);
	return read != ENTRIES_READ_UNKNOWN;
}
