/*
 * stream_groups - the consumer groups of a stream, as records in its tree.
 *
 * There is a record (tree_record.h) for each group, for each consumer, and two
 * for each pending entry: one in the pending list of its group, and one in that
 * of its consumer. Each list is a range of keys. The tree counts its elements,
 * so the length of a list is the difference of two ranks, and is not stored.
 *
 * Bytes: FORMAT.md, "Consumer groups".
 *
 * Failure    Errors of the tree. CORRUPT if a record cannot be decoded.
 * Ownership  The names in a record that was found are borrowed until the next
 *            lookup in the tree.
 * Threads    Pure.
 */
#ifndef COMMON_ENGINE_TYPES_STREAM_GROUPS_H
#define COMMON_ENGINE_TYPES_STREAM_GROUPS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/types/stream.h"

/* The limit of the name of a group or consumer, which keys repeat. */
#define GROUP_NAME_BYTES_MAX 4096u

/* An empty poll refreshes its consumer's seen-time only if it is this old. */
#define CONSUMER_SEEN_REFRESH_MS 10000u

#define ENTRIES_READ_UNKNOWN (-1)

/* The first byte of a key. The comments list the rest of the key. */
enum group_record_kind {
	RECORD_GROUP = 1, /* group */
	RECORD_CONSUMER = 2, /* group, consumer */
	RECORD_PENDING = 3, /* group, id */
	RECORD_OWNED = 4, /* group, consumer, id */
};

struct group_record {
	enum group_record_kind kind;
	struct slice group;
	struct slice consumer; /* PENDING: the owner */
	struct stream_id id; /* GROUP: the last delivered id */
	int64_t entries_read; /* GROUP */
	uint64_t seen_ms; /* CONSUMER */
	uint64_t active_ms; /* CONSUMER; 0: it has received no entry */
	uint64_t delivered_ms; /* PENDING */
	uint64_t delivery_count; /* PENDING */
};

/* Appends the record as an encoded element. */
void group_record_append(struct buffer *row, const struct group_record *record);

/* Returns false unless the element is a valid record. */
bool group_record_open(const struct element *element, struct group_record *out);

/* Consumes encoded elements up to the next valid record; false at their end. */
bool group_record_next(struct slice *row, struct group_record *out);

/* Returns the key of a record that group_record_append() has encoded. */
struct slice group_record_key(struct slice encoded);

/* Finds the record that has the key of `record`, and fills in its payload. */
enum status stream_groups_find(const struct tree *tree,
    struct group_record *record, bool *found, struct error *err) MUST_CHECK;

/*
 * Returns the ranks of the list that `record` would belong to: all groups, the
 * consumers of a group, or the pending entries of a group or a consumer.
 */
enum status
stream_groups_list(const struct tree *tree, const struct group_record *record,
    struct tree_range *out, struct error *err) MUST_CHECK;

/* As stream_groups_list(), from the key of `record` on. */
enum status
stream_groups_from(const struct tree *tree, const struct group_record *record,
    struct tree_range *out, struct error *err) MUST_CHECK;

/* Returns the ranks of the OWNED records of all consumers of a group. */
enum status stream_groups_owned(const struct tree *tree, struct slice group,
    struct tree_range *out, struct error *err) MUST_CHECK;

enum status stream_groups_at(const struct tree *tree, uint64_t rank,
    struct group_record *out, struct error *err) MUST_CHECK;

/* Returns the ranks of the entries that a group has not delivered yet. */
enum status stream_groups_undelivered(const struct tree *tree,
    const struct group_record *group, struct tree_range *out,
    struct error *err) MUST_CHECK;

/* The properties of a stream from which Redis derives a group's counters. */
struct stream_summary {
	struct stream_state state;
	uint64_t length;
	struct stream_id first; /* 0-0 without entries */
};

enum status stream_summary_find(const struct tree *tree,
    struct stream_summary *out, struct error *err) MUST_CHECK;

/* Advances a group to an entry that it delivers. */
void stream_group_advance(const struct stream_summary *stream,
    struct group_record *group, struct stream_id id);

/* Returns the number of entries up to an id, or ENTRIES_READ_UNKNOWN. */
int64_t
stream_entries_up_to(const struct stream_summary *stream, struct stream_id id);

/* Computes `lag` of XINFO GROUPS. Returns false where Redis reports null. */
bool stream_group_lag(const struct stream_summary *stream,
    const struct group_record *group, int64_t *lag);

#endif
