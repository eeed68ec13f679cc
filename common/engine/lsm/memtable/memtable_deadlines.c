#include "common/engine/lsm/memtable/memtable_deadlines.h"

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

static void
heap_add(struct memtable_deadline_list *heap,
    const struct memtable_deadline *deadline)
{
	size_t at = heap->count;

	append(heap, deadline);
	while (at > 0 &&
	    deadline->deadline_ms < heap->all[(at - 1) / 2].deadline_ms) {
		heap->all[at] = heap->all[(at - 1) / 2];
		at = (at - 1) / 2;
	}
	heap->all[at] = *deadline;
}

/* Replaces the first element with the last, and sifts that down. */
static void
heap_remove_first(struct memtable_deadline_list *heap)
{
	struct memtable_deadline *all = heap->all;
	struct memtable_deadline last = all[--heap->count];
	size_t at = 0;

	for (size_t child = 1; child < heap->count; child = 2 * at + 1) {
		if (child + 1 < heap->count &&
		    all[child + 1].deadline_ms < all[child].deadline_ms)
			child++;
		if (last.deadline_ms <= all[child].deadline_ms)
			break;
		all[at] = all[child];
		at = child;
	}
	all[at] = last;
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
