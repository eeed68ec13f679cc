#include "common/engine/quota/key_parts.h"

#include "common/base/arithmetic.h"
#include "common/engine/quota/key_size.h"
#include "common/engine/types/hash_fields.h"

/* A root with few children is interpolated to about this many parts. */
#define ROOT_STEPS 16

/* parts[0] is the key itself, with all bytes that no other part has. */
struct split {
	struct size_part *parts;
	size_t count;
};

static void
expire_key_by(struct split *split, uint64_t deadline_ms)
{
	struct size_part *key = &split->parts[0];

	if (key->deadline_ms == 0 || deadline_ms < key->deadline_ms)
		key->deadline_ms = deadline_ms;
}

static void
add_fields(struct split *split, uint64_t deadline_ms, uint64_t bytes)
{
	struct size_part *key = &split->parts[0];
	struct size_part *last = &split->parts[split->count - 1];

	if (deadline_ms == 0 || bytes > (uint64_t)key->size.bytes ||
	    (key->deadline_ms != 0 && key->deadline_ms <= deadline_ms))
		return;
	if (last->deadline_ms != deadline_ms) {
		if (split->count == KEY_PARTS_MAX)
			return;
		last = &split->parts[split->count++];
		*last = (struct size_part){.deadline_ms = deadline_ms};
	}
	last->size.bytes += (int64_t)bytes;
	key->size.bytes -= (int64_t)bytes;
}

static void
split_inline(struct split *split, struct packed fields)
{
	struct hash_field field;
	uint64_t last_ms = 0;
	bool all_expire = true;

	for (size_t before = fields.elements.size;
	     hash_field_next(&fields, &field); before = fields.elements.size) {
		add_fields(
		    split, field.deadline_ms, before - fields.elements.size);
		all_expire &= field.deadline_ms != 0;
		last_ms = u64_max(last_ms, field.deadline_ms);
	}
	if (all_expire && last_ms != 0)
		expire_key_by(split, last_ms);
}

/* The separator of a first child has no score. */
static uint64_t
decode_deadline(const struct large *large, const struct element *element)
{
	const struct large_deadlines *all = &large->deadlines;
	double score =
	    element->value.size == SCORE_BYTES ? score_load(element->value) : 0;

	if (score >= (double)all->last_ms)
		return all->last_ms;
	return score > (double)all->first_ms ? (uint64_t)score : all->first_ms;
}

static void
split_leaf(struct split *split, const struct large *large)
{
	struct slice rest = large->root;
	struct element field;

	while (element_take(&rest, VALUE_SORTED_SET, &field))
		add_fields(split, decode_deadline(large, &field),
		    large->bytes / large->count);
}

/* Assumes that the deadlines of a child are spread evenly over its range. */
static void
split_children(struct split *split, const struct large *large)
{
	uint64_t from_ms = large->deadlines.first_ms;
	struct slice rest = large->root;
	struct tree_child next;
	bool has_next = tree_child_take(&rest, VALUE_SORTED_SET, &next);

	while (has_next) {
		uint64_t bytes = (uint64_t)((double)large->bytes *
		    (double)next.count / (double)large->count);
		uint64_t steps = 1 +
		    ROOT_STEPS * u64_min(next.count, large->deadlines.count) /
			large->deadlines.count;
		uint64_t end_ms;

		has_next = tree_child_take(&rest, VALUE_SORTED_SET, &next);
		end_ms = has_next ? decode_deadline(large, &next.bound)
				  : large->deadlines.last_ms;
		for (uint64_t i = 0; i < steps; i++)
			add_fields(split,
			    from_ms +
				u64_excess(end_ms, from_ms) * (2 * i + 1) /
				    (2 * steps),
			    bytes / steps);
		from_ms = end_ms;
	}
}

static void
split_hash(struct split *split, struct slice value)
{
	struct packed fields;
	struct large large;

	if (!large_open(value, &large)) {
		if (packed_open(value, &fields))
			split_inline(split, fields);
		return;
	}
	if (large.count == 0 || large.deadlines.count == 0)
		return;
	if (large.deadlines.count == large.count)
		expire_key_by(split, large.deadlines.last_ms);
	if (large.level == 0)
		split_leaf(split, &large);
	else
		split_children(split, &large);
}

size_t
key_parts_split(struct slice name, const struct entry *entry,
    struct size_part out[KEY_PARTS_MAX])
{
	struct split split = {out, 1};

	out[0] = (struct size_part){.deadline_ms = entry->deadline_ms,
	    .size = {
		.bytes = (int64_t)key_size(name, entry->type, entry->value),
		.keys = 1,
		.expiring_keys = entry->deadline_ms != 0}};
	if (hash_has_deadlines(entry->type, entry->value))
		split_hash(&split, entry->value);
	for (size_t i = 0; entry->deadline_ms != 0 && i < split.count; i++)
		out[i].size.expiring_bytes = out[i].size.bytes;
	return split.count;
}

uint64_t
key_parts_expired_bytes(
    enum value_type type, struct slice value, uint64_t now_ms)
{
	struct size_part parts[KEY_PARTS_MAX];
	uint64_t bytes = 0;
	size_t count;

	if (!hash_has_deadlines(type, value))
		return 0;
	count = key_parts_split(slice_of_string(""),
	    &(struct entry){.type = type, .value = value}, parts);
	for (size_t i = 0; i < count; i++)
		if (parts[i].deadline_ms != 0 && parts[i].deadline_ms <= now_ms)
			bytes += (uint64_t)parts[i].size.bytes;
	return bytes;
}
