/* Applies mutations to lists. */
#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/types/tree_ends.h"
#include "common/engine/apply/collections/large_entries.h"
#include "common/engine/apply/collections/ordered_value.h"
#include "common/engine/apply/collections/removed_elements.h"
#include "common/engine/apply/type_apply.h"

static bool
has(const struct ordered *value, enum list_flag flag)
{
	return (value->change.flags & flag) != 0;
}

static uint64_t
count_of(const struct ordered *value)
{
	return value->tree.count;
}

/* Records a change that is not at an end: struct list_past. */
static void
note_middle(struct ordered *value)
{
	value->large.past.middle = value->step->sequence;
}

/* Reverses encoded elements, as pushing each to the left does. */
static struct slice
reverse(struct ordered *value, struct slice row)
{
	uint8_t *bytes = arena_new(value->step->memory, row.size + 1);

	ordered_copy_reversed(bytes, VALUE_LIST, row);
	return slice_of(bytes, row.size);
}

static enum status
push(struct ordered *value, struct error *err)
{
	struct list_past *past = &value->large.past;
	uint64_t before = count_of(value);
	bool is_right = has(value, LIST_RIGHT);
	struct tree_splice splice = {.from = is_right ? before : 0,
	    .inserted = has(value, LIST_TAKEN) ? value->step->taken->elements
					       : value->change.elements};

	if (has(value, LIST_TAKEN) && value->step->taken->type != VALUE_LIST)
		return ordered_refuse(value, ELEMENTS_ABSENT);
	if (has(value, LIST_IF_PRESENT) && !value->step->present) {
		ordered_reply_number(value, 0);
		return STATUS_OK;
	}
	if (!is_right)
		splice.inserted = reverse(value, splice.inserted);
	if (ordered_splice(value, &splice, err) != STATUS_OK)
		return err->code;
	if (is_right)
		past->pushed_right += count_of(value) - before;
	else
		past->pushed_left += count_of(value) - before;
	ordered_reply_number(value, (int64_t)count_of(value));
	return STATUS_OK;
}

/* Rotates the list, which keeps its deadline even if all elements move. */
static enum status
put_back(struct ordered *value, struct slice elements, struct error *err)
{
	struct tree_splice splice = {
	    .from = (value->change.flags & TAKE_TO_RIGHT) != 0 ? count_of(value)
							       : 0,
	    .inserted = elements};

	if ((value->change.flags & (TAKE_TO_LEFT | TAKE_TO_RIGHT)) == 0)
		return STATUS_OK;
	note_middle(value);
	return ordered_splice(value, &splice, err);
}

static enum status
take(struct ordered *value, struct error *err)
{
	uint64_t before = count_of(value);
	uint64_t count = ordered_take_count(value);
	bool is_right = (value->change.flags & TAKE_LAST) != 0;
	struct removed_elements removed = removed_elements_begin(value);
	const struct tree_splice splice = {
	    .from = is_right ? before - count : 0,
	    .removed = count,
	    .on_removed = removed_elements_add,
	    .context = &removed};
	enum status status = ordered_splice(value, &splice, err);
	struct slice elements = status == STATUS_OK
	    ? removed_elements_reply(value, &removed, before, count)
	    : SLICE_EMPTY;

	removed_elements_deinit(&removed);
	if (status != STATUS_OK)
		return status;
	if (!is_right)
		value->large.past.popped_left += count;
	return put_back(value, elements, err);
}

/*
 * Removes the elements with these ranks one by one, the greatest rank first, so
 * that the other ranks stay valid.
 */
static enum status
remove_ranks(struct ordered *value, struct slice ranks, bool is_descending,
    const struct arena_mark *mark, struct error *err)
{
	while (ranks.size > 0 && value->result == GROUP_APPLIED) {
		uint64_t rank = u64_load(is_descending
			? ranks.data
			: ranks.data + ranks.size - sizeof(rank));

		ranks.size -= sizeof(rank);
		if (is_descending)
			ranks.data += sizeof(rank);
		if (ordered_remove(value, rank, 1, err) != STATUS_OK)
			return err->code;
		note_middle(value);
		ordered_reclaim(value, mark);
	}
	return STATUS_OK;
}

/* Removes matches that are too many to list: finds them again, in parts. */
static enum status
remove_in_parts(struct ordered *value, struct slice wanted,
    const struct list_matches *all, const struct arena_mark *mark,
    struct error *err)
{
	enum status status = STATUS_OK;
	uint64_t end = all->end;

	while (status == STATUS_OK && end > all->first &&
	    value->result == GROUP_APPLIED) {
		struct list_matches part = {0};

		status = list_search_back(
		    value, wanted, all->first, end, &part, err);
		if (status == STATUS_OK)
			status = remove_ranks(
			    value, buffer_slice(&part.ranks), true, mark, err);
		end = part.first;
		buffer_deinit(&part.ranks);
	}
	return status;
}

