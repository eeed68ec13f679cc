/*
 * group_change - mutations of the consumer groups of a stream, and their
 * results.
 *
 * They use the encoding of ordered_change.h. The first element holds the names
 * and numbers, and the others are entry ids. Each keyspace event belongs to one
 * mutation that has changed the stream, so a Redis command may be several:
 * XREADGROUP is an ORDERED_CONSUMER and an ORDERED_DELIVER.
 *
 * Bytes and meaning: FORMAT.md, "Consumer groups".
 *
 * Ownership  A decoded mutation or result borrows its bytes.
 */
#ifndef COMMON_ENGINE_TYPES_GROUP_CHANGE_H
#define COMMON_ENGINE_TYPES_GROUP_CHANGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/engine/types/ordered_change.h"
#include "common/engine/types/stream.h"

/* The flags of a mutation select the variant of its operation. */
enum group_variant {
	GROUP_CREATE = 0, /* ORDERED_GROUP */
	GROUP_SET_ID = 1,
	GROUP_DESTROY = 2,
	CONSUMER_CREATE = 0, /* ORDERED_CONSUMER */
	CONSUMER_DELETE = 1,
	DELIVER_READ = 0, /* ORDERED_DELIVER */
	DELIVER_CLAIM = 1,
	DELIVER_AUTOCLAIM = 2,
	ACK_ONLY = 0, /* ORDERED_ACK: XACK */
	ACK_AND_DELETE = 1, /* XACKDEL */
	ACK_DELETE_ONLY = 2, /* XDELEX */
};

enum group_option {
	/* Skipped if an earlier mutation of the same command has failed. */
	GROUP_CONTINUES = 1 << 0,
	GROUP_MAKE_STREAM = 1 << 1, /* MKSTREAM */
	GROUP_AT_END = 1 << 2, /* the id is $ */
	GROUP_CHECK_ONLY = 1 << 3, /* only checks that the group exists */
	GROUP_HISTORY = 1 << 4, /* reads the pending entries after `id` */
	GROUP_NO_ACK = 1 << 5,
	GROUP_FORCE = 1 << 6,
	GROUP_JUST_ID = 1 << 7,
	GROUP_IDLE_TIME = 1 << 8, /* `delivered_ms` counts back from now */
	GROUP_DELETE_REFERENCES = 1 << 9, /* DELREF */
	GROUP_IF_ACKED = 1 << 10, /* ACKED */
};

#define GROUP_OPTIONS_ALL ((1u << 11) - 1)

/*
 * All other writes wait while a mutation is applied. So a delivery that has no
 * list of ids ends early, once its result and its edits have this size.
 */
#define DELIVERY_BYTES_MAX (4u << 20)

struct group_change {
	enum ordered_op op;
	enum group_variant variant;
	uint32_t options;
	struct slice group;
	struct slice consumer;
	struct stream_id id; /* the position, start or LASTID */
	int64_t count; /* COUNT, RETRYCOUNT or ENTRIESREAD; -1: not given */
	uint64_t now_ms; /* 0: the time of the batch */
	uint64_t min_idle_ms;
	int64_t delivered_ms; /* TIME or IDLE of XCLAIM; negative: now */
	struct slice ids; /* encoded elements without values */
};

static inline bool
group_change_is_op(enum ordered_op op)
{
	return op >= ORDERED_GROUP && op <= ORDERED_DELETE_ACKED;
}

void
group_change_encode(const struct group_change *change, struct buffer *mutation);

/* Returns false unless `ordered` is a valid mutation of consumer groups. */
bool group_change_open(
    const struct ordered_change *ordered, struct group_change *out);

/*
 * XACKDEL and XDELEX are two mutations. If `mutation` is the first of them,
 * appends the second to `out`, and returns true.
 */
bool group_change_encode_deletion(struct slice mutation, struct buffer *out);

/* Returns how many pending entries an XAUTOCLAIM examines at most. */
int64_t group_autoclaim_attempts(const struct group_change *change);

/* The first byte of a result. A skipped mutation has no result. */
enum group_status {
	GROUP_DONE = 0,
	GROUP_NO_KEY = 1,
	GROUP_NO_GROUP = 2,
	GROUP_EXISTS = 3,
};

/* The byte before each element in the items of ORDERED_DELIVER. */
enum group_item {
	ITEM_ENTRY = 0,
	ITEM_ID = 1, /* JUSTID */
	ITEM_DELETED = 2, /* the id was pending, but its entry is gone */
	ITEM_CURSOR = 3, /* where XAUTOCLAIM continues */
	ITEM_HISTORY = 4, /* the stream is listed even without entries */
};

/* The items of XACKDEL and XDELEX: one byte for each id. */
enum group_deletion {
	DELETION_ABSENT = 0,
	DELETION_DONE = 1,
	DELETION_REFERENCED = 2,
};

struct group_outcome {
	enum group_status status;
	struct slice key;
	struct slice group; /* unless DONE */
	struct slice items; /* if DONE */
};

/* Encodes all but the items, which the caller appends. */
void
group_outcome_begin(const struct group_outcome *outcome, struct buffer *out);

bool group_outcome_open(struct slice bytes, struct group_outcome *out);

#endif
