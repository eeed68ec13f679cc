#include "common/engine/reader/sparse_scan.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/tree.h"
#include "common/engine/reader/tcp_store.h"

#define HASH_END ((uint64_t)UINT32_MAX + 1)

/* The entries that a scan may skip, besides those that it returns. */
#define SKIPPED_STEPS_MAX 256u

/* A lookup takes about as long as this many steps of a scan. */
#define STEPS_PER_LOOKUP 8u

/* And as long as reading this many expired fields. */
#define EXPIRED_PER_LOOKUP 4u

/* A cold scan itself reads 256 KiB ahead in each table. */
#define PREFETCH_STRIDE_BYTES (192u << 10)
#define PREFETCH_STRIDES 16u

/*
 * A draw divides the hashes into windows of DRAW_FIELDS on average, and chooses
 * one of DRAW_SLOTS in a window. Hardly any window has more fields than slots.
 */
#define DRAW_FIELDS 8u
#define DRAW_SLOTS 20u
#define DRAW_STEPS_MAX (DRAW_SLOTS + SKIPPED_STEPS_MAX)
#define DRAW_LOOKUPS 6u /* the usual cost */

/* The hashes that are left to scan. */
struct span {
	uint64_t start;
	uint64_t end;
};

/* A bucket in the row of a page. */
struct piece {
	uint32_t bucket;
	uint32_t count;
	size_t offset;
	size_t size;
};

struct collected {
	struct packed row; /* its elements are in `memory` */
	struct buffer *memory;
	struct buffer pieces;
	uint64_t now_ms;
	uint32_t expired_count; /* of buckets with an expired field */
	bool is_corrupt;
};

/* Scanning */

static struct large_key
key_of(const struct buckets *buckets, uint64_t number)
{
	return number == HASH_END
	    ? large_owner_key(buckets->large.version + 1)
	    : large_bucket_key(buckets->large.version, (uint32_t)number);
}

/* Returns false for the node of a tree. */
static bool
decode_bucket(struct slice key, uint32_t *out)
{
	return large_bucket_take(key, out) && *out % SPARSE_BUCKET_HASHES == 0;
}

/* Returns the first bucket whose key is not before `key`. */
static bool
decode_boundary(struct slice key, uint64_t *out)
{
	size_t size = large_bucket_key(0, 0).size;
	uint32_t number;

	if (key.size < size ||
	    !large_bucket_take(slice_of(key.data, size), &number))
		return false;
	*out = (uint64_t)number + (key.size > size);
	*out += *out % SPARSE_BUCKET_HASHES;
	return true;
}

/* Runs one scan with the limits of `range`, and shortens the span by it. */
static enum status
scan_span(const struct buckets *buckets, struct span *span,
    struct tcp_range range,
    void (*on_entry)(void *visitor, const struct tcp_entry *entry),
    void *visitor, struct error *err)
{
	const struct large_key start = key_of(buckets, span->start);
	const struct large_key end = key_of(buckets, span->end);
	struct buffer resume = {0};
	enum status status;
	bool is_end;

	range.database = ELEMENTS_DATABASE;
	range.start = large_key_slice(&start);
	range.end = large_key_slice(&end);
	status = buckets->store->scan(buckets->store->context, &range, on_entry,
	    visitor, &resume, &is_end, err);
	if (status == STATUS_OK && is_end)
		*span = range.is_reverse
		    ? (struct span){span->start, span->start}
		    : (struct span){span->end, span->end};
	else if (status == STATUS_OK &&
	    !decode_boundary(buffer_slice(&resume),
		range.is_reverse ? &span->end : &span->start))
		status = tree_fail(err);
	buffer_deinit(&resume);
	return status;
}

/* Returns the width of a range of hashes that has `count` fields on average. */
static uint64_t
width_of(const struct large *large, uint64_t count)
{
	return (BUCKETS_MAX * u64_min(count, large->count) / large->count + 1) *
	    SPARSE_BUCKET_HASHES;
}

static uint64_t
fields_in(const struct large *large, uint64_t bytes)
{
	return 1 + bytes / (1 + large->bytes / large->count);
}

/* Pages */

static void
collect_bucket(void *context, const struct tcp_entry *entry)
{
	struct collected *collected = context;
	struct piece piece = {.offset = buffer_size(collected->memory)};
	struct packed bucket;

	if (!decode_bucket(entry->key, &piece.bucket))
		return;
	if (!packed_open(entry->value, &bucket) ||
	    value_type_stored(bucket.type) != VALUE_HASH) {
		collected->is_corrupt = true;
		return;
	}
	if (bucket.type == VALUE_TIMED_HASH &&
	    hash_has_expired_field(entry->value, collected->now_ms))
		collected->expired_count++;
	piece.count = bucket.count;
	if (bucket.type == collected->row.type)
		buffer_append_slice(collected->memory, bucket.elements);
	else
		piece.count = hash_fields_append(
		    collected->memory, collected->row.type, bucket, 0);
	piece.size = buffer_size(collected->memory) - piece.offset;
	collected->row.count += piece.count;
	buffer_append(&collected->pieces, &piece, sizeof(piece));
}

static int
compare_pieces(const void *a, const void *b)
{
	const struct piece *x = a;
	const struct piece *y = b;

	return (x->bucket > y->bucket) - (x->bucket < y->bucket);
}

/*
 * The overlay of scripts adds the buckets that it has written to a scan, in any
 * order and beyond its limits. This sorts a page, and cuts it to the limits.
 */
static void
restore_limits(struct collected *collected, const struct tcp_range *limits,
    struct span *span)
{
	struct piece *pieces = (void *)collected->pieces.data;
	size_t count = buffer_size(&collected->pieces) / sizeof(*pieces);
	struct buffer row = {0};
	bool is_exact = count <= limits->entries_max &&
	    (count <= 1 || buffer_size(collected->memory) <= limits->bytes_max);

