#include "workers/indexer/search/match/top_list.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/heap.h"
#include "common/base/rng.h"
#include "common/codec/append.h"

#define CAPACITY_MIN 16U
#define SORTED_AT_ONCE_MAX 4096U
#define SORT_STEPS 12U /* for each of those */

void
top_list_deinit(struct top_list *list)
{
	mem_free(list->items);
	buffer_deinit(&list->pivots);
}

/* The two pointers allow for spare capacity, and for qsort_r(). */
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

static bool
follows(const void *a, const void *b, const void *context)
{
	const struct top_list *list = context;

	return list->compare(b, a, list->context) < 0;
}

/* The item waits in the spare place after the last one. */
static void
sift_down(const struct top_list *list, size_t index)
{
	const struct heap_order last_first = {.item_bytes = list->item_bytes,
	    .precedes = follows,
	    .context = list};
	void *spare = top_list_at(list, list->count);

	memcpy(spare, top_list_at(list, index), list->item_bytes);
	heap_sift_down(last_first, list->items, list->count, index, spare);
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
	list->items = array_reserve(list->items, list->count + 1,
	    &list->capacity, CAPACITY_MIN, list->item_bytes);
	memcpy(top_list_at(list, list->count++), item, list->item_bytes);
	if (list->count == list->count_max)
		for (size_t i = list->count / 2; i-- > 0;)
			sift_down(list, i);
	return false;
}

/* Moves a random item of the range to its final place, and returns that. */
static size_t
partition(struct top_list *list, size_t start, size_t end)
{
	struct rng rng = rng_seeded(start + end);
	size_t last = end - 1;

	swap(list, top_list_at(list, start + rng_below(&rng, end - start)),
	    top_list_at(list, last));
	for (size_t i = start; i < last && budget_yield(list->budget, 1); i++)
		if (precedes(list, i, last))
			swap(list, top_list_at(list, i),
			    top_list_at(list, start++));
	swap(list, top_list_at(list, start), top_list_at(list, last));
	return start;
}

/* An incremental quicksort: the items behind each pivot wait for later. */
static void
sort_next_range(struct top_list *list)
{
	struct buffer *pivots = &list->pivots;
	size_t start = list->sorted_end;
	size_t end = list->count;

	if (buffer_size(pivots) > 0) {
		pivots->end -= sizeof(uint64_t);
		end = u64_load(pivots->data + pivots->end);
	}
	while (end - start > SORTED_AT_ONCE_MAX && budget_is_ok(list->budget)) {
		u64_append(pivots, end);
		end = partition(list, start, end);
	}
	if (budget_yield(list->budget, SORT_STEPS * (end - start)))
		qsort_r(top_list_at(list, start), end - start, list->item_bytes,
		    list->compare, list->context);
	list->sorted_end = end + 1;
}

void *
top_list_next(struct top_list *list)
{
	if (list->yielded == list->count)
		return NULL;
	if (list->yielded == list->sorted_end)
		sort_next_range(list);
	return top_list_at(list, list->yielded++);
}
