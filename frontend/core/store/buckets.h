/*
 * buckets - reads the elements of a large value (common/types/large.h) from any
 * store.
 *
 * Failure    The store's errors. With STATUS_COLD, the data that is needed next
 *            has been requested too. Missing elements are absent, except in an
 *            ordered value, where they mean CORRUPT.
 * Ownership  Results are borrowed until the next call on the store.
 */
#ifndef FRONTEND_CORE_STORE_BUCKETS_H
#define FRONTEND_CORE_STORE_BUCKETS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/base/status.h"
#include "common/types/large.h"
#include "common/types/packed.h"

/* The message for ELEMENTS_TOO_LARGE, for a client that may retry. */
#define LARGE_REFUSED_TEXT                                                   \
	"hashes and sets of over 65536 bytes need a newer release on every " \
	"node"

struct buckets {
	struct large large;
	void *context;
	/* Finds what a key of ELEMENTS_DATABASE has. */
	enum status (*get)(void *context, struct slice key, struct slice *value,
	    bool *found, struct error *err);
	/* Fields that have expired at this time are absent; 0: none is. */
	uint64_t now_ms;
	/* A hash with deadlines is gathered as a VALUE_TIMED_HASH. */
	bool keeps_deadlines;
};

/*
 * Makes large.count the number of fields that have not expired at `now_ms`.
 * large.root must still be valid. Does nothing without field deadlines.
 */
enum status
buckets_count_live(struct buckets *buckets, struct error *err) MUST_CHECK;

/*
 * Calls `visit` for the first field of a large hash that expires after
 * `now_ms`, if there is one. Its value is the deadline, as a score.
 */
enum status buckets_visit_next_expiring(struct buckets *buckets,
    tree_visitor *visit, void *context, struct error *err) MUST_CHECK;

/* Finds an element; false in *found if there is none of that name. */
enum status buckets_find(const struct buckets *buckets, struct slice member,
    struct element *out, bool *found, struct error *err) MUST_CHECK;

/* The stored elements of one bucket. For a hash use packed_next_live(). */
enum status buckets_open(const struct buckets *buckets, uint32_t bucket,
    struct packed *out, struct error *err) MUST_CHECK;

/* After STATUS_COLD: requests the buckets after `bucket` from the disk too. */
void buckets_prefetch(const struct buckets *buckets, uint64_t bucket);

/*
 * Picks a random element of the first bucket, from a random one on, that has
 * elements. *found is false if many buckets in a row are lost.
 */
enum status buckets_pick(const struct buckets *buckets, struct rng *rng,
    struct element *out, bool *found, struct error *err) MUST_CHECK;

/* Picks a random element of one bucket or small value; false if it is empty. */
bool
buckets_pick_in(struct packed packed, struct rng *rng, struct element *out);

/* The get() of struct tree_nodes, with the buckets as its context. */
enum status buckets_get_node(void *context, uint32_t number, struct slice *node,
    struct error *err) MUST_CHECK;

/*
 * Appends all elements to an empty buffer, as one packed value; those of an
 * ordered one in their order. Of a chunked string it appends the bytes.
 */
enum status buckets_gather(const struct buckets *buckets, struct buffer *out,
    struct error *err) MUST_CHECK;

/* As buckets_gather(), for an inline hash with deadlines. Ignores `large`. */
void buckets_gather_inline(
    const struct buckets *buckets, struct slice value, struct buffer *out);

#endif