	for (size_t i = 1; is_exact && i < count; i++)
		is_exact = pieces[i - 1].bucket < pieces[i].bucket;
	if (is_exact)
		return;
	qsort(pieces, count, sizeof(*pieces), compare_pieces);
	collected->row.count = 0;
	for (size_t i = 0; i < count; i++) {
		if (i == limits->entries_max ||
		    (i > 0 &&
			buffer_size(&row) + pieces[i].size >
			    limits->bytes_max)) {
			span->start = pieces[i].bucket;
			break;
		}
		buffer_append(&row,
		    buffer_slice(collected->memory).data + pieces[i].offset,
		    pieces[i].size);
		collected->row.count += pieces[i].count;
	}
	buffer_deinit(collected->memory);
	*collected->memory = row;
}

/* An overlay visits all that it has written in the span, so that is narrow. */
static struct span
span_of_page(const struct large *large, const struct page_request *request,
    uint64_t count)
{
	uint64_t bucket = large_bucket_at(large, request->cursor);
	uint64_t end = bucket + SPARSE_BUCKET_HASHES;
	uint64_t width = width_of(large, 2 * count);

	return request->is_reverse
	    ? (struct span){u64_excess(end, width), end}
	    : (struct span){
		  bucket, u64_min(bucket + width, large_sparse_end(large))};
}

enum status
sparse_scan_page(const struct buckets *buckets,
    const struct page_request *request, struct bucket_page *out,
    struct error *err)
{
	const struct large *large = &buckets->large;
	uint64_t count =
	    u64_min(request->count_max, fields_in(large, request->bytes_max));
	const struct tcp_range limits = {.is_reverse = request->is_reverse,
	    .steps_max = 2 * count + SKIPPED_STEPS_MAX,
	    .entries_max = count,
	    .bytes_max = request->bytes_max};
	struct span span = span_of_page(large, request, count);
	struct collected collected = {.memory = request->memory,
	    .row.type =
		large_has_deadlines(large) ? VALUE_TIMED_HASH : VALUE_HASH,
	    .now_ms = buckets->now_ms};
	enum status status;

	buffer_clear(request->memory, SIZE_MAX);
	status =
	    scan_span(buckets, &span, limits, collect_bucket, &collected, err);
	if (status == STATUS_OK && collected.is_corrupt)
		status = tree_fail(err);
	if (status == STATUS_OK && !request->is_reverse)
		restore_limits(&collected, &limits, &span);
	buffer_deinit(&collected.pieces);
	collected.row.elements = buffer_slice(request->memory);
	*out = (struct bucket_page){.elements = collected.row,
	    .next = request->is_reverse ? span.end : span.start,
	    .lookups = 1 + collected.expired_count / EXPIRED_PER_LOOKUP};
	/* Tombstones or nodes may have taken all of its steps. */
	if (2 * (uint64_t)collected.row.count < count)
		out->lookups += (uint32_t)(limits.steps_max / STEPS_PER_LOOKUP);
	return status;
}

static void
ignore_entry(void *context, const struct tcp_entry *entry)
{
}

void
sparse_scan_prefetch(const struct buckets *buckets, uint32_t cursor)
{
	static const struct tcp_range limits = {
	    .keys_only = true, .steps_max = 1, .entries_max = 1};
	const struct large *large = &buckets->large;
	uint64_t stride =
	    width_of(large, fields_in(large, PREFETCH_STRIDE_BYTES));
	struct error ignored;

	for (uint64_t i = 1; i <= PREFETCH_STRIDES; i++) {
		struct span span = {
		    cursor + i * stride, large_sparse_end(large)};

		if (span.start < span.end)
			(void)!scan_span(buckets, &span, limits, ignore_entry,
			    NULL, &ignored);
	}
}

/* Drawing */

/* A reservoir sample of one bucket. */
struct drawn {
	struct rng *rng;
	uint64_t count;
	uint32_t bucket;
};

static void
offer_bucket(void *context, const struct tcp_entry *entry)
{
	struct drawn *drawn = context;
	uint32_t bucket;

	if (decode_bucket(entry->key, &bucket) &&
	    rng_below(drawn->rng, ++drawn->count) == 0)
		drawn->bucket = bucket;
}

enum status
sparse_scan_draw(const struct buckets *buckets, struct rng *rng,
    struct draw *out, struct error *err)
{
	static const struct tcp_range limits = {.keys_only = true,
	    .steps_max = DRAW_STEPS_MAX,
	    .entries_max = DRAW_STEPS_MAX,
	    .bytes_max = SIZE_MAX};
	const struct large *large = &buckets->large;
	uint64_t width = width_of(large, DRAW_FIELDS);
	uint64_t end = large_sparse_end(large);
	uint64_t start = rng_below(rng, (end + width - 1) / width) * width;
	struct span span = {start, u64_min(start + width, end)};
	struct drawn drawn = {.rng = rng};

	if (scan_span(buckets, &span, limits, offer_bucket, &drawn, err) !=
	    STATUS_OK)
		return err->code;
	*out = (struct draw){DRAW_MISSED, drawn.bucket, DRAW_LOOKUPS};
	if (span.start < span.end) {
		out->result = DRAW_ABANDONED;
		out->bucket =
		    (uint32_t)(start + rng_below(rng, span.end - start));
		out->lookups += DRAW_STEPS_MAX / STEPS_PER_LOOKUP;
	} else if (rng_below(rng, DRAW_SLOTS) < drawn.count) {
		out->result = DRAW_FOUND;
	}
	return STATUS_OK;
}
