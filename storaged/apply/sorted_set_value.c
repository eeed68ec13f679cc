/*
 * Applies mutations to sorted sets.
 *
 * The new scores are computed first, from the buckets that map members to
 * scores. Then the tree is changed, with one splice for each affected leaf.
 */
#include <math.h>
#include <stdlib.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/types/sorted_set.h"
#include "storaged/apply/large_entries.h"
#include "storaged/apply/member_scores.h"
#include "storaged/apply/ordered_value.h"
#include "storaged/apply/removed_elements.h"
#include "storaged/apply/score_range.h"
#include "storaged/apply/type_apply.h"

static bool
has(const struct ordered *value, enum sorted_set_flag flag)
{
	return (value->change.flags & flag) != 0;
}

/* Changing the tree */

/* An element to insert or remove. */
struct edit {
	struct element element;
	bool comes;
};

struct edits {
	struct edit *list;
	uint32_t count;
};

static void
add_edit(struct ordered *value, struct edits *edits, struct slice member,
    double score, bool comes)
{
	uint8_t *bytes = arena_new(value->step->memory, SCORE_BYTES);

	score_store(bytes, score);
	edits->list[edits->count++] =
	    (struct edit){{member, slice_of(bytes, SCORE_BYTES)}, comes};
}

static int
compare_edits(const void *a, const void *b)
{
	const struct edit *x = a;
	const struct edit *y = b;

	return sorted_set_compare(&x->element, &y->element);
}

static struct edits
edits_of(struct ordered *value, const struct member_scores *scores)
{
	uint32_t count = scores->members.count;
	struct edits edits = {
	    arena_new(value->step->memory,
		(2 * (size_t)count + 1) * sizeof(struct edit)),
	    0};

	for (uint32_t i = 0; i < count; i++) {
		const struct member_score *member = &scores->list[i];

		if (member->was_there && member->is_there &&
		    member->old == member->score)
			continue;
		if (member->was_there)
			add_edit(
			    value, &edits, member->member, member->old, false);
		if (member->is_there)
			add_edit(
			    value, &edits, member->member, member->score, true);
	}
	if (edits.count > 1)
		qsort(edits.list, edits.count, sizeof(*edits.list),
		    compare_edits);
	return edits;
}

/* The elements of a splice: the inserted ones, merged with those that stay. */
struct merge {
	struct arena *memory;
	struct edit *next;
	struct edit *end;
	uint8_t *bytes;
	size_t size;
	size_t capacity;
};

static void
merge_add(struct merge *merge, const struct element *element)
{
	size_t size = merge->size + element_size(VALUE_SORTED_SET, element);

	/* Old elements may be of any size. */
	if (size > merge->capacity) {
		uint8_t *old = merge->bytes;

		merge->capacity = 2 * size;
		merge->bytes = arena_new(merge->memory, merge->capacity);
		memcpy(merge->bytes, old, merge->size);
	}
	merge->size += element_store(
	    merge->bytes + merge->size, VALUE_SORTED_SET, element);
}

static bool
merge_old(void *context, uint64_t rank, const struct element *element)
{
	struct merge *merge = context;

	for (; merge->next < merge->end; merge->next++) {
		int order = sorted_set_compare(&merge->next->element, element);

		if (order > 0)
			break;
		if (order == 0) {
			merge->next++;
			return true;
		}
		merge_add(merge, &merge->next->element);
	}
	merge_add(merge, element);
	return true;
}

/* Consecutive edits in one leaf, and the range of elements that they span. */
struct run {
	struct edit *first;
	uint32_t count;
	uint64_t from;
	uint64_t end;
	bool goes_right;
};

static enum status
splice_run(struct ordered *value, const struct run *run, struct error *err)
{
	const struct tree_range old = {run->from, run->end, false};
	struct tree_splice splice = {.from = run->from,
	    .removed = run->end - run->from,
	    .goes_right = run->goes_right};
	struct merge merge = {.memory = value->step->memory,
	    .next = run->first,
	    .end = run->first + run->count,
	    .capacity = splice.removed > 0 ? TREE_LEAF_BYTES_MAX : 0};

	for (uint32_t i = 0; i < run->count; i++)
		merge.capacity +=
		    element_size(VALUE_SORTED_SET, &run->first[i].element);
	merge.bytes = arena_new(merge.memory, merge.capacity);
	if (splice.removed > 0 &&
	    tree_visit(&value->tree, &old, merge_old, &merge, err) != STATUS_OK)
		return err->code;
	for (; merge.next < merge.end; merge.next++)
		merge_add(&merge, &merge.next->element);
	splice.inserted = slice_of(merge.bytes, merge.size);
	return ordered_splice(value, &splice, err);
}

