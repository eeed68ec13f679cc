/*
 * heap - the two moves of a binary heap in an array. The item that precedes all
 * others is at index 0.
 *
 * Each move treats one index as vacant, and stores a copy of `item` there or in
 * its place in the order. `item` must not be among the heap's own items.
 *
 * The functions are always inlined, so a constant `struct heap_order` costs no
 * indirect calls.
 */
#ifndef COMMON_BASE_HEAP_H
#define COMMON_BASE_HEAP_H

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

struct heap_order {
	size_t item_bytes;
	bool (*precedes)(const void *a, const void *b, const void *context);
	const void *context;
	/* Called after an item has been stored at `index`. May be NULL. */
	void (*on_store)(const void *item, size_t index);
};

static inline __attribute__((always_inline)) void
heap_store(struct heap_order order, char *items, size_t index, const void *item)
{
	memcpy(items + index * order.item_bytes, item, order.item_bytes);
	if (order.on_store != NULL)
		order.on_store(item, index);
}

/* Stores the item at `index` or above. Returns where. */
static inline __attribute__((always_inline)) size_t
heap_sift_up(
    struct heap_order order, void *items, size_t index, const void *item)
{
	while (index > 0) {
		size_t parent = (index - 1) / 2;
		const char *above = (char *)items + parent * order.item_bytes;

		if (!order.precedes(item, above, order.context))
			break;
		heap_store(order, items, index, above);
		index = parent;
	}
	heap_store(order, items, index, item);
	return index;
}

/*
 * Stores the item at `index` or below, among `count` items. Does nothing if
 * `index` is not one of them, as after the removal of the last item.
 */
static inline __attribute__((always_inline)) void
heap_sift_down(struct heap_order order, void *items, size_t count, size_t index,
    const void *item)
{
	if (index >= count)
		return;
	while (index < count / 2) {
		size_t child = 2 * index + 1;
		const char *below = (char *)items + child * order.item_bytes;

		if (child + 1 < count &&
		    order.precedes(
			below + order.item_bytes, below, order.context)) {
			child++;
			below += order.item_bytes;
		}
		if (!order.precedes(below, item, order.context))
			break;
		heap_store(order, items, index, below);
		index = child;
	}
	heap_store(order, items, index, item);
}

#endif
