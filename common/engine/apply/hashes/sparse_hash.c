#include "common/engine/apply/hashes/sparse_hash.h"

#include "common/base/arena_mark.h"
#include "common/base/arithmetic.h"
#include "common/codec/append.h"
#include "common/base/limits.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/apply/hashes/bucket_resize.h"
#include "common/engine/apply/hashes/bucket_search.h"

/* All of these are part of the format. */

/* The average size of a field from which a hash becomes sparse, and dense. */
#define LONG_FIELD_BYTES 64u
#define SHORT_FIELD_BYTES 32u

/*
 * The removed fields for each live one from which a hash becomes dense, and
 * stays so. Its readers would spend their time on tombstones.
 */
#define REMOVED_TO_DENSE 8u
#define REMOVED_TO_STAY 4u

/* The budgets of one command. A bucket costs at least BUCKET_BYTES. */
#define TO_SPARSE_BYTES 1024u
#define TO_SPARSE_BYTES_PER_BYTE 2u /* of the mutation, to outpace bulk loads */
#define TO_DENSE_BYTES 4096u

/* The sparse buckets that become one. */
struct merged {
	struct buffer numbers;
	struct buffer fields; /* in the encoding with deadlines */
	uint32_t count;
};

/*
 * A conversion ends with a whole bucket, which may be far over the budget. With
 * APPLY_V4 the next commands of the batch pay for that before they convert.
 */
static uint64_t
repay_debt(const struct step *step, uint64_t budget)
{
	uint64_t debt = step->expansion->conversion_debt;

	step->expansion->conversion_debt = u64_excess(debt, budget);
	return u64_excess(budget, debt);
}

/* Returns the rest of the budget after a bucket of this size. */
static uint64_t
charge_bucket(const struct step *step, uint64_t budget, size_t size)
{
	uint64_t cost = u64_max(size, BUCKET_BYTES);

	if (step->evaluation->is_apply_v4)
		step->expansion->conversion_debt += u64_excess(cost, budget);
	return u64_excess(budget, cost);
}

static enum status
make_sparse(struct bucket_change *change, struct error *err)
{
	const struct arena_mark mark = arena_mark(change->step->memory);
	uint64_t left = repay_debt(change->step,
	    TO_SPARSE_BYTES +
		TO_SPARSE_BYTES_PER_BYTE * change->step->command.value.size);

	while (left > 0 && change->large.sparse_buckets < BUCKETS_MAX) {
		size_t size;

		if (bucket_resize_scatter(change, &size, err) != STATUS_OK)
			return err->code;
		arena_rewind(change->step->memory, &mark);
		left = charge_bucket(change->step, left, size);
	}
	return STATUS_OK;
}

static bool
is_oversize(const struct merged *merged)
{
	return buffer_size(&merged->fields) + PACKED_HEAD_BYTES_MAX >
	    VALUE_BYTES_MAX;
}

static enum status
merge_found(
    struct bucket_search *search, struct merged *merged, struct error *err)
{
	while (!is_oversize(merged)) {
		struct packed fields;
		struct slice value;
		uint64_t bucket;

		if (bucket_search_next(search, &bucket, err) != STATUS_OK)
			return err->code;
		if (bucket == search->end)
			break;
		if (large_buckets_read(search->change, (uint32_t)bucket, &value,
			err) != STATUS_OK)
			return err->code;
		if (!packed_open(value, &fields))
			continue;
		u32_append(&merged->numbers, (uint32_t)bucket);
		merged->count += hash_fields_append(
		    &merged->fields, VALUE_TIMED_HASH, fields, 0);
	}
	return STATUS_OK;
}

/* Returns the size of the new bucket. */
static size_t
write_merged(
    struct bucket_change *change, uint32_t bucket, const struct merged *merged)
{
	const struct packed fields = {
	    VALUE_TIMED_HASH, merged->count, buffer_slice(&merged->fields)};
	struct bucket_row row = bucket_row_begin(change, fields.elements.size);
	struct slice numbers = buffer_slice(&merged->numbers);
	struct slice value = SLICE_EMPTY;
	uint32_t number;

	while (u32_take(&numbers, &number))
		large_buckets_write(change, number, SLICE_EMPTY, true);
	bucket_row_add_all(&row, &fields);
	if (row.count > 0)
		value = bucket_row_encode(change, VALUE_TIMED_HASH, &row);
	large_buckets_write(change, bucket, value, false);
	change->large.sparse_buckets = bucket / SPARSE_BUCKET_HASHES;
	return value.size;
}

/*
 * Makes one bucket of the last sparse ones, and subtracts it from *left. Sets
 * that to 0 if the bucket would be too large.
 */
static enum status
merge_last(struct bucket_change *change, uint64_t *left, struct error *err)
{
	uint64_t end = large_sparse_end(&change->large);
	uint32_t bucket =
	    large_bucket(change->large.buckets, (uint32_t)(end - 1));
	struct bucket_search search;
	struct merged merged = {0};
	enum status status;

	bucket_search_init(
	    &search, change, bucket, end, change->step->sequence);
	status = merge_found(&search, &merged, err);
	if (status != STATUS_OK || is_oversize(&merged))
		*left = charge_bucket(change->step, *left, VALUE_BYTES_MAX);
	else
		*left = charge_bucket(
		    change->step, *left, write_merged(change, bucket, &merged));
	bucket_search_deinit(&search);
	buffer_deinit(&merged.numbers);
	buffer_deinit(&merged.fields);
	return status;
}

static enum status
make_dense(struct bucket_change *change, struct error *err)
{
	const struct step *step = change->step;
	const struct arena_mark mark = arena_mark(step->memory);
	uint64_t left;

	/* A later command would have to search all writes of the batch. */
	if (!step->present ||
	    step->entry.sequence >= step->evaluation->first_sequence)
		return STATUS_OK;
	left = repay_debt(step, TO_DENSE_BYTES);
	while (left > 0 && change->large.sparse_buckets > 0) {
		if (merge_last(change, &left, err) != STATUS_OK)
			return err->code;
		arena_rewind(step->memory, &mark);
	}
	return STATUS_OK;
}

enum status
sparse_hash_convert(struct bucket_change *change, struct error *err)
{
	struct large *large = &change->large;
	uint32_t wanted;

	if (large->buckets < SPARSE_BUCKETS_MIN || large->type != VALUE_HASH ||
	    !change->step->evaluation->is_apply_v3)
		return STATUS_OK;
	large->removed_count = (uint32_t)u64_min(
	    large->removed_count + change->removed_count, REMOVED_COUNT_MAX);
	wanted = large_buckets(large->count, large->bytes);
	if (wanted < SPARSE_WANTED_MIN ||
	    large->removed_count / REMOVED_TO_DENSE >= large->count ||
	    large->bytes < SHORT_FIELD_BYTES * large->count)
		return make_dense(change, err);
	/* A removal may run on a short disk, and should only free space. */
	if (large->sparse_buckets < BUCKETS_MAX &&
	    wanted >= SPARSE_BUCKETS_MIN &&
	    large->removed_count / REMOVED_TO_STAY < large->count &&
	    large->bytes >= LONG_FIELD_BYTES * large->count &&
	    elements_add_bytes(change->step->command.value))
		return make_sparse(change, err);
	return STATUS_OK;
}
