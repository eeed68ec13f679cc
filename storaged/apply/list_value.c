/* What commands do to a list. */
#include "common/base/check.h"
#include "common/codec/append.h"
#include "storaged/apply/large_entries.h"
#include "storaged/apply/ordered_value.h"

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

/* What comes or goes elsewhere than at the ends: struct list_past. */
static void
note_middle(struct ordered *value)
{
	value->large.past.middle = value->step->sequence;
}

/*
 * Elements in a row, from the last to the first, and how many they are: as they
 * stand when each was pushed to the left.
 */
static struct slice
reverse(struct ordered *value, struct slice row, uint64_t *count)
{
	uint8_t *bytes = arena_new(value->step->memory, row.size + 1);
	uint8_t *at = bytes + row.size;
	struct slice rest = row;
	struct element element;

	for (*count = 0; rest.size > 0; ++*count) {
		const uint8_t *start = rest.data;
		size_t size;

		CHECK(element_take(&rest, VALUE_LIST, &element));
		size = (size_t)(rest.data - start);
		at -= size;
		memcpy(at, start, size);
	}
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
	uint64_t count;

	if (has(value, LIST_TAKEN) && value->step->taken->type != VALUE_LIST)
		return ordered_refuse(value, ELEMENTS_ABSENT);
	if (has(value, LIST_IF_PRESENT) && !value->step->present) {
		ordered_reply_number(value, 0);
		return STATUS_OK;
	}
	if (!is_right)
		splice.inserted = reverse(value, splice.inserted, &count);
	if (ordered_splice(value, &splice, err) != STATUS_OK)
		return err->code;
	if (is_right)
		past->pushed_right += count_of(value) - before;
	else
		past->pushed_left += count_of(value) - before;
	ordered_reply_number(value, (int64_t)count_of(value));
	return STATUS_OK;
}

/* What is moved within the list, which keeps its deadline even if it is all. */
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
	struct buffer removed = {0};
	struct slice elements;
	enum status status;

	status = ordered_remove(
	    value, is_right ? before - count : 0, count, &removed, err);
	elements = arena_dup(value->step->memory, buffer_slice(&removed));
	buffer_deinit(&removed);
	if (status != STATUS_OK)
		return status;
	if (is_right)
		elements = reverse(value, elements, &count);
	else
		value->large.past.popped_left += count;
	ordered_reply_taken(value, before, elements, count);
	return put_back(value, elements, err);
}

/*
 * LREM: so many from the left, or if that is negative from the right; 0: all.
 */
static enum status
remove_equal(struct ordered *value, struct error *err)
{
	bool is_backwards = value->change.first < 0;
	struct slice named = value->change.elements;
	struct buffer found = {0};
	struct element element;
	enum status status;
	struct slice ranks;

	CHECK(element_take(&named, VALUE_LIST, &element));
	status = list_search(
	    value, element.member, value->change.first, named, &found, err);
	ranks = buffer_slice(&found);
	ordered_reply_number(value, (int64_t)(ranks.size / sizeof(uint64_t)));
	/*
	 * From the greatest on: then those that are left stay where they are.
	 */
	while (status == STATUS_OK && ranks.size > 0) {
		uint64_t rank = u64_load(is_backwards
			? ranks.data
			: ranks.data + ranks.size - sizeof(rank));

		ranks.size -= sizeof(rank);
		if (is_backwards)
			ranks.data += sizeof(rank);
		status = ordered_remove(value, rank, 1, NULL, err);
		note_middle(value);
	}
	buffer_deinit(&found);
	return status;
}

/* LTRIM: what is from `first` to `second` stays; negative from the end. */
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
		return ordered_remove(value, 0, (uint64_t)count, NULL, err);
	/* As in Redis, it is a change for WATCH even if all stay. */
	if (first == 0 && last == count - 1)
		return ordered_touch(value, err);
	if (ordered_remove(value, (uint64_t)last + 1,
		(uint64_t)(count - 1 - last), NULL, err) != STATUS_OK)
		return err->code;
	value->large.past.popped_left += (uint64_t)first;
	return ordered_remove(value, 0, (uint64_t)first, NULL, err);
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

/* LINSERT: the second element beside the first that is equal to the first. */
static enum status
insert(struct ordered *value, struct error *err)
{
	struct slice named = value->change.elements;
	struct buffer found = {0};
	struct tree_splice splice = {0};
	struct element pivot;
	struct element element;
	enum status status;

	CHECK(element_take(&named, VALUE_LIST, &pivot));
	splice.inserted.data = named.data;
	CHECK(element_take(&named, VALUE_LIST, &element));
	splice.inserted.size = (size_t)(named.data - splice.inserted.data);
	status = list_search(value, pivot.member, 1, named, &found, err);
	if (status == STATUS_OK && buffer_size(&found) > 0) {
		splice.from = u64_load(buffer_slice(&found).data) +
		    has(value, LIST_RIGHT);
		status = ordered_splice(value, &splice, err);
		note_middle(value);
	}
	ordered_reply_number(value,
	    buffer_size(&found) > 0   ? (int64_t)count_of(value)
		: count_of(value) > 0 ? -1
				      : 0);
	buffer_deinit(&found);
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

enum status
list_value_change(struct ordered *value, struct error *err)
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
	case ORDERED_READ:
		break;
	}
	return STATUS_OK;
}
