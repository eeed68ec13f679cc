#include "common/engine/types/hash_fields.h"

#include "common/codec/checksum.h"
#include "common/engine/types/large.h"

/* Above the sequences in use, and small enough for a double to hold a tag. */
#define EXPIRED_TAG_MIN ((uint64_t)1 << 52)

void
hash_field_append(struct buffer *out, enum value_type encoding,
    const struct hash_field *field)
{
	bool is_timed = encoding == VALUE_TIMED_HASH;
	size_t value_size = field->value.size +
	    (is_timed ? varint_size(field->deadline_ms) : 0);
	size_t size = varint_size(field->name.size) + varint_size(value_size) +
	    field->name.size + value_size;
	uint8_t *to = buffer_reserve(out, size);

	to += varint_store(to, field->name.size);
	to += varint_store(to, value_size);
	if (field->name.size > 0)
		to = mempcpy(to, field->name.data, field->name.size);
	if (is_timed)
		to += varint_store(to, field->deadline_ms);
	if (field->value.size > 0)
		memcpy(to, field->value.data, field->value.size);
	buffer_commit(out, size);
}

uint32_t
hash_fields_append(struct buffer *out, enum value_type encoding,
    struct packed fields, uint64_t now_ms)
{
	struct hash_field field;
	uint32_t count = 0;

	while (hash_field_next(&fields, &field)) {
		if (hash_field_is_expired(&field, now_ms))
			continue;
		field.deadline_ms =
		    hash_field_deadline(field.deadline_ms, now_ms);
		hash_field_append(out, encoding, &field);
		count++;
	}
	return count;
}

struct slice
hash_fields_convert(struct packed fields, enum value_type encoding,
    uint64_t now_ms, struct arena *memory)
{
	struct buffer row = {0};
	uint32_t count = hash_fields_append(&row, encoding, fields, now_ms);
	struct slice value =
	    packed_make(encoding, count, buffer_slice(&row), memory);

	buffer_deinit(&row);
	return value;
}

uint64_t
hash_fields_next_deadline(struct packed fields, uint64_t now_ms)
{
	struct hash_field field;
	uint64_t next_ms = 0;

	while (hash_field_next(&fields, &field)) {
		uint64_t ms = hash_field_deadline(field.deadline_ms, now_ms);

		if (ms != 0 && !hash_field_is_expired(&field, now_ms) &&
		    (next_ms == 0 || ms < next_ms))
			next_ms = ms;
	}
	return next_ms;
}

/* Removes the deadline from the element. Returns false if it has passed. */
static bool
strip_deadline(struct element *element, uint64_t now_ms)
{
	struct hash_field field;

	if (!hash_field_decode(VALUE_TIMED_HASH, element, &field))
		return false;
	element->value = field.value;
	return !hash_field_is_expired(&field, now_ms);
}

bool
packed_next_live(struct packed *packed, uint64_t now_ms, struct element *out)
{
	while (packed_next(packed, out))
		if (packed->type != VALUE_TIMED_HASH ||
		    strip_deadline(out, now_ms))
			return true;
	return false;
}

bool
packed_find_live(const struct packed *packed, struct slice member,
    uint64_t now_ms, struct element *out)
{
	return packed_find(packed, member, out) &&
	    (packed->type != VALUE_TIMED_HASH || strip_deadline(out, now_ms));
}

/* The first and the last stored deadline are then not the true extremes. */
static bool
is_partly_held(const struct large *large, uint64_t now_ms)
{
	return hash_field_hold_ms(large->deadlines.first_ms, now_ms) !=
	    hash_field_hold_ms(large->deadlines.last_ms, now_ms);
}

/* Returns the time with which a large hash's stored deadlines compare. */
static uint64_t
stored_time(const struct large *large, uint64_t now_ms)
{
	return (now_ms & ~FIELD_TIME_RESOLVES_HELD) +
	    hash_field_hold_ms(large->deadlines.first_ms, now_ms);
}

/* A value that cannot be read is present, so that its readers report it. */
bool
hash_is_expired(struct slice value, uint64_t now_ms)
{
	struct hash_field field;
	struct packed fields;
	struct large large;

	if (large_open(value, &large))
		return large_fields_are_expired(
		    &large, stored_time(&large, now_ms));
	if (!packed_open(value, &fields))
		return false;
	while (fields.count > 0)
		if (!hash_field_next(&fields, &field) ||
		    !hash_field_is_expired(&field, now_ms))
			return false;
	return true;
}

