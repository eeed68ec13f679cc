/*
 * packed - the inline encoding: a whole collection in the value of one entry.
 *
 * Like a listpack of Redis, it is a count followed by the elements, and is
 * searched linearly. Buckets and tree leaves use it too. Members of a hash or a
 * set are unique, and in insertion order. Bytes: FORMAT.md, "Packed values".
 *
 * Failure    A value that cannot be opened is corrupt, or of a later release;
 *            the caller reports that. Iteration ends at a corrupt element.
 * Ownership  Elements are borrowed from the value. Nothing is allocated.
 */
#ifndef COMMON_ENGINE_TYPES_PACKED_H
#define COMMON_ENGINE_TYPES_PACKED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/codec/integer.h"
#include "common/engine/types/value_type.h"

/* The limit of an inline value in collection format 1. */
#define PACKED_BYTES_MAX (64u << 10)

/* The greatest size of the header before the elements. */
#define PACKED_HEAD_BYTES_MAX 6u

/*
 * A field and its value; a member of a set, or an element of a list, whose
 * value is empty; a member and its score (sorted_set.h); an entry's id and its
 * fields (stream.h).
 */
struct element {
	struct slice member;
	struct slice value;
};

/* As slice_equal(). Members mostly differ at their ends, which saves a call. */
static inline bool
member_equal(struct slice a, struct slice b)
{
	return a.size == b.size &&
	    (a.size == 0 ||
		(a.data[a.size - 1] == b.data[a.size - 1] &&
		    memcmp(a.data, b.data, a.size) == 0));
}

/* The value of an element of a sorted set. */
static inline double
score_load(struct slice value)
{
	uint64_t bits = u64_load(value.data);
	double score;

	memcpy(&score, &bits, sizeof(score));
	return score;
}

static inline void
score_store(uint8_t bytes[SCORE_BYTES], double score)
{
	uint64_t bits;

	memcpy(&bits, &score, sizeof(bits));
	u64_store(bytes, bits);
}

/* An opened value, which is also an iterator over its remaining elements. */
struct packed {
	enum value_type type;
	uint32_t count;
	struct slice elements;
};

/* Returns false if the value is not an inline one that this release knows. */
static inline bool
packed_open(struct slice value, struct packed *out)
{
	uint64_t count;
	size_t header_size = 2;

	if (value.size < header_size ||
	    !value_type_is_collection((enum value_type)value.data[0]))
		return false;
	count = value.data[1];
	if (count >= 0x80) {
		struct slice rest = slice_of(value.data + 1, value.size - 1);
		uint64_t long_count;

		if (!varint_take(&rest, &long_count))
			return false;
		count = long_count;
		header_size = value.size - rest.size;
	}
	if (count == 0 || count > value.size - header_size)
		return false;
	out->type = (enum value_type)value.data[0];
	out->count = (uint32_t)count;
	out->elements.data = value.data + header_size;
	out->elements.size = value.size - header_size;
	return true;
}

/* False if there is no such member. */
bool packed_find(
    const struct packed *packed, struct slice member, struct element *out);

static inline bool
element_has_value(enum value_type type)
{
	return type_layout(type)->has_value_size ||
	    type_layout(type)->value_bytes > 0;
}

/* Both return the encoded size of the element. */
size_t element_size(enum value_type type, const struct element *element);
size_t element_store(
    uint8_t *bytes, enum value_type type, const struct element *element);

/* Appends the encoded element. */
void element_append(
    struct buffer *out, enum value_type type, const struct element *element);

/* The slow path of element_take(). */
bool element_take_any(
    struct slice *elements, enum value_type type, struct element *out);

/*
 * Calls the slow path on copies, so that the caller's variables can stay in
 * registers on the fast path.
 */
static inline bool
element_take_copy(
    struct slice *elements, enum value_type type, struct element *out)
{
	struct slice rest = *elements;
	struct element element;

	if (!element_take_any(&rest, type, &element))
		return false;
	*elements = rest;
	*out = element;
	return true;
}

/*
 * Decodes and consumes the first element; false if it is malformed. The fast
 * path handles sizes of one byte.
 */
static inline bool
element_take(struct slice *elements, enum value_type type, struct element *out)
{
	const struct type_layout *layout = type_layout(type);
	const uint8_t *bytes = elements->data;
	size_t head = (size_t)layout->has_member_size + layout->has_value_size;
	size_t member_size = layout->member_bytes;
	size_t value_size = layout->value_bytes;
	size_t size;

	/* `head` is 0 for a type without elements; the slow path refuses it. */
	if (head - 1 >= elements->size || (bytes[0] | bytes[head - 1]) >= 0x80)
		return element_take_copy(elements, type, out);
	if (layout->has_member_size)
		member_size = bytes[0];
	if (layout->has_value_size)
		value_size = bytes[head - 1];
	size = head + member_size + value_size;
	if (size > elements->size)
		return false;
	out->member = slice_of(bytes + head, member_size);
	out->value = slice_of(bytes + head + member_size, value_size);
	elements->data += size;
	elements->size -= size;
	return true;
}

/* Returns false at the end. */
static inline bool
packed_next(struct packed *packed, struct element *out)
{
	if (packed->count == 0 ||
	    !element_take(&packed->elements, packed->type, out))
		return false;
	packed->count--;
	return true;
}

/*
 * Writes the header into the PACKED_HEAD_BYTES_MAX bytes that the caller has
 * reserved before `elements`. Returns an empty slice if `count` is 0.
 */
struct slice packed_finish(
    uint8_t *elements, size_t size, enum value_type type, uint32_t count);

/* As packed_finish(), on a copy of the encoded elements. */
struct slice packed_make(enum value_type type, uint32_t count,
    struct slice elements, struct arena *memory);

#endif
