/*
 * Applies mutations to sorted sets.
 *
 * The new scores are computed first, from the buckets that map members to
 * scores. Then the tree is changed (sorted_set_edits.h), unless a run of
 * commands defers that (deferred_edits.h).
 */
#include <math.h>

#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/apply/deferred_edits.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/sorted_sets/member_scores.h"
#include "common/engine/apply/collections/ordered_value.h"
#include "common/engine/apply/collections/removed_elements.h"
#include "common/engine/apply/sorted_sets/score_range.h"
#include "common/engine/apply/sorted_sets/sorted_set_edits.h"
#include "common/engine/apply/type_apply.h"

static bool
has(const struct ordered *value, enum sorted_set_flag flag)
{
	return (value->change.flags & flag) != 0;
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
	while (
	    rest.size > 0 && element_take(&rest, VALUE_SORTED_SET, &element)) {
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
	/* Without inner nodes, the scores are read from the tree. */
	return value->step->deferred != NULL && value->tree.level > 0
	    ? sorted_edits_defer(value, &scores, err)
	    : sorted_edits_write(value, &scores, err);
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
	return sorted_edits_write(value, &scores, err);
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
	const struct deferred_edits *deferred = value->step->deferred;

	if (deferred != NULL && deferred->are_due)
		return sorted_edits_apply_deferred(value, err);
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
