#include "common/engine/lsm/record/range_set.h"

#include <stdlib.h>

#include "common/base/array.h"
#include "common/base/check.h"
#include "common/base/heap.h"
#include "common/base/mem.h"

/* Ranges that cover the place where the sealing sweep stands, newest on top. */
struct sweep {
	const struct range_tombstone **heap;
	size_t count;
};

void
range_set_add(struct range_set *set, const struct range_tombstone *range)
{
	CHECK(range->sequence > 0);
	if (range->end.size > 0 && slice_compare(range->start, range->end) >= 0)
		return;
	set->ranges = array_reserve(set->ranges, set->range_count,
	    &set->range_capacity, 8, sizeof(set->ranges[0]));
	set->ranges[set->range_count++] =
	    (struct range_tombstone){arena_dup(&set->arena, range->start),
		arena_dup(&set->arena, range->end), range->sequence};
	set->is_unsealed = true;
}

static bool
is_newer(const void *a, const void *b, const void *context)
{
	(void)context;
	return (*(const struct range_tombstone *const *)a)->sequence >
	    (*(const struct range_tombstone *const *)b)->sequence;
}

static const struct heap_order newest_first = {
    .item_bytes = sizeof(struct range_tombstone *), .precedes = is_newer};

static void
sweep_push(struct sweep *sweep, const struct range_tombstone *range)
{
	(void)heap_sift_up(newest_first, sweep->heap, sweep->count++, &range);
}

static void
sweep_pop(struct sweep *sweep)
{
	sweep->count--;
	heap_sift_down(newest_first, sweep->heap, sweep->count, 0,
	    &sweep->heap[sweep->count]);
}

static int
compare_starts(const void *a, const void *b)
{
	const struct range_tombstone *x = a;
	const struct range_tombstone *y = b;

	return slice_compare(x->start, y->start);
}

/*
 * Finds the next key at which the newest range may change: the start of `next`,
 * which may be NULL, or the end of the newest. Returns false if there is none.
 */
static bool
sweep_next_bound(const struct sweep *sweep, const struct range_tombstone *next,
    struct slice *out)
{
	*out = sweep->count > 0 ? sweep->heap[0]->end : SLICE_EMPTY;
	if (next == NULL)
		return out->size > 0;
	if (out->size == 0 || slice_compare(next->start, *out) < 0)
		*out = next->start;
	return true;
}

static void
add_piece(struct range_set *set, struct slice start, uint64_t sequence)
{
	uint64_t before = set->piece_count == 0
	    ? 0
	    : set->pieces[set->piece_count - 1].sequence;

	if (sequence != before)
		set->pieces[set->piece_count++] =
		    (struct range_piece){start, sequence};
}

void
range_set_seal(struct range_set *set)
{
	size_t count = set->range_count;
	struct sweep sweep = {0};
	struct slice bound;
	size_t started = 0;

	if (!set->is_unsealed)
		return;
	qsort(set->ranges, count, sizeof(set->ranges[0]), compare_starts);
	sweep.heap = mem_new_array(count, sizeof(sweep.heap[0]));
	set->pieces =
	    mem_resize(set->pieces, 2 * count * sizeof(set->pieces[0]));
	set->piece_count = 0;
	while (sweep_next_bound(
	    &sweep, started < count ? &set->ranges[started] : NULL, &bound)) {
		while (started < count &&
		    slice_compare(set->ranges[started].start, bound) <= 0)
			sweep_push(&sweep, &set->ranges[started++]);
		/* One that has ended below a newer one waits for its turn. */
		while (sweep.count > 0 && sweep.heap[0]->end.size > 0 &&
		    slice_compare(sweep.heap[0]->end, bound) <= 0)
			sweep_pop(&sweep);
		add_piece(
		    set, bound, sweep.count == 0 ? 0 : sweep.heap[0]->sequence);
	}
	mem_free(sweep.heap);
	set->is_unsealed = false;
}

/* How many pieces start at or before the key. */
static size_t
pieces_until(const struct range_set *set, struct slice key)
{
	size_t low = 0;
	size_t high = set->piece_count;

	CHECK(!set->is_unsealed);
	/* Most keys lie in front of what was deleted of other databases. */
	if (high == 0 || slice_compare(key, set->pieces[0].start) < 0)
		return 0;
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (slice_compare(set->pieces[middle].start, key) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

uint64_t
range_set_cover(const struct range_set *set, struct slice key)
{
	size_t count = pieces_until(set, key);

	return count == 0 ? 0 : set->pieces[count - 1].sequence;
}

void
range_set_find(
    const struct range_set *set, struct slice key, struct range_tombstone *out)
{
	size_t count = pieces_until(set, key);

	*out = (struct range_tombstone){0};
	if (count > 0) {
		out->start = set->pieces[count - 1].start;
		out->sequence = set->pieces[count - 1].sequence;
	}
	if (count < set->piece_count)
		out->end = set->pieces[count].start;
}

bool
range_set_next(
    const struct range_set *set, size_t *index, struct range_tombstone *out)
{
	CHECK(!set->is_unsealed);
	for (; *index < set->piece_count; (*index)++) {
		const struct range_piece *piece = &set->pieces[*index];

		if (piece->sequence == 0)
			continue;
		out->start = piece->start;
		out->end = *index + 1 < set->piece_count ? piece[1].start
							 : SLICE_EMPTY;
		out->sequence = piece->sequence;
		(*index)++;
		return true;
	}
	return false;
}

void
range_set_deinit(struct range_set *set)
{
	arena_deinit(&set->arena);
	mem_free(set->ranges);
	mem_free(set->pieces);
	*set = (struct range_set){0};
}
