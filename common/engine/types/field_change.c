#include "common/engine/types/field_change.h"

#include "common/codec/append.h"
#include "common/engine/types/hash_fields.h"

#define CHOICES (FIELD_HAS_TIME | FIELD_PERSIST)
#define CONDITIONS \
	(FIELD_IF_NONE | FIELD_IF_SOME | FIELD_IF_GREATER | FIELD_IF_LESS)

void
field_change_begin(struct buffer *mutation, const struct field_change *change)
{
	elements_begin(mutation, change->op, VALUE_HASH);
	buffer_append_byte(mutation, change->flags);
	u64_append(mutation, change->time_ms);
	if (change->op == ELEMENTS_RECLAIM)
		u64_append(mutation, change->due_ms);
}

static bool
is_at_most_one(unsigned flags)
{
	return (flags & (flags - 1)) == 0;
}

static bool
are_flags_valid(enum elements_op op, unsigned flags)
{
	switch (op) {
	case ELEMENTS_SET_FIELDS:
	case ELEMENTS_GET_FIELDS:
		return (flags & ~(unsigned)CHOICES) == 0 &&
		    is_at_most_one(flags);
	case ELEMENTS_EXPIRE_FIELDS:
		return flags == FIELD_PERSIST ||
		    ((flags & ~(unsigned)(FIELD_HAS_TIME | CONDITIONS)) == 0 &&
			__builtin_popcount(flags & FIELD_HAS_TIME) == 1 &&
			is_at_most_one(flags & CONDITIONS));
	case ELEMENTS_REQUIRE_FIELDS:
		return flags == FIELD_IF_NONE || flags == FIELD_IF_SOME;
	default:
		return flags == FIELD_ABSOLUTE;
	}
}

bool
field_change_open(struct slice mutation, struct field_change *out)
{
	uint8_t head;

	*out = (struct field_change){.op = elements_mutation_op(mutation)};
	if (out->op < ELEMENTS_SET_FIELDS ||
	    elements_list_type(mutation) != VALUE_HASH ||
	    !u8_take(&mutation, &head) || !u8_take(&mutation, &out->flags) ||
	    !u64_take(&mutation, &out->time_ms) ||
	    (out->op == ELEMENTS_RECLAIM && !u64_take(&mutation, &out->due_ms)))
		return false;
	return are_flags_valid(out->op, out->flags) &&
	    out->time_ms <=
	    ((out->flags & FIELD_HAS_TIME) != 0 ? FIELD_DEADLINE_MS_MAX : 0) &&
	    (out->op < ELEMENTS_RECLAIM || mutation.size == 0);
}

bool
field_change_is_valid(struct slice mutation)
{
	struct packed fields = elements_named(mutation);
	struct field_change change;
	struct hash_field field;

	if (elements_list_type(mutation) != VALUE_TIMED_HASH &&
	    !field_change_open(mutation, &change))
		return false;
	while (fields.elements.size > 0)
		if (!hash_field_next(&fields, &field))
			return false;
	return true;
}

/* A deadline takes space, unless it is the time 0, which deletes. */
bool
field_change_adds(struct slice mutation)
{
	struct field_change change;

	return field_change_open(mutation, &change) &&
	    (change.op == ELEMENTS_SET_FIELDS ||
		(change.op < ELEMENTS_RECLAIM && change.time_ms > 0));
}

uint64_t
field_change_deadline(const struct field_change *change, uint64_t now_ms)
{
	uint64_t deadline_ms = change->time_ms +
	    ((change->flags & FIELD_RELATIVE) != 0 ? now_ms : 0);

	return deadline_ms < FIELD_DEADLINE_MS_MAX ? deadline_ms
						   : FIELD_DEADLINE_MS_MAX;
}
