#include "storaged/apply/sorted_set_edits.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/types/sorted_set.h"
#include "common/types/tree_path.h"
#include "storaged/apply/part_prefetch.h"

struct sorted_edits
sorted_edits_new(struct ordered *value, size_t count_max)
{
	struct sorted_edit *list = arena_new(
	    value->step->memory, count_max * (sizeof(*list) + SCORE_BYTES));

	return (struct sorted_edits){
	    .list = list, .scores = (uint8_t *)(list + count_max)};
}

void
sorted_edits_add(struct sorted_edits *edits, struct slice member, double score,
    bool is_insertion)
{
	uint8_t *bytes = edits->scores + (size_t)edits->count * SCORE_BYTES;

	score_store(bytes, score);
	edits->list[edits->count++] = (struct sorted_edit){
	    {member, slice_of(bytes, SCORE_BYTES)}, is_insertion};
}

static int
compare_edits(const void *a, const void *b)
{
	const struct sorted_edit *x = a;
	const struct sorted_edit *y = b;

	return sorted_set_compare(&x->element, &y->element);
}

struct sorted_edits
sorted_edits_of(struct ordered *value, const struct member_scores *scores)
{
	uint32_t count = scores->members.count;
	struct sorted_edits edits = sorted_edits_new(value, 2 * (size_t)count);

	for (uint32_t i = 0; i < count; i++) {
		const struct member_score *member = &scores->list[i];

		if (!member_score_is_changed(member))
			continue;
		if (member->was_there)
			sorted_edits_add(
			    &edits, member->member, member->old, false);
		if (member->is_there)
			sorted_edits_add(
			    &edits, member->member, member->score, true);
	}
	/* One new score makes two edits, for which qsort() is slow. */
	if (edits.count == 2 && compare_edits(edits.list, edits.list + 1) > 0) {
		const struct sorted_edit first = edits.list[0];

		edits.list[0] = edits.list[1];
		edits.list[1] = first;
	} else if (edits.count > 2) {
		qsort(edits.list, edits.count, sizeof(*edits.list),
		    compare_edits);
	}
	return edits;
}

/* A leaf while edits are merged into it. */
struct merge {
	struct slice rest; /* the old elements that are not merged yet */
	uint64_t rank; /* of the first of them */
	uint8_t *end; /* of the bytes that replace the merged ones */
};

/* Consumes and returns the old elements that sort before `element`. */
static struct slice
pass_before(struct merge *merge, const struct element *element)
{
	const struct slice all = merge->rest;

	merge->rank += tree_leaf_skip(&merge->rest, element);
	return slice_of(all.data, all.size - merge->rest.size);
}

/* Returns false if an element that is to be removed is not the next one. */
static bool
merge_edit(struct merge *merge, const struct sorted_edit *edit)
{
	struct element old;

	if (edit->is_insertion) {
		merge->end +=
		    element_store(merge->end, VALUE_SORTED_SET, &edit->element);
		return true;
	}
	merge->rank++;
	return element_take(&merge->rest, VALUE_SORTED_SET, &old) &&
	    sorted_set_compare(&old, &edit->element) == 0;
}

/*
 * Applies edits that belong to the leaf of a path, as one splice from the first
 * of them to the last.
 */
static enum status
edit_leaf(struct ordered *value, struct tree_path *path,
    struct sorted_edits edits, struct error *err)
{
	struct merge merge = {.rest = path->leaf, .rank = path->first};
	struct leaf_splice splice = {.edit.row = path->leaf};
	struct row_edit *edit = &splice.edit;
	size_t capacity = edits.count > 1 ? path->leaf.size : 0;
	int64_t growth = 0;

	for (uint32_t i = 0; i < edits.count; i++)
		capacity += VARINT_BYTES_MAX + SCORE_BYTES +
		    edits.list[i].element.member.size;
	edit->inserted.data = merge.end =
	    arena_new(value->step->memory, capacity);
	edit->offset = pass_before(&merge, &edits.list->element).size;
	splice.from = merge.rank;
	for (uint32_t i = 0; i < edits.count; i++) {
		struct slice kept = i == 0
		    ? SLICE_EMPTY
		    : pass_before(&merge, &edits.list[i].element);

		if (kept.size > 0)
			merge.end = mempcpy(merge.end, kept.data, kept.size);
		if (!merge_edit(&merge, &edits.list[i]))
			return error_set(err, STATUS_CORRUPT,
			    "a member of the sorted set is not in its tree");
		growth += edits.list[i].is_insertion ? 1 : -1;
	}
	splice.removed = merge.rank - splice.from;
	splice.inserted = splice.removed + (uint64_t)growth;
	edit->removed = path->leaf.size - edit->offset - merge.rest.size;
	edit->inserted.size = (size_t)(merge.end - edit->inserted.data);
	return ordered_splice_leaf(value, path, &splice, err);
}

/* Returns the leading edits that belong to the leaf of the first one. */
static struct sorted_edits
edits_in_leaf(struct sorted_edits edits, const struct tree_path *path)
{
	uint32_t count = 1;

	while (count < edits.count &&
	    (!path->has_limit ||
		sorted_set_compare(&edits.list[count].element, &path->limit) <
		    0))
		count++;
	return (struct sorted_edits){.list = edits.list, .count = count};
}

/* Loads the leaves of the first edits. Returns how many edits follow those. */
static uint32_t
prefetch(const struct ordered *value, struct sorted_edits edits)
{
	uint32_t count = (uint32_t)u64_min(edits.count, PARTS_LOAD_MAX);
	const struct element *elements[PARTS_LOAD_MAX];

	for (uint32_t i = 0; i < count; i++)
		elements[i] = &edits.list[i].element;
	part_prefetch_leaves(value->step->evaluation, value->large.version,
	    &value->tree, elements, count);
	return edits.count - count;
}

enum status
sorted_edits_apply(
    struct ordered *value, struct sorted_edits edits, struct error *err)
{
	const struct arena_mark mark = arena_mark(value->step->memory);
	/* The look-ahead has prefetched the two edits of a single member. */
	uint32_t unfetched_count =
	    edits.count > 2 && part_prefetch_descends(&value->large)
	    ? edits.count
	    : 0;
	struct tree_path path;

	path.is_resumable = false;
	while (edits.count > 0 && value->result == GROUP_APPLIED) {
		struct sorted_edits run;

		if (edits.count <= unfetched_count)
			unfetched_count = prefetch(value, edits);
		if (tree_path_find(&value->tree, &edits.list->element, &path,
			err) != STATUS_OK)
			return err->code;
		run = edits_in_leaf(edits, &path);
		if (edit_leaf(value, &path, run, err) != STATUS_OK)
			return err->code;
		edits.list += run.count;
		edits.count -= run.count;
		if (edits.count > 0 && ordered_reclaim(value, &mark))
			path.is_resumable = false;
	}
	return STATUS_OK;
}
