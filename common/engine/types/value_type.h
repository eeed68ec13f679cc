/*
 * value_type - the types of values, and the storage layout of each.
 *
 * A value is a string, a collection, or opaque. Each layer has one table of
 * operations for each collection type (README.md, "One module for each type"),
 * and generic code calls through it. The layout is plain data in this header,
 * so that the compiler can specialize the loops that decode elements.
 *
 * An opaque value is bytes with a type number. Storage never parses it, and
 * needs no row for its type. opaque_types.def lists the types that clients see.
 *
 * Clients see types. An encoding is another way to store values of a type, and
 * has its own layout. Both are stored in the same fields of entries, values and
 * mutations, so they share the numbers 0 to 15: FORMAT.md, "Type numbers".
 */
#ifndef COMMON_ENGINE_TYPES_VALUE_TYPE_H
#define COMMON_ENGINE_TYPES_VALUE_TYPE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

/*
 * TYPE(constant, number, module, name): the name is the one that TYPE returns.
 * Each layer builds its array of tables from these rows, so a new type does not
 * link until every layer has a module for it.
 */
#define COLLECTION_TYPES(TYPE)                        \
	TYPE(VALUE_HASH, 1, hash, "hash")             \
	TYPE(VALUE_SET, 2, set, "set")                \
	TYPE(VALUE_LIST, 4, list, "list")             \
	TYPE(VALUE_SORTED_SET, 3, sorted_set, "zset") \
	TYPE(VALUE_STREAM, 5, stream, "stream")

/*
 * The encodings of elements: one for each collection type, and one for hashes
 * with field deadlines (hash_fields.h), which no entry has as its type.
 */
#define ELEMENT_ENCODINGS(TYPE) \
	COLLECTION_TYPES(TYPE)  \
	TYPE(VALUE_TIMED_HASH, 6, timed_hash, "hash")

enum value_type {
	VALUE_STRING = 0,
	/* An encoding of strings, whose entry is metadata: chunked_string.h. */
	VALUE_CHUNKED_STRING = 7,
	/* The numbers from here to VALUE_TYPE_MAX are opaque types. */
	VALUE_OPAQUE_MIN = 8,
#define TYPE(type, number, ...) type = (number),
	ELEMENT_ENCODINGS(TYPE)
#undef TYPE
};

/* A set of numbers, with a bit for each. */
#define VALUE_BIT(type, ...) | 1u << (type)
#define VALUE_ELEMENT_ENCODINGS (0u ELEMENT_ENCODINGS(VALUE_BIT))

/* The highest number that this release stores. */
#define VALUE_TYPE_MAX 13u
_Static_assert(
    VALUE_TYPE_MAX < 16 && VALUE_ELEMENT_ENCODINGS >> VALUE_TYPE_MAX <= 1,
    "VALUE_TYPE_MAX must cover all rows, and fit the header of a mutation");

/* The bits of a value's header that hold its encoding. */
#define VALUE_HEAD_TYPE 0x1fu

#define SCORE_BYTES 8u
#define STREAM_ID_BYTES 16u

/* The separator key that an inner node of a tree stores for each child. */
enum tree_key {
	TREE_KEY_NONE, /* elements are found by rank only */
	TREE_KEY_MEMBER, /* a member of fixed size */
	TREE_KEY_ELEMENT,
};

struct type_layout {
	/* An element is a member and a value. At least one size is stored. */
	uint8_t member_bytes; /* if the size is fixed */
	uint8_t value_bytes; /* likewise */
	bool has_member_size; /* the size of the member is stored */
	bool has_value_size; /* the size of the value is stored */
	/* The element encoding of its buckets (large.h); STRING: none. */
	enum value_type bucket_type;
	bool has_tree; /* tree.h */
	enum tree_key tree_key;
	/* The metadata entry holds the first and last elements: tree_ends.h. */
	bool has_ends;
	/* The last element is metadata, and is hidden from clients. */
	bool has_trailer;
	/* Hidden elements may precede the trailer: tree_record.h. */
	bool has_records;
	/* Elements are appended, so repeating a write is not idempotent. */
	bool is_sequence;
};

/*
 * Accepts any number. The layout is zeroed unless the type is a collection, and
 * element_take() then refuses all bytes.
 */
static inline const struct type_layout *
type_layout(enum value_type type)
{
	static const struct type_layout layouts[VALUE_TYPE_MAX + 2] = {
	    [VALUE_HASH] = {.has_member_size = true,
		.has_value_size = true,
		.bucket_type = VALUE_HASH},
	    [VALUE_SET] = {.has_member_size = true, .bucket_type = VALUE_SET},
	    [VALUE_SORTED_SET] = {.has_member_size = true,
		.value_bytes = SCORE_BYTES,
		.bucket_type = VALUE_HASH,
		.has_tree = true,
		.tree_key = TREE_KEY_ELEMENT},
	    [VALUE_LIST] = {.has_member_size = true,
		.has_tree = true,
		.has_ends = true,
		.is_sequence = true},
	    [VALUE_STREAM] = {.member_bytes = STREAM_ID_BYTES,
		.has_value_size = true,
		.has_tree = true,
		.tree_key = TREE_KEY_MEMBER,
		.has_trailer = true,
		.has_records = true,
		.is_sequence = true},
	    [VALUE_TIMED_HASH] = {.has_member_size = true,
		.has_value_size = true,
		.bucket_type = VALUE_HASH},
	};

	return &layouts[type <= VALUE_TYPE_MAX ? type : VALUE_TYPE_MAX + 1];
}

/* Returns true for a known encoding of elements, and so for a collection. */
static inline bool
value_type_is_collection(enum value_type type)
{
	return type <= VALUE_TYPE_MAX &&
	    (VALUE_ELEMENT_ENCODINGS >> type & 1) != 0;
}

/* Returns the type that clients see of an entry of this type. */
static inline enum value_type
value_type_visible(enum value_type type)
{
	return type == VALUE_CHUNKED_STRING ? VALUE_STRING : type;
}

/* Returns true for a string, inline or chunked. */
static inline bool
value_type_is_string(enum value_type type)
{
	return type == VALUE_STRING || type == VALUE_CHUNKED_STRING;
}

/* Returns true if string commands can use the entry's value as it is. */
static inline bool
value_type_is_inline_string(enum value_type type)
{
	return type == VALUE_STRING;
}

/*
 * Returns true if the first byte of the value has its type and form. Only such
 * a value can be metadata, with parts under other keys (large.h).
 */
static inline bool
value_type_has_header(enum value_type type)
{
	return type != VALUE_STRING;
}

static inline bool
value_type_is_opaque(enum value_type type)
{
	return type >= VALUE_OPAQUE_MIN && type <= VALUE_TYPE_MAX;
}

/* Returns true for a value without elements, which is sent in one piece. */
static inline bool
value_type_is_bytes(enum value_type type)
{
	return value_type_is_string(type) || value_type_is_opaque(type);
}

/* Returns the type of the entries whose elements have this encoding. */
static inline enum value_type
value_type_stored(enum value_type encoding)
{
	return encoding == VALUE_TIMED_HASH ? VALUE_HASH : encoding;
}

static inline bool
value_type_is_ordered(enum value_type type)
{
	return type_layout(type)->has_tree;
}

/* Returns false for encodings, and for the types of a later release. */
bool value_type_is_visible(enum value_type type);

/* Accepts any number. An encoding has the name of its type. */
const char *value_type_name(enum value_type type);

/* Finds a type by its name, in any case. Returns false if there is none. */
bool value_type_find(struct slice name, enum value_type *out);

#endif
