#include "common/engine/apply/hashes/bucket_resize.h"

#include "common/base/arena_mark.h"
#include "common/base/limits.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/apply/copy_budget.h"
#include "common/engine/apply/write_limits.h"

/* The most bucket splits that a command may add to separate large elements. */
#define SPLITS_MAX 4096u

/*
 * Smaller buckets are merged whatever the budget, so that a collection has few
 * cuts. Part of the format.
 */
#define UNMERGED_BYTES_MIN (256u << 10)

static bool
is_over_budget(const struct bucket_change *change)
{
	return copy_budget_exceeds(change->step->evaluation,
	    change->step->expansion, COPY_RESIZE_BYTES_MAX);
}

/* As large_halves(), but the first is the last piece of a bucket with cuts. */
static struct halves
find_halves(const struct large *large, uint32_t buckets)
{
	struct halves halves = large_halves(buckets);

	if (UNLIKELY(large->cuts.size > 0))
		halves.first = bucket_cuts_floor(
		    large->cuts, halves.first, halves.second - 1);
	return halves;
}

/* Makes two buckets of one: then there is one more. */
static enum status
halve(struct bucket_change *change, struct error *err)
{
	uint32_t buckets = change->large.buckets + 1;
	struct halves halves = find_halves(&change->large, buckets);
	struct slice value;
	struct packed rest;
	struct element element;
	struct bucket_row rows[2];

	change->large.buckets = buckets;
	/* A cut at the new boundary has done the split already. */
	large_buckets_remove_cut(change, halves.second);
	if (halves.first < large_sparse_end(&change->large))
		return STATUS_OK;
	if (large_buckets_read(change, halves.first, &value, err) != STATUS_OK)
		return err->code;
	rest = large_buckets_open(change, value);
	if (rest.count == 0)
		return STATUS_OK;
	rows[0] = bucket_row_begin(change, value.size);
	rows[1] = bucket_row_begin(change, value.size);
	while (packed_next(&rest, &element)) {
		uint32_t hash = large_hash(change->large.seed, element.member);

		bucket_row_add(change, &rows[hash >= halves.second], &element);
	}
	if (rows[1].count == 0)
		return STATUS_OK;
	large_buckets_write(change, halves.first,
	    bucket_row_encode(change, rest.type, &rows[0]), true);
	large_buckets_write(change, halves.second,
	    bucket_row_encode(change, rest.type, &rows[1]), false);
	return STATUS_OK;
}

enum status
bucket_resize_double(struct bucket_change *change, struct error *err)
{
	const struct arena_mark mark = arena_mark(change->step->memory);

	for (uint32_t i = change->large.buckets; i > 0; i--) {
		change->splits++;
		if (halve(change, err) != STATUS_OK)
			return err->code;
		arena_rewind(change->step->memory, &mark);
	}
	return STATUS_OK;
}

enum status
bucket_resize_separate(struct bucket_change *change, struct error *err)
{
	const struct arena_mark mark = arena_mark(change->step->memory);

	for (; change->splits < SPLITS_MAX &&
	     write_limits_find_oversize(
		 change->step->evaluation->writes, change->step->sequence);
	     change->splits++) {
		if (halve(change, err) != STATUS_OK)
			return err->code;
		arena_rewind(change->step->memory, &mark);
	}
	return STATUS_OK;
}

bool
bucket_resize_may_double(
    const struct bucket_change *change, enum group_result result)
{
	return result == GROUP_REFUSED &&
	    change->step->reply.reason == ELEMENTS_TOO_LARGE &&
	    change->step->evaluation->rules > LARGE_RULES &&
	    change->splits + change->large.buckets <= SPLITS_MAX;
}

/* Scatters the stored bucket of these hashes, and adds its size to *size. */
static enum status
scatter_piece(struct bucket_change *change, uint32_t bucket, uint64_t end,
    size_t *size, struct error *err)
{
	const struct arena_mark mark = arena_mark(change->step->memory);
	struct slice value;

	if (large_buckets_read(change, bucket, &value, err) != STATUS_OK)
		return err->code;
	*size += value.size;
	value = arena_dup(change->step->memory, value);
	large_buckets_write(change, bucket, SLICE_EMPTY, value.size > 0);
	large_buckets_distribute(
	    change, large_buckets_open(change, value), bucket, end);
	arena_rewind(change->step->memory, &mark);
	return STATUS_OK;
}

