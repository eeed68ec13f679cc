#include "common/engine/apply/sorted_sets/score_range.h"

#include "common/base/arena_mark.h"
#include "common/base/limits.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/apply/hashes/bucket_merge.h"
#include "common/engine/apply/hashes/bucket_order.h"
#include "common/engine/apply/hashes/bucket_resize.h"
#include "common/engine/apply/sorted_sets/member_scores.h"

/* A command that writes more buckets fails: each counts BUCKET_BYTES. */
#define WRITTEN_BUCKETS_MAX (BATCH_EXPANSION_BYTES_MAX / BUCKET_BYTES)

/* Leaves as much room again, so that duplicates are dropped rarely. */
#define BUCKETS_CAPACITY_MAX (2 * WRITTEN_BUCKETS_MAX)

struct score_range
score_range_begin(struct ordered *value, uint64_t count)
{
	struct score_range range = {.value = value};

	if (!value->was_large || count == 0 || count == value->tree.count)
		return range;
	range.bucket_capacity = count < BUCKETS_CAPACITY_MAX
	    ? (uint32_t)count
	    : BUCKETS_CAPACITY_MAX;
	range.buckets = arena_new(value->step->memory,
	    range.bucket_capacity * sizeof(*range.buckets));
	return range;
}

static void
copy_bound(struct score_bound *bound, const struct element *element,
    struct arena *memory)
{
	size_t size = SCORE_BYTES + element->member.size;

	if (size > bound->capacity) {
		bound->capacity =
		    size > 2 * bound->capacity ? size : 2 * bound->capacity;
		bound->bytes = arena_new(memory, bound->capacity);
	}
	memcpy(bound->bytes, element->value.data, SCORE_BYTES);
	memcpy(bound->bytes + SCORE_BYTES, element->member.data,
	    element->member.size);
	bound->element = (struct element){
	    slice_of(bound->bytes + SCORE_BYTES, element->member.size),
	    slice_of(bound->bytes, SCORE_BYTES)};
}

/* Sorts the buckets, and drops duplicates. */
static void
sort_buckets(struct score_range *range)
{
	uint32_t count = 1;

	if (range->bucket_count < 2)
		return;
	bucket_order_sort(range->buckets, range->bucket_count);
	for (uint32_t i = 1; i < range->bucket_count; i++)
		if (range->buckets[i].bucket !=
		    range->buckets[count - 1].bucket)
			range->buckets[count++] = range->buckets[i];
	range->bucket_count = count;
}

static void
add_bucket(struct score_range *range, struct slice member)
{
	const struct large *large = &range->value->large;

	if (range->bucket_count == range->bucket_capacity) {
		sort_buckets(range);
		/* The command will fail; more buckets do not change how. */
		if (range->bucket_count > WRITTEN_BUCKETS_MAX ||
		    range->bucket_count == range->bucket_capacity) {
			range->buckets = NULL;
			return;
		}
	}
	range->buckets[range->bucket_count++] =
	    (struct bucket_place){.bucket = large_bucket_of(large, member)};
}

void
score_range_add(struct score_range *range, struct slice elements)
{
	struct arena *memory = range->value->step->memory;
	struct element element;

	while (range->buckets != NULL &&
	    element_take(&elements, VALUE_SORTED_SET, &element)) {
		if (range->first.bytes == NULL)
			copy_bound(&range->first, &element, memory);
		if (elements.size == 0)
			copy_bound(&range->last, &element, memory);
		add_bucket(range, element.member);
	}
}

/* Removes the members that are in the range from a bucket. */
static enum status
filter_bucket(const struct score_range *range, struct bucket_change *hash,
    uint32_t bucket, struct error *err)
{
	struct bucket_merge merge;
	struct element element;

	if (bucket_merge_begin(&merge, hash, bucket, 0, err) != STATUS_OK)
		return err->code;
	while (bucket_merge_next(&merge, &element) &&
	    element.value.size == SCORE_BYTES)
		if (sorted_set_compare(&element, &range->last.element) <= 0 &&
		    sorted_set_compare(&element, &range->first.element) >= 0)
			bucket_merge_remove(&merge);
	bucket_merge_finish(&merge);
	return STATUS_OK;
}

enum status
score_range_remove(struct score_range *range, struct error *err)
{
	struct ordered *value = range->value;
	const struct arena_mark mark = arena_mark(value->step->memory);
	struct bucket_change hash;

	if (range->bucket_count == 0 || ordered_is_small(value))
		return STATUS_OK;
	member_scores_hash(value, &hash);
	if (range->buckets != NULL)
		sort_buckets(range);
	for (uint32_t i = 0; i < range->bucket_count; i++)
		ordered_expand(value, BUCKET_BYTES);
	if (value->result != GROUP_APPLIED)
		return STATUS_OK;
	if (range->buckets == NULL)
		return ordered_refuse(value, ELEMENTS_UNKNOWN_FORM);
	for (uint32_t i = 0; i < range->bucket_count; i++) {
		if (filter_bucket(range, &hash, range->buckets[i].bucket,
			err) != STATUS_OK)
			return err->code;
		arena_rewind(value->step->memory, &mark);
	}
	if (bucket_resize_fit(&hash, err) != STATUS_OK)
		return err->code;
	value->large.buckets = hash.large.buckets;
	value->large.cuts = hash.large.cuts;
	return STATUS_OK;
}
