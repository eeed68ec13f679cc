/*
 * hash_fields - the fields of a hash that may have deadlines (HEXPIRE).
 *
 * An inline hash or a bucket in which some field has a deadline uses the
 * element encoding VALUE_TIMED_HASH: each value begins with its deadline. All
 * others keep the encoding VALUE_HASH. The entry has the type VALUE_HASH in
 * both cases. A large hash also has a counted tree of its deadlines, so HLEN
 * subtracts the expired fields without reading them.
 *
 * An expired field is hidden from readers, and stays in the store until a
 * RECLAIM (field_change.h) deletes it. A hash whose fields have all expired is
 * an absent key. At the time 0 no field has expired.
 *
 * Bytes: FORMAT.md, "Field deadlines".
 *
 * Ownership  Fields are borrowed from the value.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_TYPES_HASH_FIELDS_H
#define COMMON_ENGINE_TYPES_HASH_FIELDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/engine/types/packed.h"

struct large;
struct tree_nodes;

/* Later deadlines are stored as this one. A double holds it exactly. */
#define FIELD_DEADLINE_MS_MAX (((uint64_t)1 << 48) - 1)

/*
 * An import holds the deadlines of fields: it stores them about 1,100 years
 * later. HPEXPIREAT accepts less than twice this.
 */
#define FIELD_HOLD_MS (UINT64_C(1) << 45)

/*
 * A reader may set this bit in any `now_ms` below. The functions then use and
 * return the true values of held deadlines. Applying never sets it.
 */
#define FIELD_TIME_RESOLVES_HELD (UINT64_C(1) << 63)

static inline uint64_t
hash_field_time(uint64_t now_ms, bool resolves_held)
{
	return resolves_held ? now_ms | FIELD_TIME_RESOLVES_HELD : now_ms;
}

/* Returns by how much a stored deadline exceeds the one that counts. */
static inline uint64_t
hash_field_hold_ms(uint64_t stored_ms, uint64_t now_ms)
{
	return now_ms >= FIELD_TIME_RESOLVES_HELD && stored_ms > FIELD_HOLD_MS
	    ? FIELD_HOLD_MS
	    : 0;
}

static inline uint64_t
hash_field_deadline(uint64_t stored_ms, uint64_t now_ms)
{
	return stored_ms - hash_field_hold_ms(stored_ms, now_ms);
}

struct hash_field {
	struct slice name;
	struct slice value;
	uint64_t deadline_ms; /* since 1970; 0: none */
};

static inline bool
hash_field_is_expired(const struct hash_field *field, uint64_t now_ms)
{
	return field->deadline_ms != 0 &&
	    hash_field_deadline(field->deadline_ms, now_ms) <=
	    (now_ms & ~FIELD_TIME_RESOLVES_HELD);
}

/* Decodes an element. Returns false if its deadline is malformed. */
static inline bool
hash_field_decode(enum value_type encoding, const struct element *element,
    struct hash_field *out)
{
	*out = (struct hash_field){element->member, element->value, 0};
	return encoding != VALUE_TIMED_HASH ||
	    (varint_take(&out->value, &out->deadline_ms) &&
		out->deadline_ms <= FIELD_DEADLINE_MS_MAX);
}

/* Decodes the next field, expired or not. Returns false at the end. */
static inline bool
hash_field_next(struct packed *fields, struct hash_field *out)
{
	struct element element;

	return packed_next(fields, &element) &&
	    hash_field_decode(fields->type, &element, out);
}

/* Appends a field as an element. VALUE_HASH omits the deadline. */
void hash_field_append(struct buffer *out, enum value_type encoding,
    const struct hash_field *field);

/* Appends the fields that have not expired, and returns their number. */
uint32_t hash_fields_append(struct buffer *out, enum value_type encoding,
    struct packed fields, uint64_t now_ms);

/* Returns them as an inline value; an empty slice if there are none. */
struct slice hash_fields_convert(struct packed fields, enum value_type encoding,
    uint64_t now_ms, struct arena *memory);

/* Returns the earliest deadline after `now_ms`, or 0. */
uint64_t hash_fields_next_deadline(struct packed fields, uint64_t now_ms);

/*
 * As packed_next() and packed_find(), for elements of any type. They skip
 * expired fields, and return values without their deadlines.
 */
bool
packed_next_live(struct packed *packed, uint64_t now_ms, struct element *out);
bool packed_find_live(const struct packed *packed, struct slice member,
    uint64_t now_ms, struct element *out);

/* Returns true if a key's value is a hash in which a field has a deadline. */
static inline bool
hash_has_deadlines(enum value_type type, struct slice value)
{
	return type == VALUE_HASH && value.size > 0 &&
	    (value.data[0] & VALUE_HEAD_TYPE) == VALUE_TIMED_HASH;
}

/*
 * These four take such a value, which may be inline or metadata. If metadata
 * has both held and true deadlines, only some fields count as expired.
 */
bool hash_is_expired(struct slice value, uint64_t now_ms);
bool hash_has_expired_field(struct slice value, uint64_t now_ms);
uint64_t hash_first_deadline(struct slice value);
/* Returns UINT64_MAX if a field has no deadline. */
uint64_t hash_last_deadline(struct slice value);

/* Counts the expired fields of a large hash, in its tree of deadlines. */
enum status
hash_count_expired(const struct large *large, const struct tree_nodes *nodes,
    uint64_t now_ms, uint64_t *out, struct error *err) MUST_CHECK;

/* In the sequence of an IF_SEQUENCE: the other bits are a hash_tag(). */
#define SEQUENCE_IS_TAG ((uint64_t)1 << 62)

/*
 * Turns the sequence of a hash with deadlines into its tag, which changes
 * whenever a field expires (common/engine/command/FORMAT.md, "Tags"). Only a
 * large hash uses `nodes`.
 */
enum status hash_tag(struct slice value, const struct tree_nodes *nodes,
    uint64_t now_ms, uint64_t *sequence, struct error *err) MUST_CHECK;

#endif