/*
 * Finds how many of the leading edits are in the same leaf. *next is the
 * position of the first edit, if known, and becomes that of the following one.
 */
static enum status
find_run(struct ordered *value, struct edits edits, bool is_known,
    struct tree_place *next, struct run *out, struct error *err)
{
	uint64_t first = 0;

	*out = (struct run){.first = edits.list};
	for (; out->count < edits.count; out->count++) {
		const struct edit *edit = &edits.list[out->count];
		const struct tree_target target = {
		    edit->element, TREE_BY_BOTH, true};
		struct tree_place place = *next;

		if ((!is_known || out->count > 0) &&
		    tree_find(&value->tree, &target, &place, err) != STATUS_OK)
			return err->code;
		*next = place;
		if (out->count == 0) {
			first = place.first;
			out->from = place.rank - !edit->comes;
			out->goes_right = out->from == first;
		} else if (place.first != first) {
			break;
		}
		out->end = place.rank;
	}
	return STATUS_OK;
}

static enum status
apply_edits(struct ordered *value, struct edits edits, struct error *err)
{
	const struct arena_mark mark = arena_mark(value->step->memory);
	struct tree_place next = {0};
	bool is_known = false;

	while (edits.count > 0 && value->result == GROUP_APPLIED) {
		uint64_t before = value->tree.count;
		struct run run;

		if (find_run(value, edits, is_known, &next, &run, err) !=
			STATUS_OK ||
		    splice_run(value, &run, err) != STATUS_OK)
			return err->code;
		/* The following ranks shift, unless the leaf was merged. */
		next.rank += value->tree.count - before;
		next.first += value->tree.count - before;
		is_known = run.from == run.end;
		edits.list += run.count;
		edits.count -= run.count;
		ordered_reclaim(value, &mark);
	}
	return STATUS_OK;
}

static enum status
change_scores(struct ordered *value, const struct member_scores *scores,
    struct error *err)
{
	struct edits edits = edits_of(value, scores);

	if (edits.count == 0)
		return STATUS_OK;
	return apply_edits(value, edits, err) != STATUS_OK
	    ? err->code
	    : member_scores_write(value, scores, err);
}

/* Adding */

/* The results for the members that a PUT names. */
struct put_result {
	int64_t added;
	int64_t updated;
	bool is_done; /* for the last of them */
};

/* Sets a member's score, if the flags allow it. */
static void
put_one(const struct ordered *value, struct member_score *member, double score,
    struct put_result *result)
{
	result->is_done = false;
	/* Normalizes -0 to 0. */
	if (score == 0)
		score = 0;
	if (!member->is_there) {
		if (has(value, ZSET_IF_PRESENT))
			return;
		member->is_there = true;
		member->score = score;
		result->added++;
		result->is_done = true;
		return;
	}
	if (has(value, ZSET_ADD))
		score += member->score;
	if (has(value, ZSET_IF_ABSENT) ||
	    (has(value, ZSET_IF_GREATER) && score <= member->score) ||
	    (has(value, ZSET_IF_LESS) && score >= member->score))
		return;
	result->is_done = true;
	result->updated += score != member->score;
	if (score != member->score)
		member->score = score;
}

/* ZINCRBY and ZADD INCR return the score, or nothing. */
static void
reply_score(struct ordered *value, double score, bool is_done)
{
	uint8_t bytes[SCORE_BYTES];

	score_store(bytes, score);
	ordered_reply_bytes(
	    value, slice_of(bytes, is_done ? sizeof(bytes) : 0));
}

