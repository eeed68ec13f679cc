/*
 * buckets - reads the elements of a large value (common/engine/types/large.h)
 * from any store. Protocols use value_view.h instead.
 *
 * Failure    The store's errors. With STATUS_COLD, the data that is needed next
 *            has been requested too. Missing elements are absent, except in an
 *            ordered value, where they mean CORRUPT.
 * Ownership  Results are borrowed until the next call on the store.
 */
#ifndef COMMON_ENGINE_READER_BUCKETS_H
#define COMMON_ENGINE_READER_BUCKETS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/base/status.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/large.h"
#include "common/engine/types/packed.h"

struct tcp_store;

struct buckets {
	struct large large;
	void *context;
	/* Finds what a key of ELEMENTS_DATABASE has. */
	enum status (*get)(void *context, struct slice key, struct slice *value,
	    bool *found, struct error *err);
	const struct tcp_store *store; /* for the pages of a sparse hash */
	/* Fields that have expired at this time are absent; 0: none is. */
	uint64_t now_ms;
	/* A hash with deadlines is gathered as a VALUE_TIMED_HASH. */
	bool keeps_deadlines;
};

/* The stored elements of one bucket. A sorted set has those of a hash. */
enum status buckets_open(const struct buckets *buckets, uint32_t bucket,
    struct packed *out, struct error *err) MUST_CHECK;

/* Limits for callers that read many pages. */
#define PAGE_FIELDS_MAX 128u
#define PAGE_FIELD_BYTES_MAX (32u << 10)

/* A page is one bucket, or a run of sparse ones. */
struct page_request {
	uint32_t cursor; /* a hash that is in the page */
	bool is_reverse; /* a run ends with the cursor, instead of beginning */
	/* Only for a run. It has about this much at most, and may be empty. */
	uint32_t count_max; /* at least 1 */
	size_t bytes_max;
	struct buffer *memory; /* its elements replace the contents */
};

struct bucket_page {
	struct packed elements;
	uint64_t next; /* the hash after the page; in reverse, its first */
	uint32_t lookups; /* its cost, apart from that of its live elements */
};

enum status buckets_read_page(const struct buckets *buckets,
    const struct page_request *request, struct bucket_page *out,
    struct error *err) MUST_CHECK;

/* After STATUS_COLD: requests the pages after the cursor from the disk too. */
void buckets_prefetch(const struct buckets *buckets, uint32_t cursor);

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
    const struct buckets *buckets, struct packed fields, struct buffer *out);

/* Returns the reader of a chunked string. */
struct chunked_string buckets_string(const struct buckets *buckets);

#endif
