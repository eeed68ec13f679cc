/*
 * top_list - keeps the first items of an order, out of any number.
 *
 * Failure  Its memory is charged to the query's budget.
 */
#ifndef WORKERS_INDEXER_SEARCH_MATCH_TOP_LIST_H
#define WORKERS_INDEXER_SEARCH_MATCH_TOP_LIST_H

#include "common/base/buffer.h"
#include "workers/indexer/search/query/query_budget.h"

/* The owner sets the members up to `context`, and zeroes the rest. */
struct top_list {
	struct query_budget *budget;
	size_t item_bytes; /* a multiple of 8 */
	size_t count_max;
	int (*compare)(const void *a, const void *b, void *context);
	void *context;
	size_t count;
	size_t capacity;
	uint8_t *items; /* a heap, once the list is full */
	size_t yielded;
	size_t sorted_end; /* the items before it are in their final places */
	struct buffer pivots; /* the ends of the unsorted ranges, as a stack */
};

void top_list_deinit(struct top_list *list);

/* Call once for a list that ends before its query does. */
void top_list_refund(const struct top_list *list);

static inline void *
top_list_at(const struct top_list *list, size_t index)
{
	return list->items + index * list->item_bytes;
}

/* Returns the item that a new one must precede; NULL if the list has room. */
static inline const void *
top_list_last(const struct top_list *list)
{
	return list->count == list->count_max ? list->items : NULL;
}

/* Returns true if an item was dropped, which is then in *item. */
bool top_list_offer(struct top_list *list, void *item);

/*
 * Returns the next item in order, or NULL. None may be offered afterwards. Each
 * call sorts only as far as it must, so that other queries get their turns.
 */
void *top_list_next(struct top_list *list);

#endif