enum status
bucket_resize_scatter(
    struct bucket_change *change, size_t *size, struct error *err)
{
	uint64_t next = large_sparse_end(&change->large);
	uint64_t end = large_bucket_end(change->large.buckets, (uint32_t)next);

	*size = 0;
	change->large.sparse_buckets = (uint32_t)(end / SPARSE_BUCKET_HASHES);
	while (next < end) {
		uint32_t bucket = (uint32_t)next;

		next = bucket_cuts_next(change->large.cuts, bucket, end);
		if (scatter_piece(change, bucket, next, size, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Converts both buckets if one has deadlines, and returns their encoding. */
static enum value_type
unify(const struct bucket_change *change, struct slice values[2])
{
	if (!hash_has_deadlines(change->large.type, values[0]) &&
	    !hash_has_deadlines(change->large.type, values[1]))
		return change->large.type;
	for (int i = 0; i < 2; i++)
		values[i] =
		    hash_fields_convert(large_buckets_open(change, values[i]),
			VALUE_TIMED_HASH, 0, change->step->memory);
	return VALUE_TIMED_HASH;
}

/*
 * Makes one bucket of two: then there is one less. False in *is_joined if that
 * would be too large, and the boundary cannot become a cut.
 */
static enum status
join(struct bucket_change *change, bool *is_joined, struct error *err)
{
	struct halves halves =
	    find_halves(&change->large, change->large.buckets);
	struct slice values[2] = {0};
	enum value_type encoding;
	struct bucket_row row;
	size_t size;

	*is_joined = true;
	/* The sparse buckets must end at a boundary of the others. */
	if (halves.second == large_sparse_end(&change->large) &&
	    bucket_resize_scatter(change, &size, err) != STATUS_OK)
		return err->code;
	if (halves.second < large_sparse_end(&change->large)) {
		change->large.buckets--;
		return STATUS_OK;
	}
	if (large_buckets_read(change, halves.second, &values[1], err) !=
	    STATUS_OK)
		return err->code;
	if (values[1].size == 0) {
		change->large.buckets--;
		return STATUS_OK;
	}
	/* The value is borrowed only until the next lookup. */
	values[1] = arena_dup(change->step->memory, values[1]);
	if (large_buckets_read(change, halves.first, &values[0], err) !=
	    STATUS_OK)
		return err->code;
	encoding = unify(change, values);
	size = values[0].size + values[1].size;
	*is_joined =
	    size <= VALUE_BYTES_MAX || change->step->evaluation->has_v4_limits;
	if (!*is_joined)
		return STATUS_OK;
	change->large.buckets--;
	/* A merge cannot wait: SPOP passes only a few empty buckets. */
	if (size > VALUE_BYTES_MAX ||
	    (size >= UNMERGED_BYTES_MIN && is_over_budget(change))) {
		large_buckets_add_cut(change, halves.second);
		return STATUS_OK;
	}
	row = bucket_row_begin(change, size);
	for (int i = 0; i < 2; i++) {
		const struct packed packed =
		    large_buckets_open(change, values[i]);

		bucket_row_add_all(&row, &packed);
	}
	large_buckets_write(change, halves.first,
	    packed_finish(row.bytes, row.size, encoding, row.count), true);
	large_buckets_write(change, halves.second, SLICE_EMPTY, true);
	return STATUS_OK;
}

enum status
bucket_resize_fit(struct bucket_change *change, struct error *err)
{
	uint32_t wanted =
	    large_buckets(change->large.count, change->large.bytes);
	struct arena_mark mark;
	bool is_joined = true;

	if (change->large.sparse_buckets > 0 && wanted < SPARSE_WANTED_MIN)
		wanted = SPARSE_WANTED_MIN;
	if (change->large.buckets >= wanted &&
	    change->large.buckets / 4 <= wanted)
		return STATUS_OK;
	mark = arena_mark(change->step->memory);
	while (change->large.buckets < wanted && !is_over_budget(change)) {
		if (halve(change, err) != STATUS_OK)
			return err->code;
		arena_rewind(change->step->memory, &mark);
	}
	while (is_joined && change->large.buckets / 4 > wanted) {
		if (join(change, &is_joined, err) != STATUS_OK)
			return err->code;
		arena_rewind(change->step->memory, &mark);
	}
	return STATUS_OK;
}
