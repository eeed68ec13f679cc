#include "common/loop/timer_heap.h"

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/heap.h"
#include "common/base/mem.h"

#define CAPACITY_MIN 16

static bool
is_before(const void *first, const void *second, const void *context)
{
	const struct timer_entry *a = first;
	const struct timer_entry *b = second;

	(void)context;
	if (a->deadline_ns != b->deadline_ns)
		return a->deadline_ns < b->deadline_ns;
	return a->order < b->order;
}

static void
note_place(const void *item, size_t index)
{
	*((const struct timer_entry *)item)->place = index + 1;
}

static const struct heap_order earliest_first = {
    .item_bytes = sizeof(struct timer_entry),
    .precedes = is_before,
    .on_store = note_place};

void
timer_heap_add(
    struct timer_heap *heap, uint64_t deadline_ns, size_t *place, void *owner)
{
	CHECK(*place == 0);
	heap->entries = array_reserve(heap->entries, heap->count,
	    &heap->capacity, CAPACITY_MIN, sizeof(*heap->entries));
	(void)heap_sift_up(earliest_first, heap->entries, heap->count++,
	    &(struct timer_entry){
		deadline_ns, heap->next_order++, place, owner});
}

void
timer_heap_remove(struct timer_heap *heap, size_t *place)
{
	size_t index = *place - 1;
	const struct timer_entry *last;

	CHECK(*place > 0 && index < heap->count);
	CHECK(heap->entries[index].place == place);
	*place = 0;
	heap->count--;
	if (index == heap->count)
		return;
	last = &heap->entries[heap->count];
	if (heap_sift_up(earliest_first, heap->entries, index, last) == index)
		heap_sift_down(
		    earliest_first, heap->entries, heap->count, index, last);
}

const struct timer_entry *
timer_heap_first(const struct timer_heap *heap)
{
	return heap->count == 0 ? NULL : &heap->entries[0];
}

void
timer_heap_deinit(struct timer_heap *heap)
{
	mem_free(heap->entries);
	*heap = (struct timer_heap){0};
}
