/*
 * large_buckets - the buckets of a large hash or set while it is changed.
 *
 * Private to common/engine/apply. A sorted set has such a hash, too: its
 * members with their scores.
 */
#ifndef COMMON_ENGINE_APPLY_HASHES_LARGE_BUCKETS_H
#define COMMON_ENGINE_APPLY_HASHES_LARGE_BUCKETS_H

#include "common/base/buffer.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/large.h"
#include "common/engine/apply/evaluate_private.h"
#include "common/engine/apply/collections/inline_value.h"

/*
 * A hash becomes sparse from this many buckets on, and dense again when it
 * needs fewer than SPARSE_WANTED_MIN. Until it is dense, it keeps the former
 * number, so that each bucket covers few tombstones. Part of the format.
 */
#define SPARSE_BUCKETS_MIN 1024u
#define SPARSE_WANTED_MIN (SPARSE_BUCKETS_MIN / 4)

/* A value that is being changed. */
struct bucket_change {
	struct step *step;
	struct large large;
	uint32_t splits;
	uint64_t removed_count; /* of elements, by this command */
};

/* The elements of a packed value; none if it is empty. */
static inline struct packed
large_buckets_open(const struct bucket_change *change, struct slice value)
{
	struct packed packed = {.type = change->large.type};

	(void)packed_open(value, &packed);
	return packed;
}

/* Elements in a row that become a packed value, in the step's memory. */
struct bucket_row {
	uint8_t *bytes;
	size_t size;
	uint32_t count;
};

struct bucket_row
bucket_row_begin(const struct bucket_change *change, size_t size_max);
void bucket_row_add(const struct bucket_change *change, struct bucket_row *row,
    const struct element *element);
void bucket_row_add_all(struct bucket_row *row, const struct packed *elements);

/* Encodes a bucket. It keeps the timed encoding only if it needs it. */
struct slice bucket_row_encode(const struct bucket_change *change,
    enum value_type encoding, const struct bucket_row *row);

/* An element of a list, and where it belongs. */
struct bucket_element {
	uint32_t bucket;
	struct element element;
};

/* The elements in the order of their buckets, and how many they are. */
struct bucket_element *large_buckets_sort(
    const struct bucket_change *change, struct packed rest, uint32_t *count);

/* Reads a bucket, borrowed until the next lookup. It is empty if absent. */
enum status large_buckets_read(const struct bucket_change *change,
    uint32_t bucket, struct slice *value, struct error *err) MUST_CHECK;

/* Add a cut that does not exist, and remove one if it exists. */
void large_buckets_add_cut(struct bucket_change *change, uint32_t cut);
void large_buckets_remove_cut(struct bucket_change *change, uint32_t cut);

/*
 * Stores a bucket's new elements. `was_there`: the bucket had some before. An
 * oversize bucket is cut if the rules allow that, and an empty one loses its
 * cut. Neither affects the buckets of higher hashes.
 */
void large_buckets_write(struct bucket_change *change, uint32_t bucket,
    struct slice value, bool was_there);

/* As large_buckets_write(), for an edit of the elements that were read. */
void large_buckets_edit(struct bucket_change *change, uint32_t bucket,
    const struct inline_value *value);

/*
 * Returns the bytes that count as rewritten if a bucket gets this value, or
 * with NULL stays `old`. The many mutations of a long HEXPIRE pay only once for
 * a huge neighbour.
 */
size_t large_buckets_edit_cost(const struct bucket_change *change,
    uint32_t bucket, struct slice old, const struct inline_value *value);

/* Writes the elements to new buckets, which are in the range of hashes. */
void large_buckets_distribute(struct bucket_change *change, struct packed value,
    uint64_t start, uint64_t end);

/* Puts all elements of a new large value into as many buckets as they need. */
void large_buckets_make(struct bucket_change *change, struct packed value);

/* Does what the list says to one bucket, where all of it belongs. */
enum status large_buckets_change_one(struct bucket_change *change,
    uint32_t bucket, struct slice list, struct elements_edit *edit,
    enum group_result *result, struct error *err) MUST_CHECK;

/* PUT, REMOVE and READ of any elements, bucket by bucket. */
enum status large_buckets_change(struct bucket_change *change,
    struct slice list, enum group_result *result, struct error *err) MUST_CHECK;

/* The combined replies of several buckets. */
struct bucket_replies {
	uint64_t count; /* the sum of counts */
	struct buffer elements; /* those of packed values */
	uint32_t element_count;
};

void large_buckets_reply(
    struct bucket_replies *replies, bool reads, struct slice reply);
struct slice large_buckets_finish(const struct bucket_change *change,
    const struct bucket_replies *replies, bool reads);

#endif
