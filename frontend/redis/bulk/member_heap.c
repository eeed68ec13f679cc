#include "frontend/redis/bulk/member_heap.h"

#include "common/base/check.h"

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

static inline bool
precedes(const struct member_heap *heap, uint32_t a, uint32_t b)
{
	const struct slice *list = heap->members->list;

	return heap->scores[a] != heap->scores[b]
	    ? heap->scores[a] < heap->scores[b]
	    : slice_compare(list[a], list[b]) < 0;
}

static void
sift_down(struct member_heap *heap, uint32_t position)
{
	uint32_t *numbers = heap->numbers;
	uint32_t number = numbers[position];

	while (position < heap->count / 2) {
		uint32_t child = 2 * position + 1;

		child += child + 1 < heap->count &&
		    precedes(heap, numbers[child + 1], numbers[child]);
		if (!precedes(heap, numbers[child], number))
			break;
		numbers[position] = numbers[child];
		position = child;
	}
	numbers[position] = number;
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
