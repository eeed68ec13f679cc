/*
 * ordered_change - mutations of lists, sorted sets and streams.
 *
 * They share one encoding: an operation, flags, two numbers and elements.
 * FORMAT.md, "Lists for ordered values", defines their meaning for each type,
 * which can never change.
 *
 * Ownership  A decoded mutation borrows its bytes.
 */
#ifndef COMMON_ENGINE_TYPES_ORDERED_CHANGE_H
#define COMMON_ENGINE_TYPES_ORDERED_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/value_type.h"

/* The collection format version that these mutations need. */
#define ORDERED_RULES 3

/* READ and REPLACE have the numbers of enum elements_op. */
enum ordered_op {
	/* List: pushes; sorted set: adds members; stream: adds an entry. */
	ORDERED_PUT = 0,
	/* Pops `first` elements from one end, and returns them. */
	ORDERED_TAKE = 1,
	/* Removes elements by value. A list may use list_hints.h. */
	ORDERED_REMOVE = 2,
	/* Removes a range, or all but a range. */
	ORDERED_CUT = 3,
	/* LSET; XSETID. */
	ORDERED_SET = 4,
	/* LINSERT, which may also use hints. */
	ORDERED_INSERT = 5,
	/* Returns the stored value of the key. */
	ORDERED_READ = 7,
	/* Replaces the value by these elements. */
	ORDERED_REPLACE = 8,
	/* Consumer groups: group_change.h. XGROUP CREATE, SETID and DESTROY. */
	ORDERED_GROUP = 10,
	/* Creates or deletes a consumer. */
	ORDERED_CONSUMER = 11,
	/* XREADGROUP, XCLAIM and XAUTOCLAIM. */
	ORDERED_DELIVER = 12,
	/* XACK, and the first half of XACKDEL and XDELEX. */
	ORDERED_ACK = 13,
	/* Their second half: deletes the entries that the first has chosen. */
	ORDERED_DELETE_ACKED = 14,
	/* Stores records (tree_record.h), for a value that is sent in parts. */
	ORDERED_LOAD = 15,
};

/* Flags of a TAKE from a list or a sorted set. */
enum take_flag {
	TAKE_LAST = 1, /* from the right, or the greatest */
	TAKE_SOME = 2, /* the group fails if the value is empty */
	/*
	 * LMPOP, ZMPOP: skipped if an earlier TAKE, since the one with
	 * TAKE_FIRST, has popped something. The reply begins with the
	 * length-prefixed key.
	 */
	TAKE_ONCE = 4,
	/* Rotates a list: pushes the popped elements to that end. */
	TAKE_TO_LEFT = 8,
	TAKE_TO_RIGHT = 16,
	TAKE_FIRST = 32,
};

/* Flags of other operations on lists. */
enum list_flag {
	LIST_RIGHT = 1, /* PUT: at the right end; INSERT: after the pivot */
	LIST_IF_PRESENT = 2, /* PUT: only if there is a list */
	LIST_TAKEN = 4, /* PUT: the elements of the group's last TAKE */
};

/* Flags of other operations on sorted sets. */
enum sorted_set_flag {
	/* PUT */
	ZSET_IF_ABSENT = 1,
	ZSET_IF_PRESENT = 2,
	ZSET_IF_GREATER = 4,
	ZSET_IF_LESS = 8,
	ZSET_COUNT_CHANGED = 16, /* count updated members, too */
	ZSET_ADD = 32, /* increments the score, and returns the sum */
	/* CUT: the range is by rank, or by ... */
	ZSET_BY_SCORE = 1,
	ZSET_BY_MEMBER = 2,
	ZSET_WITHOUT_FIRST = 4, /* exclusive bounds */
	ZSET_WITHOUT_LAST = 8,
	ZSET_FROM_START = 16, /* by member: unbounded */
	ZSET_TO_END = 32,
};

/* Flags of streams. */
enum stream_flag {
	STREAM_IF_PRESENT = 1, /* PUT: only if there is a stream */
	/*
	 * PUT: generates each id, from the entry's milliseconds or, if they are
	 * 0, from the time of the command.
	 */
	STREAM_ANY_ID = 2,
	STREAM_ANY_NUMBER = 4, /* PUT: generates the sequence number */
	STREAM_BY_COUNT = 8, /* PUT, CUT: MAXLEN `first` */
	STREAM_BY_ID = 16, /* PUT, CUT: MINID, the id of the last element */
	/* The option ~: trims whole nodes of Redis. `second` is LIMIT, or 0. */
	STREAM_ROUGHLY = 32,
};

#define ORDERED_FLAGS_MAX 127u

struct ordered_change {
	enum value_type type;
	enum ordered_op op;
	uint32_t flags;
	int64_t first;
	int64_t second;
	struct slice elements; /* encoded */
};

/* Appends the header. ordered_add() then appends each element. */
void
ordered_begin(struct buffer *mutation, const struct ordered_change *change);
void ordered_add(struct buffer *mutation, enum value_type type,
    struct slice member, struct slice value);

/*
 * Returns true if an oversized mutation is allowed: it has one large element.
 */
bool ordered_fits(struct slice mutation);

/* Decodes a mutation; false unless it is a valid one of an ordered type. */
bool ordered_open(struct slice mutation, struct ordered_change *out);

/* The same for a mutation that elements_check() has accepted. */
bool ordered_decode(struct slice mutation, struct ordered_change *out);

/*
 * If the result depends on the time of applying (XADD *), encodes the mutation
 * again with `now_ms` as that time. Otherwise returns false.
 */
bool
ordered_fix_time(struct slice mutation, uint64_t now_ms, struct buffer *out);

/* Returns true if the mutation may make the store larger. */
bool ordered_adds(const struct ordered_change *change);

#endif
