/*
 * elements - mutations: the encoded writes to a collection.
 *
 * The log holds commands, not their results. The value of an ELEMENTS command
 * is a mutation: an operation, a type and elements. This module encodes and
 * validates mutations, and applies those of hashes and sets to an inline value.
 * That is a pure function, so every replica gets the same result.
 *
 * Bytes: FORMAT.md, "Lists of elements". The numbers and the behaviour are part
 * of the format. A change needs a format feature
 * (common/engine/command/features.h).
 */
#ifndef COMMON_ENGINE_TYPES_ELEMENTS_H
#define COMMON_ENGINE_TYPES_ELEMENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/row_edit.h"
#include "common/engine/types/value_type.h"

/*
 * The versions of the collection format, called rules. A store uses the highest
 * that a mutation has requested. Version 1 has only inline hashes and sets.
 * Version 2 moves values over SMALL_BYTES_MAX into buckets (large.h). Version 3
 * adds the ordered types (ordered_change.h). A store has it before its first
 * write (common/engine/command/format_floor.h).
 */
#define ELEMENTS_RULES 1
#define LARGE_RULES 2
#define ELEMENTS_RULES_MAX 3
#define SMALL_BYTES_MAX 2048u

/*
 * Later format features are bits above the version, in the order of
 * common/engine/command/features.def.
 */
#define ELEMENTS_RULES_BITS 2
#define ELEMENTS_FIELD_EXPIRY (1u << ELEMENTS_RULES_BITS)
#define ELEMENTS_GROUPS (2u << ELEMENTS_RULES_BITS)

/*
 * The size of a mutation is limited, because one thread applies those of all
 * clients. A single element may be almost as large as a value; the margin is
 * for its neighbours in a bucket. Before version 3 that limit was lower.
 */
#define ELEMENTS_BYTES_MAX (256u << 10)
#define ELEMENT_BYTES_MAX ((16u << 20) - (64u << 10))
#define OLDER_ELEMENT_BYTES_MAX (1u << 20)

/*
 * The reply is a count, as a varint, unless noted. An absent key is treated as
 * an empty value.
 */
enum elements_op {
	/* Adds or updates elements, and counts the new ones. */
	ELEMENTS_PUT = 0,
	/* Adds one element unless it exists. */
	ELEMENTS_PUT_NEW = 1,
	/* Removes elements, and counts them. */
	ELEMENTS_REMOVE = 2,
	/* Removes one element, which must exist. */
	ELEMENTS_TAKE = 3,
	/*
	 * Adds a number to the value of a field, 0 if it is absent, as
	 * INCREMENT and ADD do. The reply is the sum as text.
	 */
	ELEMENTS_ADD = 4,
	ELEMENTS_ADD_FLOAT = 5,
	/* Removes random elements, and returns them as an inline value. */
	ELEMENTS_POP = 6,
	/*
	 * Returns the named elements that exist, or all if none is named, as an
	 * inline value. The reply is empty if there are none.
	 */
	ELEMENTS_READ = 7,
	/* Replaces a value of any type, and its deadline, as a PUT does. */
	ELEMENTS_REPLACE = 8,
	/*
	 * Collects a version of a large value: struct collection. The key is
	 * ignored. Needs version 2, and is not accepted from clients.
	 */
	ELEMENTS_COLLECT = 9,
	/* The rest are for hashes, and have a header: field_change.h. */
	ELEMENTS_SET_FIELDS = 10, /* HSETEX; no reply */
	ELEMENTS_EXPIRE_FIELDS = 11, /* HEXPIRE, HPERSIST: enum field_result */
	/* HGETEX, HGETDEL: for each field 0, or its size + 1 and its value. */
	ELEMENTS_GET_FIELDS = 12,
	/* Fails with ABSENT unless all fields exist, or none does. */
	ELEMENTS_REQUIRE_FIELDS = 13,
	/* Deletes expired fields. Clients can send neither of these two. */
	ELEMENTS_RECLAIM = 14,
	/* Sets the time by which the rest of its group expires fields. */
	ELEMENTS_FIELD_CLOCK = 15,
};

enum elements_result {
	ELEMENTS_APPLIED,
	ELEMENTS_WRONG_TYPE,
	ELEMENTS_REFUSED, /* with an enum elements_reason */
};

/* Why a mutation was refused. enum shard_refusal has the numbers 14 to 17. */
enum elements_reason {
	ELEMENTS_ABSENT = 1, /* TAKE */
	ELEMENTS_NOT_INTEGER = 2,
	ELEMENTS_NOT_FLOAT = 3,
	ELEMENTS_OVERFLOW = 4,
	ELEMENTS_TOO_LARGE = 5, /* exceeds the limit of a value or bucket */
	ELEMENTS_UNKNOWN_FORM = 6, /* the old value cannot be read */
	ELEMENTS_TOO_MANY = 7, /* POP: over ELEMENTS_BYTES_MAX at once */
	ELEMENTS_LARGE = 8, /* a large value can be moved, but not copied */
	ELEMENTS_NO_INDEX = 9, /* a list has fewer elements */
	ELEMENTS_NOT_A_NUMBER = 10, /* a sum of infinite scores */
	ELEMENTS_ID_TOO_SMALL = 11, /* a stream has later entries */
	ELEMENTS_NO_ID = 12, /* the stream has used the greatest id */
	ELEMENTS_ADDED_TOO_FEW = 13, /* the stream has more entries */
};