/*
 * LREM: a positive count is from the left, a negative from the right; 0: all.
 */
static enum status
remove_equal(struct ordered *value, struct error *err)
{
	const struct arena_mark mark = arena_mark(value->step->memory);
	struct slice named = value->change.elements;
	struct list_matches found = {0};
	struct element element;
	enum status status;
	struct slice ranks;

	CHECK(element_take(&named, VALUE_LIST, &element));
	status = list_search(
	    value, element.member, value->change.first, named, &found, err);
	ranks = buffer_slice(&found.ranks);
	ordered_reply_number(value, (int64_t)found.count);
	if (status == STATUS_OK)
		status = ranks.size == found.count * sizeof(uint64_t)
		    ? remove_ranks(
			  value, ranks, value->change.first < 0, &mark, err)
		    : remove_in_parts(
			  value, element.member, &found, &mark, err);
	buffer_deinit(&found.ranks);
	return status;
}

/* LTRIM: keeps `first` to `second`. Negative indexes are from the end. */
static enum status
trim(struct ordered *value, struct error *err)
{
	int64_t count = (int64_t)count_of(value);
	int64_t first = value->change.first;
	int64_t last = value->change.second;

	first = first < 0 ? first + count : first;
	last = last < 0 ? last + count : last;
	first = first < 0 ? 0 : first;
	last = last >= count ? count - 1 : last;
	if (first > last || first >= count)
		return ordered_remove(value, 0, (uint64_t)count, err);
	/* As in Redis, it is a change for WATCH even if all stay. */
	if (first == 0 && last == count - 1)
		return ordered_touch(value, err);
	if (ordered_remove(value, (uint64_t)last + 1,
		(uint64_t)(count - 1 - last), err) != STATUS_OK)
		return err->code;
	value->large.past.popped_left += (uint64_t)first;
	return ordered_remove(value, 0, (uint64_t)first, err);
}

static enum status
set(struct ordered *value, struct error *err)
{
	int64_t count = (int64_t)count_of(value);
	int64_t index = value->change.first;
	struct tree_splice splice = {
	    .removed = 1, .inserted = value->change.elements};

	if (count == 0)
		return ordered_refuse(value, ELEMENTS_ABSENT);
	index = index < 0 ? index + count : index;
	if (index < 0 || index >= count)
		return ordered_refuse(value, ELEMENTS_NO_INDEX);
	splice.from = (uint64_t)index;
	note_middle(value);
	return ordered_splice(value, &splice, err);
}

/* LINSERT: the first element is the pivot, and the second is inserted. */
static enum status
insert(struct ordered *value, struct error *err)
{
	struct slice named = value->change.elements;
	struct list_matches found = {0};
	struct tree_splice splice = {0};
	struct element pivot;
	struct element element;
	enum status status;

	CHECK(element_take(&named, VALUE_LIST, &pivot));
	splice.inserted.data = named.data;
	CHECK(element_take(&named, VALUE_LIST, &element));
	splice.inserted.size = (size_t)(named.data - splice.inserted.data);
	status = list_search(value, pivot.member, 1, named, &found, err);
	if (status == STATUS_OK && found.count > 0) {
		splice.from = found.first + has(value, LIST_RIGHT);
		status = ordered_splice(value, &splice, err);
		note_middle(value);
	}
	ordered_reply_number(value,
	    found.count > 0           ? (int64_t)count_of(value)
		: count_of(value) > 0 ? -1
				      : 0);
	buffer_deinit(&found.ranks);
	return status;
}

static enum status
replace(struct ordered *value, struct error *err)
{
	const struct tree_splice splice = {.inserted = value->change.elements};

	value->is_changed = true;
	if (ordered_splice(value, &splice, err) != STATUS_OK)
		return err->code;
	ordered_reply_number(value, (int64_t)count_of(value));
	return STATUS_OK;
}

static enum status
run_operation(struct ordered *value, struct error *err)
{
	switch (value->change.op) {
	case ORDERED_PUT:
		return push(value, err);
	case ORDERED_TAKE:
		return take(value, err);
	case ORDERED_REMOVE:
		return remove_equal(value, err);
	case ORDERED_CUT:
		return trim(value, err);
	case ORDERED_SET:
		return set(value, err);
	case ORDERED_INSERT:
		return insert(value, err);
	case ORDERED_REPLACE:
		return replace(value, err);
	default:
		return STATUS_OK;
	}
}

const struct type_apply list_apply = {
    .apply = ordered_value_change,
    .skip = ordered_value_is_passed,
    .change = run_operation,
    .splice = tree_ends_splice,
};
