#include "common/engine/lsm/memtable/memtable_deadlines.h"

#include "common/base/heap.h"
#include "common/base/mem.h"

#define CAPACITY_MIN 64

static void
append(struct memtable_deadline_list *list,
    const struct memtable_deadline *deadline)
{
	if (list->count == list->capacity) {
		list->capacity =
		    list->capacity == 0 ? CAPACITY_MIN : 2 * list->capacity;
		list->all =
		    mem_resize(list->all, list->capacity * sizeof(*list->all));
	}
	list->all[list->count++] = *deadline;
}

static bool
is_earlier(const void *a, const void *b, const void *context)
{
	(void)context;
	return ((const struct memtable_deadline *)a)->deadline_ms <
	    ((const struct memtable_deadline *)b)->deadline_ms;
}

static const struct heap_order earliest_first = {
    .item_bytes = sizeof(struct memtable_deadline), .precedes = is_earlier};

static void
heap_add(struct memtable_deadline_list *heap,
    const struct memtable_deadline *deadline)
{
	append(heap, deadline);
	(void)heap_sift_up(
	    earliest_first, heap->all, heap->count - 1, deadline);
}

static void
heap_remove_first(struct memtable_deadline_list *heap)
{
	heap->count--;
	heap_sift_down(
	    earliest_first, heap->all, heap->count, 0, &heap->all[heap->count]);
}

void
memtable_deadlines_add(struct memtable_deadlines *deadlines,
    const struct memtable_deadline *deadline)
{
	struct memtable_deadline_list *queue = &deadlines->queue;

	if (deadline->deadline_ms >
	    deadlines->now_ms + MEMTABLE_DEADLINES_AHEAD_MS)
		return;
	if (deadlines->taken == queue->count)
		deadlines->taken = queue->count = 0;
	if (queue->count == 0 ||
	    queue->all[queue->count - 1].deadline_ms <= deadline->deadline_ms)
		append(queue, deadline);
	else
		heap_add(&deadlines->heap, deadline);
}

bool
memtable_deadlines_take(struct memtable_deadlines *deadlines, uint64_t now_ms,
    struct memtable_deadline *out)
{
	const struct memtable_deadline_list *queue = &deadlines->queue;
	struct memtable_deadline_list *heap = &deadlines->heap;
	const struct memtable_deadline *first = NULL;

	deadlines->now_ms = now_ms;
	if (deadlines->taken < queue->count)
		first = &queue->all[deadlines->taken];
	if (heap->count > 0 &&
	    (first == NULL || heap->all[0].deadline_ms < first->deadline_ms))
		first = &heap->all[0];
	if (first == NULL || first->deadline_ms > now_ms)
		return false;
	*out = *first;
	if (first == heap->all)
		heap_remove_first(heap);
	else
		deadlines->taken++;
	return true;
}

void
memtable_deadlines_deinit(struct memtable_deadlines *deadlines)
{
	mem_free(deadlines->queue.all);
	mem_free(deadlines->heap.all);
	*deadlines = (struct memtable_deadlines){0};
}