/* Begins a mutation of a hash or a set. */
void elements_begin(
    struct buffer *mutation, enum elements_op op, enum value_type type);

/* Appends an element. `value` is ignored if the operation takes none. */
void
elements_add(struct buffer *mutation, struct slice member, struct slice value);

/* Encodes a POP of `count` elements, with a random seed. */
void elements_pop(struct buffer *mutation, enum value_type type, uint32_t count,
    uint64_t random);

/* Returns the count and the seed of a POP. */
uint32_t elements_popped(struct slice mutation, uint64_t *random);

/*
 * Begins a mutation that replaces a value by the elements that follow, or with
 * `goes_on` appends them to it.
 */
void elements_begin_value(
    struct buffer *mutation, enum value_type type, bool goes_on);

/* Begins a mutation that appends records (tree_record.h) to a value. */
void elements_begin_records(struct buffer *mutation, enum value_type type);

/* Returns true if the mutation continues a value in that way. */
bool elements_continue(struct slice mutation);

/* Encodes a REPLACE from an inline value; false if that is malformed. */
bool elements_replace(struct buffer *mutation, struct slice value);

/* Returns true if the mutation is within the size limits. */
bool elements_fit(struct slice mutation);

/*
 * Splits an oversized mutation whose elements are independent into a series of
 * smaller ones with the same effect.
 */
struct elements_cut {
	struct slice head; /* the header of each part */
	struct packed rest;
};

/* Returns false if the mutation cannot be split. */
bool elements_cut(struct slice mutation, struct elements_cut *out);

/* Encodes the next part into an empty buffer; false at the end. */
bool elements_cut_next(
    struct elements_cut *cut, size_t bytes_max, struct buffer *mutation);

/* Returns true if a client may send this mutation. */
bool elements_check(struct slice mutation);

/* Returns true if only the server's own workers may send the mutation. */
bool elements_are_internal(struct slice mutation);

/*
 * The arguments of a COLLECT. If no key owns the version any more, COLLECT
 * deletes the listed buckets or all, and with `is_last` also the version's
 * bookkeeping entries. Otherwise it schedules a later check.
 */
struct collection {
	uint64_t version;
	uint64_t due_ms; /* of the entry that scheduled it: large_due_key() */
	bool has_all; /* delete all buckets as a range */
	bool is_last;
	struct slice buckets; /* u32 each */
};

/* Further buckets need a range deletion, or another COLLECT. */
#define COLLECTION_BUCKETS_MAX 1024u

void
elements_collect(struct buffer *mutation, const struct collection *collection);
bool elements_collection(struct slice mutation, struct collection *out);

/* Returns true if the mutation may make the store larger. */
bool elements_add_bytes(struct slice mutation);

/* Returns true if consumers use this valid mutation to drain a queue. */
bool elements_drain(struct slice mutation);

/* Returns the version and the features that a mutation needs: its `delta`. */
unsigned elements_rules(struct slice mutation);

/* The fields of a mutation's header. */
enum elements_op elements_mutation_op(struct slice mutation);
enum value_type elements_list_type(struct slice mutation);

/* Returns the flags of struct ordered_change or field_change; else 0. */
uint8_t elements_list_flags(struct slice mutation);

/* Returns the name of the equivalent Redis command, in lower case. */
const char *elements_word(struct slice mutation);

/*
 * Returns the elements of a mutation, for packed_next(). They are encoded as a
 * set if the operation takes no values.
 */
struct packed elements_named(struct slice mutation);

/* Returns an upper bound of the size of the new value and the reply. */
size_t elements_result_bytes_max(struct slice mutation, size_t old_bytes);

struct elements_edit {
	enum value_type type;
	struct slice value; /* inline, in the arena; empty: delete the key */
	struct row_edit change; /* of the old elements */
	uint32_t count; /* of the new ones */
	bool is_change; /* false: nothing needs to be written */
	struct slice reply; /* in the arena */
	uint8_t reason; /* of REFUSED: enum elements_reason */
};

/*
 * Applies a valid mutation. `old` is NULL if the key is absent. The first
 * function limits the new value to PACKED_BYTES_MAX, and the second does not.
 */
enum elements_result elements_apply(struct slice mutation, enum value_type type,
    const struct slice *old, struct arena *memory, struct elements_edit *out);
enum elements_result
elements_apply_any(struct slice mutation, enum value_type type,
    const struct slice *old, struct arena *memory, struct elements_edit *out);

/*
 * As elements_apply_any(), for a caller that applies out->change in place:
 * out->value may be missing. The change borrows from `old` and the mutation.
 */
enum elements_result elements_plan(struct slice mutation, enum value_type type,
    const struct slice *old, struct arena *memory, struct elements_edit *out);

#endif
