#include "tests/support/values/plain_ordered.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/sorted_set.h"

struct row {
	struct element *list;
	int64_t count;
};

/* Elements with room for as many more as the command has. */
static struct row
unpack(
    struct slice old, const struct ordered_change *change, struct arena *memory)
{
	struct packed packed = {.type = change->type};
	struct row row = {0};

	if (old.size > 0)
		CHECK(packed_open(old, &packed) && packed.type == change->type);
	row.list = arena_new(memory,
	    (packed.count + change->elements.size + 1) * sizeof(*row.list));
	while (packed_next(&packed, &row.list[row.count]))
		row.count++;
	return row;
}

static struct slice
pack(const struct row *row, enum value_type type, struct arena *memory)
{
	size_t size = 0;
	uint8_t *bytes;

	for (int64_t i = 0; i < row->count; i++)
		size += element_size(type, &row->list[i]);
	bytes = arena_new(memory, PACKED_HEAD_BYTES_MAX + size);
	size = PACKED_HEAD_BYTES_MAX;
	for (int64_t i = 0; i < row->count; i++)
		size += element_store(bytes + size, type, &row->list[i]);
	return packed_finish(bytes + PACKED_HEAD_BYTES_MAX,
	    size - PACKED_HEAD_BYTES_MAX, type, (uint32_t)row->count);
}

static void
remove_at(struct row *row, int64_t place)
{
	row->count--;
	memmove(row->list + place, row->list + place + 1,
	    (size_t)(row->count - place) * sizeof(*row->list));
}

static void
insert_at(struct row *row, int64_t place, struct element element)
{
	memmove(row->list + place + 1, row->list + place,
	    (size_t)(row->count - place) * sizeof(*row->list));
	row->list[place] = element;
	row->count++;
}

/* Pops the requested count from one end; false if none was removed. */
static bool
take(struct row *row, const struct ordered_change *change)
{
	bool is_last = (change->flags & TAKE_LAST) != 0;
	int64_t taken = 0;

	for (; taken < change->first && row->count > 0; taken++)
		remove_at(row, is_last ? row->count - 1 : 0);
	return taken > 0;
}

/* The place of an element that is equal, from an end on; -1 if none is. */
static int64_t
find(const struct row *row, struct slice member, bool is_last)
{
	int64_t step = is_last ? -1 : 1;

	for (int64_t i = is_last ? row->count - 1 : 0; i >= 0 && i < row->count;
	     i += step)
		if (slice_equal(row->list[i].member, member))
			return i;
	return -1;
}

/* Removes all outside, or inside, of a range of ranks; false if none goes. */
static bool
cut(struct row *row, const struct ordered_change *change, bool is_inside)
{
	int64_t before = row->count;
	int64_t first =
	    change->first < 0 ? change->first + before : change->first;
	int64_t last =
	    change->second < 0 ? change->second + before : change->second;

	for (int64_t i = before - 1; i >= 0; i--)
		if ((i >= first && i <= last) == is_inside)
			remove_at(row, i);
	return row->count < before;
}

static bool
change_list(struct row *row, const struct ordered_change *change)
{
	struct slice rest = change->elements;
	bool is_right = (change->flags & LIST_RIGHT) != 0;
	int64_t before = row->count;
	struct element element = {0};
	int64_t place = change->first;

	switch (change->op) {
	case ORDERED_PUT:
	case ORDERED_REPLACE:
		if ((change->flags & LIST_IF_PRESENT) != 0 && before == 0)
			return false;
		while (element_take(&rest, VALUE_LIST, &element))
			insert_at(row,
			    is_right || change->op == ORDERED_REPLACE
				? row->count
				: 0,
			    element);
		return row->count > before || change->op == ORDERED_REPLACE;
	case ORDERED_TAKE:
		return take(row, change);
	case ORDERED_REMOVE:
		CHECK(element_take(&rest, VALUE_LIST, &element));
		for (int64_t i = 0; (place = find(row, element.member,
					 change->first < 0)) >= 0 &&
		     (change->first == 0 || i < llabs(change->first));
		     i++)
			remove_at(row, place);
		return row->count < before;
	case ORDERED_CUT:
		return cut(row, change, false) || before > 0;
	case ORDERED_SET:
		CHECK(element_take(&rest, VALUE_LIST, &element));
		place += place < 0 ? before : 0;
		if (place < 0 || place >= before)
			return false;
		row->list[place] = element;
		return true;
	case ORDERED_INSERT:
		CHECK(element_take(&rest, VALUE_LIST, &element));
		place = find(row, element.member, false);
		CHECK(element_take(&rest, VALUE_LIST, &element));
		if (place >= 0)
			insert_at(row, place + is_right, element);
		return place >= 0;
	default:
		break;
	}
	return false;
}

