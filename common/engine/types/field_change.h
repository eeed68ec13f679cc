/*
 * field_change - the mutations of hashes that concern field deadlines.
 *
 * They are the operations from ELEMENTS_SET_FIELDS on (elements.h). Each has
 * flags and a time before its elements. FORMAT.md, "Field deadlines", defines
 * their meaning, which can never change.
 *
 * Ownership  A decoded mutation borrows its bytes.
 */
#ifndef COMMON_ENGINE_TYPES_FIELD_CHANGE_H
#define COMMON_ENGINE_TYPES_FIELD_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/types/elements.h"

/* The flags and the time, after the first byte of the mutation. */
#define FIELD_HEADER_BYTES 9u

/* One RECLAIM deletes about this much at most. Part of the format. */
#define RECLAIM_FIELDS_MAX 512u
#define RECLAIM_BYTES_MAX (256u << 10)

enum field_flag {
	/* At most one of these. Without any, a field keeps its deadline. */
	FIELD_RELATIVE = 1, /* the time counts from that of the command */
	FIELD_ABSOLUTE = 2,
	FIELD_PERSIST = 4,
	/* EXPIRE_FIELDS, at most one: NX, XX, GT and LT. */
	FIELD_IF_NONE = 8,
	FIELD_IF_SOME = 16,
	FIELD_IF_GREATER = 32,
	FIELD_IF_LESS = 64,
	/* Only in the change feed: the deadline had passed, and deleted. */
	FIELD_PAST = 128,
};

#define FIELD_HAS_TIME (FIELD_RELATIVE | FIELD_ABSOLUTE)

/* The reply of EXPIRE_FIELDS has a signed byte for each field, as HEXPIRE. */
enum field_result {
	FIELD_ABSENT = -2,
	FIELD_HAS_NO_DEADLINE = -1,
	FIELD_UNCHANGED = 0,
	FIELD_CHANGED = 1,
	FIELD_DELETED = 2,
};

struct field_change {
	enum elements_op op;
	uint8_t flags;
	uint64_t time_ms; /* RECLAIM: the cutoff */
	uint64_t due_ms; /* RECLAIM: of the entry that has scheduled it */
};

/* Appends the header. elements_add() then appends each field. */
void
field_change_begin(struct buffer *mutation, const struct field_change *change);

/* Decodes the header. Returns false for other and for malformed mutations. */
bool field_change_open(struct slice mutation, struct field_change *out);

/* Checks such a mutation, or one of VALUE_TIMED_HASH, and all its fields. */
bool field_change_is_valid(struct slice mutation);

/* Returns true if such a mutation may make the store larger. */
bool field_change_adds(struct slice mutation);

/* Returns the deadline of a change with a time. It may have passed. */
uint64_t
field_change_deadline(const struct field_change *change, uint64_t now_ms);

#endif