bool
hash_has_expired_field(struct slice value, uint64_t now_ms)
{
	struct hash_field field;
	struct packed fields;
	struct large large;

	if (large_open(value, &large))
		return is_partly_held(&large, now_ms) ||
		    large.deadlines.first_ms <= stored_time(&large, now_ms);
	if (!packed_open(value, &fields))
		return false;
	while (hash_field_next(&fields, &field))
		if (hash_field_is_expired(&field, now_ms))
			return true;
	return false;
}

uint64_t
hash_last_deadline(struct slice value)
{
	struct hash_field field;
	struct packed fields;
	struct large large;
	uint64_t last_ms = 0;

	if (large_open(value, &large))
		return large.deadlines.count == large.count
		    ? large.deadlines.last_ms
		    : UINT64_MAX;
	if (!packed_open(value, &fields))
		return UINT64_MAX;
	while (fields.count > 0) {
		if (!hash_field_next(&fields, &field) || field.deadline_ms == 0)
			return UINT64_MAX;
		if (field.deadline_ms > last_ms)
			last_ms = field.deadline_ms;
	}
	return last_ms;
}

uint64_t
hash_first_deadline(struct slice value)
{
	struct packed fields;
	struct large large;

	if (large_open(value, &large))
		return large.deadlines.first_ms;
	return packed_open(value, &fields)
	    ? hash_fields_next_deadline(fields, 0)
	    : 0;
}

/* Counts the stored deadlines up to a time. */
static enum status
count_until(const struct large *large, const struct tree_nodes *nodes,
    uint64_t now_ms, uint64_t *out, struct error *err)
{
	const struct tree tree = large_deadline_tree(large, nodes);
	uint8_t score[SCORE_BYTES];
	const struct tree_target target = {
	    .element.value = slice_of(score, sizeof(score)),
	    .order = TREE_BY_SCORE,
	    .is_behind = true};
	struct tree_position place;

	*out = now_ms < large->deadlines.first_ms ? 0 : tree.count;
	if (*out == 0 || now_ms >= large->deadlines.last_ms)
		return STATUS_OK;
	score_store(score, (double)now_ms);
	if (tree_find(&tree, &target, &place, err) != STATUS_OK)
		return err->code;
	if (place.rank < tree.count)
		*out = place.rank;
	return STATUS_OK;
}

enum status
hash_count_expired(const struct large *large, const struct tree_nodes *nodes,
    uint64_t now_ms, uint64_t *out, struct error *err)
{
	uint64_t time_ms = stored_time(large, now_ms);
	struct large copy = *large;
	struct arena memory = {0};
	uint64_t first_held = 0;
	uint64_t end = 0;
	enum status status;

	if (!is_partly_held(large, now_ms))
		return count_until(large, nodes, time_ms, out, err);
	/* The root is borrowed only until the next lookup. */
	copy.root = arena_dup(&memory, large->root);
	status = count_until(&copy, nodes, time_ms, out, err);
	if (status == STATUS_OK)
		status =
		    count_until(&copy, nodes, FIELD_HOLD_MS, &first_held, err);
	if (status == STATUS_OK)
		status = count_until(
		    &copy, nodes, FIELD_HOLD_MS + time_ms, &end, err);
	if (status == STATUS_OK)
		*out += end - first_held;
	arena_deinit(&memory);
	return status;
}

enum status
hash_tag(struct slice value, const struct tree_nodes *nodes, uint64_t now_ms,
    uint64_t *sequence, struct error *err)
{
	uint8_t bytes[2 * sizeof(uint64_t)];
	struct hash_field field;
	struct packed fields;
	struct large large;
	uint64_t expired = 0;

	if (large_open(value, &large)) {
		if (hash_count_expired(&large, nodes, now_ms, &expired, err) !=
		    STATUS_OK)
			return err->code;
	} else if (packed_open(value, &fields)) {
		while (hash_field_next(&fields, &field))
			expired += hash_field_is_expired(&field, now_ms);
	}
	if (expired == 0)
		return STATUS_OK;
	u64_store(bytes, *sequence);
	u64_store(bytes + sizeof(uint64_t), expired);
	*sequence = EXPIRED_TAG_MIN +
	    hash64(slice_of(bytes, sizeof(bytes))) % EXPIRED_TAG_MIN;
	return STATUS_OK;
}
