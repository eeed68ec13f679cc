#include "frontend/redis/bulk/member_heap.h"

#include "common/base/check.h"
#include "common/base/heap.h"

void
member_heap_init(struct member_heap *heap, const struct members *members,
    const double *scores, struct arena *memory)
{
	*heap = (struct member_heap){.members = members,
	    .scores = scores,
	    .numbers = arena_new(
		memory, (members->count + (size_t)1) * sizeof(uint32_t)),
	    .count = members->count,
	    .unordered_count = members->count / 2};
	for (uint32_t i = 0; i < heap->count; i++)
		heap->numbers[i] = i;
}

static bool
precedes(const void *first, const void *second, const void *context)
{
	const struct member_heap *heap = context;
	const struct slice *list = heap->members->list;
	uint32_t a = *(const uint32_t *)first;
	uint32_t b = *(const uint32_t *)second;

	return heap->scores[a] != heap->scores[b]
	    ? heap->scores[a] < heap->scores[b]
	    : slice_compare(list[a], list[b]) < 0;
}

static void
sift_down(struct member_heap *heap, uint32_t position)
{
	const struct heap_order order = {.item_bytes = sizeof(uint32_t),
	    .precedes = precedes,
	    .context = heap};
	uint32_t number = heap->numbers[position];

	heap_sift_down(order, heap->numbers, heap->count, position, &number);
}

bool
member_heap_order(struct member_heap *heap, uint32_t count)
{
	for (; count > 0 && heap->unordered_count > 0; count--)
		sift_down(heap, --heap->unordered_count);
	return heap->unordered_count == 0;
}

uint32_t
member_heap_pop(struct member_heap *heap)
{
	uint32_t least;

	CHECK(heap->count > 0 && heap->unordered_count == 0);
	least = heap->numbers[0];
	heap->numbers[0] = heap->numbers[--heap->count];
	sift_down(heap, 0);
	return least;
}