static int
compare(const void *a, const void *b)
{
	return sorted_set_compare(a, b);
}

/* Gives a member that score; true if that is another. */
static bool
put_scored(struct row *row, const struct element *element, struct arena *memory,
    uint32_t flags)
{
	int64_t place = find(row, element->member, false);
	double score = score_load(element->value);
	double old = place < 0 ? 0 : score_load(row->list[place].value);
	uint8_t *bytes = arena_new(memory, SCORE_BYTES);

	if ((place < 0 && (flags & ZSET_IF_PRESENT) != 0) ||
	    (place >= 0 && (flags & ZSET_IF_ABSENT) != 0))
		return false;
	if (place >= 0 && (flags & ZSET_ADD) != 0)
		score += old;
	if (place >= 0 &&
	    (score == old || ((flags & ZSET_IF_GREATER) != 0 && score < old) ||
		((flags & ZSET_IF_LESS) != 0 && score > old)))
		return false;
	score_store(bytes, score == 0 ? 0 : score);
	if (place < 0)
		insert_at(row, place = row->count, *element);
	row->list[place].value = slice_of(bytes, SCORE_BYTES);
	return true;
}

/* Removes the elements between two scores, both included. */
static bool
cut_scores(struct row *row, const struct ordered_change *change)
{
	struct slice rest = change->elements;
	int64_t before = row->count;
	struct element from;
	struct element to;

	CHECK(element_take(&rest, VALUE_SORTED_SET, &from) &&
	    element_take(&rest, VALUE_SORTED_SET, &to));
	for (int64_t i = before - 1; i >= 0; i--)
		if (score_load(row->list[i].value) >= score_load(from.value) &&
		    score_load(row->list[i].value) <= score_load(to.value))
			remove_at(row, i);
	return row->count < before;
}

static bool
change_sorted_set(
    struct row *row, const struct ordered_change *change, struct arena *memory)
{
	struct slice rest = change->elements;
	bool is_new = change->op == ORDERED_REPLACE;
	int64_t before = row->count;
	bool has_changed = is_new;
	struct element element;
	int64_t place;

	switch (change->op) {
	case ORDERED_PUT:
	case ORDERED_REPLACE:
		while (element_take(&rest, VALUE_SORTED_SET, &element))
			has_changed |= put_scored(
			    row, &element, memory, is_new ? 0 : change->flags);
		if (row->count > 0)
			qsort(row->list, (size_t)row->count, sizeof(*row->list),
			    compare);
		return has_changed;
	case ORDERED_TAKE:
		return take(row, change);
	case ORDERED_REMOVE:
		while (element_take(&rest, VALUE_SORTED_SET, &element))
			if ((place = find(row, element.member, false)) >= 0)
				remove_at(row, place);
		return row->count < before;
	case ORDERED_CUT:
		return change->flags == 0 ? cut(row, change, true)
					  : cut_scores(row, change);
	default:
		return false;
	}
}

bool
plain_ordered_change(struct slice list, struct slice old, struct arena *memory,
    struct slice *out)
{
	struct ordered_change change;
	struct row row;
	bool has_changed;

	CHECK(ordered_open(list, &change));
	if (change.op == ORDERED_REPLACE)
		old = SLICE_EMPTY;
	row = unpack(old, &change, memory);
	has_changed = change.type == VALUE_LIST
	    ? change_list(&row, &change)
	    : change_sorted_set(&row, &change, memory);
	*out = pack(&row, change.type, memory);
	return has_changed;
}