static enum status
put(struct ordered *value, struct error *err)
{
	struct slice rest = value->change.elements;
	struct put_result result = {0};
	struct member_scores scores;
	struct element element;
	double score = 0;

	if (member_scores_find(value, rest, &scores, err) != STATUS_OK)
		return err->code;
	while (element_take(&rest, VALUE_SORTED_SET, &element)) {
		struct member_score *member =
		    &scores.list[members_find(&scores.members, element.member)];

		put_one(value, member, score_load(element.value), &result);
		score = member->score;
		if (isnan(score))
			return ordered_refuse(value, ELEMENTS_NOT_A_NUMBER);
	}
	if (has(value, ZSET_ADD))
		reply_score(value, score, result.is_done);
	else
		ordered_reply_number(value,
		    result.added +
			(has(value, ZSET_COUNT_CHANGED) ? result.updated : 0));
	return change_scores(value, &scores, err);
}

static enum status
replace(struct ordered *value, struct error *err)
{
	value->is_changed = true;
	value->change.flags = 0;
	return put(value, err);
}

/* Removing */

static enum status
remove_members(struct ordered *value, struct error *err)
{
	struct member_scores scores;
	int64_t count = 0;

	if (member_scores_find(value, value->change.elements, &scores, err) !=
	    STATUS_OK)
		return err->code;
	for (uint32_t i = 0; i < scores.members.count; i++) {
		count += scores.list[i].is_there;
		scores.list[i].is_there = false;
	}
	ordered_reply_number(value, count);
	return change_scores(value, &scores, err);
}

struct range_removal {
	struct score_range scores;
	struct removed_elements *popped; /* or NULL */
};

static void
on_range_removed(void *context, struct slice elements)
{
	struct range_removal *removal = context;

	score_range_add(&removal->scores, elements);
	if (removal->popped != NULL)
		removed_elements_add(removal->popped, elements);
}

/* Removes a range of elements from the tree and from the buckets. */
static enum status
remove_range(struct ordered *value, uint64_t from, uint64_t count,
    struct removed_elements *popped, struct error *err)
{
	struct range_removal removal = {
	    score_range_begin(value, count), popped};
	const struct tree_splice splice = {.from = from,
	    .removed = count,
	    .on_removed = on_range_removed,
	    .context = &removal};

	return ordered_splice(value, &splice, err) == STATUS_OK
	    ? score_range_remove(&removal.scores, err)
	    : err->code;
}

static enum status
take(struct ordered *value, struct error *err)
{
	uint64_t before = value->tree.count;
	uint64_t count = ordered_take_count(value);
	bool is_last = (value->change.flags & TAKE_LAST) != 0;
	struct removed_elements popped = removed_elements_begin(value);
	enum status status = remove_range(
	    value, is_last ? before - count : 0, count, &popped, err);

	if (status == STATUS_OK)
		(void)removed_elements_reply(value, &popped, before, count);
	removed_elements_deinit(&popped);
	return status;
}

static enum status
cut(struct ordered *value, struct error *err)
{
	struct sorted_set_range wanted = {.flags = value->change.flags,
	    .first = value->change.first,
	    .last = value->change.second};
	struct slice bounds = value->change.elements;
	struct tree_range range;

	if (bounds.size > 0)
		CHECK(element_take(&bounds, VALUE_SORTED_SET, &wanted.from) &&
		    element_take(&bounds, VALUE_SORTED_SET, &wanted.to));
	if (sorted_set_find_range(&value->tree, &wanted, &range, err) !=
	    STATUS_OK)
		return err->code;
	ordered_reply_number(value, (int64_t)(range.end - range.from));
	return remove_range(
	    value, range.from, range.end - range.from, NULL, err);
}

static enum status
run_operation(struct ordered *value, struct error *err)
{
	switch (value->change.op) {
	case ORDERED_PUT:
		return put(value, err);
	case ORDERED_TAKE:
		return take(value, err);
	case ORDERED_REMOVE:
		return remove_members(value, err);
	case ORDERED_CUT:
		return cut(value, err);
	case ORDERED_REPLACE:
		return replace(value, err);
	default:
		return STATUS_OK;
	}
}

const struct type_apply sorted_set_apply = {
    .apply = ordered_value_change,
    .skip = ordered_value_is_passed,
    .change = run_operation,
    .splice = tree_splice,
};
