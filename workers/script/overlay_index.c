/*
 * The written keys of the overlay in key order, for SCAN and for finding the
 * parts of a collection.
 *
 * Most scripts never need an order, so a write only appends to an array. A
 * visit sorts the new keys as a run, together with those earlier runs that are
 * not much longer, as a tiered compaction does. So a script that alternates
 * between SCAN and writes sorts each key a logarithmic number of times.
 */
#include <stdlib.h>

#include "common/base/mem.h"
#include "workers/script/overlay_private.h"

#define CAPACITY_MIN 64u

void
overlay_index_add(struct overlay *overlay, struct overlay_key *key)
{
	struct overlay_index *index = &overlay->index;

	if (key->is_indexed)
		return;
	if (index->count == index->capacity) {
		index->capacity = 2 * index->capacity + CAPACITY_MIN;
		index->keys = mem_resize(
		    index->keys, index->capacity * sizeof(*index->keys));
	}
	index->keys[index->count++] = (uint32_t)(key - overlay->keys);
	key->is_indexed = true;
}

static int
compare_key(const struct overlay_key *key, unsigned database, struct slice name)
{
	if (key->database != database)
		return key->database < database ? -1 : 1;
	return slice_compare(key->name, name);
}

static int
compare_indexes(const void *a, const void *b, void *context)
{
	const struct overlay_key *keys = context;
	const struct overlay_key *other = &keys[*(const uint32_t *)b];

	return compare_key(
	    &keys[*(const uint32_t *)a], other->database, other->name);
}

static uint32_t
run_start(const struct overlay_index *index, uint32_t run)
{
	return run == 0 ? 0 : index->run_ends[run - 1];
}

static void
sort_new_keys(struct overlay *overlay)
{
	struct overlay_index *index = &overlay->index;
	uint32_t start = run_start(index, index->run_count);

	if (start == index->count)
		return;
	while (index->run_count > 0 &&
	    start - run_start(index, index->run_count - 1) <=
		2 * (index->count - start))
		start = run_start(index, --index->run_count);
	qsort_r(index->keys + start, index->count - start, sizeof(*index->keys),
	    compare_indexes, overlay->keys);
	index->run_ends[index->run_count++] = index->count;
}

/* Returns the position of the run's first key that is not less than `name`. */
static uint32_t
seek(const struct overlay *overlay, uint32_t run, unsigned database,
    struct slice name)
{
	const struct overlay_index *index = &overlay->index;
	uint32_t low = run_start(index, run);
	uint32_t high = index->run_ends[run];

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (compare_key(&overlay->keys[index->keys[middle]], database,
			name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void
overlay_index_visit(struct overlay *overlay, unsigned database,
    const struct key_range *range,
    void (*visit)(void *context, const struct overlay_key *key), void *context)
{
	const struct overlay_index *index = &overlay->index;

	sort_new_keys(overlay);
	for (uint32_t run = 0; run < index->run_count; run++) {
		uint32_t end = seek(overlay, run,
		    range->end.size == 0 ? database + 1 : database, range->end);

		for (uint32_t at = seek(overlay, run, database, range->start);
		     at < end; at++)
			visit(context, &overlay->keys[index->keys[at]]);
	}
}
