#include "common/engine/apply/sorted_sets/sorted_set_edits.h"

#include "common/base/arithmetic.h"
#include "common/base/sort.h"
#include "common/engine/types/sorted_set.h"
#include "common/engine/types/tree_path.h"
#include "common/engine/apply/apply_store.h"
#include "common/engine/apply/deferred_edits.h"
#include "common/engine/apply/collections/part_prefetch.h"

struct edit {
	struct element element;
	bool is_insertion;
};

/* In the order of their elements, and at most one for each. */
struct edits {
	struct edit *list;
	uint32_t count;
	uint8_t *scores; /* in the order in which the edits were added */
};

static struct edits
new_edits(struct ordered *value, size_t count_max)
{
	struct edit *list = arena_new(
	    value->step->memory, count_max * (sizeof(*list) + SCORE_BYTES));

	return (struct edits){
	    .list = list, .scores = (uint8_t *)(list + count_max)};
}

static void
add_edit(
    struct edits *edits, struct slice member, double score, bool is_insertion)
{
	uint8_t *bytes = edits->scores + (size_t)edits->count * SCORE_BYTES;

	score_store(bytes, score);
	edits->list[edits->count++] =
	    (struct edit){{member, slice_of(bytes, SCORE_BYTES)}, is_insertion};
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
	struct edits edits = new_edits(value, 2 * (size_t)count);

	for (uint32_t i = 0; i < count; i++) {
		const struct member_score *member = &scores->list[i];

		if (!member_score_is_changed(member))
			continue;
		if (member->was_there)
			add_edit(&edits, member->member, member->old, false);
		if (member->is_there)
			add_edit(&edits, member->member, member->score, true);
	}
	/* One new score makes two edits, for which qsort() is slow. */
	if (edits.count == 2 && compare_edits(edits.list, edits.list + 1) > 0) {
		const struct edit first = edits.list[0];

		edits.list[0] = edits.list[1];
		edits.list[1] = first;
	} else if (edits.count > 2) {
		sort_if_needed(edits.list, edits.count, sizeof(*edits.list),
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
merge_edit(struct merge *merge, const struct edit *edit)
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
edit_leaf(struct ordered *value, struct tree_path *path, struct edits edits,
    struct error *err)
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
static struct edits
edits_in_leaf(struct edits edits, const struct tree_path *path)
{
	uint32_t count = 1;

	while (count < edits.count &&
	    (!path->has_limit ||
		sorted_set_compare(&edits.list[count].element, &path->limit) <
		    0))
		count++;
	return (struct edits){.list = edits.list, .count = count};
}

/* The look-ahead of the batch has prefetched the two edits of one member. */
static bool
prefetch_pays(const struct ordered *value, struct edits edits)
{
	return edits.count > 2 && part_prefetch_descends(&value->large) &&
	    value->step->evaluation->store->look_ahead != NULL;
}

/* Loads the leaves of the first edits. Returns how many edits follow those. */
static uint32_t
prefetch(const struct ordered *value, struct edits edits)
{
	uint32_t count = (uint32_t)u64_min(edits.count, PARTS_LOAD_MAX);
	const struct element *elements[PARTS_LOAD_MAX];

	for (uint32_t i = 0; i < count; i++)
		elements[i] = &edits.list[i].element;
	part_prefetch_leaves(value->step->evaluation, value->large.version,
	    &value->tree, elements, count);
	return edits.count - count;
}

static enum status
apply_edits(struct ordered *value, struct edits edits, struct error *err)
{
	const struct arena_mark mark = arena_mark(value->step->memory);
	uint32_t unfetched_count =
	    prefetch_pays(value, edits) ? edits.count : 0;
	struct tree_path path;

	path.is_resumable = false;
	while (edits.count > 0 && value->result == GROUP_APPLIED) {
		struct edits run;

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

enum status
sorted_edits_write(struct ordered *value, const struct member_scores *scores,
    struct error *err)
{
	struct edits edits = edits_of(value, scores);

	if (edits.count == 0)
		return STATUS_OK;
	return apply_edits(value, edits, err) != STATUS_OK
	    ? err->code
	    : member_scores_write(value, scores, err);
}

/* Deferred edits */

/* The buckets are sized by these counts, so they cannot wait. */
static void
count_new_member(struct ordered *value, struct slice member)
{
	struct deferred_edits *edits = value->step->deferred;
	size_t size = element_size(
	    VALUE_SORTED_SET, &(struct element){member, {.size = SCORE_BYTES}});

	edits->added_count++;
	edits->added_bytes += size;
	value->tree.count++;
	value->bytes += size;
}

enum status
sorted_edits_defer(struct ordered *value, const struct member_scores *scores,
    struct error *err)
{
	struct deferred_edits *edits = value->step->deferred;

	for (uint32_t i = 0; i < scores->members.count; i++) {
		const struct member_score *member = &scores->list[i];

		if (!member_score_is_changed(member))
			continue;
		if (member->was_there)
			deferred_edits_add(
			    edits, member->member, member->old, -1);
		else
			count_new_member(value, member->member);
		deferred_edits_add(edits, member->member, member->score, 1);
		value->is_changed = true;
	}
	if (!value->is_changed)
		return STATUS_OK;
	edits->version = value->large.version;
	edits->sequence = value->step->sequence;
	return member_scores_write(value, scores, err);
}

enum status
sorted_edits_apply_deferred(struct ordered *value, struct error *err)
{
	struct deferred_edits *deferred = value->step->deferred;
	const struct deferred_edit *list;
	size_t count = deferred_edits_net(deferred, &list);
	struct edits edits = new_edits(value, count);

	for (size_t i = 0; i < count; i++)
		add_edit(&edits, slice_of(list[i].member, list[i].member_size),
		    list[i].score, list[i].growth > 0);
	value->tree.count -= deferred->added_count;
	value->bytes -= deferred->added_bytes;
	return apply_edits(value, edits, err);
}
