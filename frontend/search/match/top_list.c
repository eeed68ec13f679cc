#include "frontend/search/match/top_list.h"

#include <stdlib.h>

#include "common/base/array.h"

#define CAPACITY_MIN 16U

void
top_list_deinit(struct top_list *list)
{
	mem_free(list->items);
}

/* Sorting takes up to two pointers for each item. */
static size_t
item_cost(const struct top_list *list)
{
	return list->item_bytes + 2 * sizeof(void *);
}

void
top_list_refund(const struct top_list *list)
{
	budget_refund(list->budget, list->count * item_cost(list));
}

static void
swap(const struct top_list *list, uint8_t *a, uint8_t *b)
{
	for (size_t i = 0; i < list->item_bytes; i += sizeof(uint64_t)) {
		uint64_t word;

		memcpy(&word, a + i, sizeof(word));
		memcpy(a + i, b + i, sizeof(word));
		memcpy(b + i, &word, sizeof(word));
	}
}

static bool
precedes(const struct top_list *list, size_t a, size_t b)
{
	return list->compare(top_list_at(list, a), top_list_at(list, b),
		   list->context) < 0;
}

static void
sift_down(const struct top_list *list, size_t parent)
{
	for (size_t child = 2 * parent + 1; child < list->count;
	     child = 2 * parent + 1) {
		child +=
		    child + 1 < list->count && precedes(list, child, child + 1);
		if (!precedes(list, parent, child))
			return;
		swap(list, top_list_at(list, parent), top_list_at(list, child));
		parent = child;
	}
}

bool
top_list_offer(struct top_list *list, void *item)
{
	if (list->count == list->count_max) {
		if (list->count > 0 &&
		    list->compare(item, list->items, list->context) < 0) {
			swap(list, item, list->items);
			sift_down(list, 0);
		}
		return true;
	}
	if (!budget_charge(list->budget, item_cost(list)))
		return true;
	list->items = array_reserve(list->items, list->count, &list->capacity,
	    CAPACITY_MIN, list->item_bytes);
	memcpy(top_list_at(list, list->count++), item, list->item_bytes);
	if (list->count == list->count_max)
		for (size_t i = list->count / 2; i-- > 0;)
			sift_down(list, i);
	return false;
}

/* Millions of items take seconds, during which the worker must stay alive. */
static int
compare_in_time(const void *a, const void *b, void *context)
{
	const struct top_list *list = context;

	return budget_spend(list->budget, 1)
	    ? list->compare(a, b, list->context)
	    : 0;
}

void
top_list_sort(struct top_list *list)
{
	if (list->count > 0)
		qsort_r(list->items, list->count, list->item_bytes,
		    compare_in_time, list);
}
