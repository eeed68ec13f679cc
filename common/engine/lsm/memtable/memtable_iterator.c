#include <inttypes.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/base/heap.h"
#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/engine/lsm/memtable/memtable_map.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/key_digest.h"

/* How many nodes ahead of its turn a key is fetched from memory. */
#define PREFETCH_COUNT 4

/* A flush fetches the start of a value this many nodes ahead. */
#define VALUE_AHEAD 1
#define VALUE_PREFETCH_BYTES_MAX 512

#define CURSORS_MAX (MEMTABLE_RUNS_MAX + 1)

/* A place in one run, or in the sorted tail. */
struct cursor {
	uint64_t digest; /* of the key, behind the iterator's prefix */
	struct slice key;
	const uint32_t *at;
	uint32_t left; /* nodes, this one included */
};

/* A run, checked: `nodes` to `nodes + count` lies within the mapping. */
struct run_view {
	const uint64_t *fences; /* NULL: the tail, which has none */
	const uint32_t *nodes;
	uint32_t count;
	uint32_t prefix_size;
};

/* A search in a run on its way: nodes, or fences, `low` to `low + size`. */
struct search {
	uint64_t digest;
	uint32_t low;
	uint32_t size;
};

struct memtable_iterator {
	struct iterator base;
	const struct memtable_reader *map;
	uint64_t sequence_max;
	const struct buffer *bound; /* borrowed; NULL: none */
	struct buffer copy; /* of a part's value */
	bool is_damaged;
	uint32_t covered; /* the newest node that the order covers */
	size_t covered_prefix_size; /* in common to all keys it covers */
	size_t prefix_size; /* in common to all keys */
	uint32_t run_count;
	uint32_t cursor_count;
	ptrdiff_t step; /* from a node to the next one: 1, or -1 backwards */
	uint64_t flip; /* of the cursors' digests: all ones backwards */
	uint32_t tail[MEMTABLE_TAIL_COUNT];
	struct run_view runs[CURSORS_MAX];
	struct cursor cursors[CURSORS_MAX]; /* a heap, the next key on top */
};

static enum status __attribute__((noinline, cold))
damaged(struct memtable_iterator *it, struct error *err)
{
	it->base.valid = false;
	return error_set(err, STATUS_CORRUPT,
	    "memtable %" PRIu64 ": the sort order is damaged", it->map->number);
}

/* Fills in *view for the run at `offset`. */
static bool
run_open(
    const struct memtable_reader *map, uint32_t offset, struct run_view *view)
{
	const struct memtable_run *run = memtable_map_at(map, offset);

	if (run == NULL || run->count == 0 ||
	    run->count % MEMTABLE_FENCE_EVERY != 0 ||
	    !memtable_map_holds(
		map, (const uint8_t *)run, memtable_run_bytes(run->count)))
		return false;
	view->fences = run->fences;
	view->nodes =
	    (const uint32_t *)(run->fences + run->count / MEMTABLE_FENCE_EVERY);
	view->count = run->count;
	view->prefix_size = run->prefix_size;
	return true;
}

/* Opens the runs of the order at `offset`. */
static bool
order_open(struct memtable_iterator *it, uint32_t offset)
{
	const struct memtable_order *order = memtable_map_at(it->map, offset);

	if (order == NULL || order->run_count > MEMTABLE_RUNS_MAX ||
	    !memtable_map_holds(it->map, (const uint8_t *)order,
		offsetof(struct memtable_order, runs) +
		    order->run_count * sizeof(order->runs[0])))
		return false;
	for (uint32_t i = 0; i < order->run_count; i++) {
		if (!run_open(it->map, order->runs[i], &it->runs[i]))
			return false;
	}
	it->run_count = order->run_count;
	it->prefix_size = order->prefix_size;
	it->covered_prefix_size = order->prefix_size;
	it->covered = order->newest_covered;
	return true;
}

/* Puts the tail's nodes in the order of their keys. */
static void
tail_sort(struct memtable_iterator *it, struct slice *keys, uint32_t count)
{
	for (uint32_t i = 1; i < count; i++) {
		struct slice key = keys[i];
		uint32_t node = it->tail[i];
		uint32_t to = i;

		for (; to > 0 && slice_compare(key, keys[to - 1]) < 0; to--) {
			keys[to] = keys[to - 1];
			it->tail[to] = it->tail[to - 1];
		}
		keys[to] = key;
		it->tail[to] = node;
	}
}

/* Collects the nodes newer than those covered, up to `newest`, as one run. */
static bool
tail_open(struct memtable_iterator *it, uint32_t newest)
{
	uint32_t covered = it->covered;
	struct slice keys[MEMTABLE_TAIL_COUNT];
	struct slice key;
	uint32_t count = 0;

	if (newest <= covered)
		return true;
	if (!memtable_map_key(it->map, newest, &key))
		return false;
	if (covered == 0)
		it->prefix_size = key.size;
	else if (!memtable_map_key(it->map, covered, &key))
		return false;
	for (uint32_t node = newest; node > covered; count++) {
		const struct memtable_node *bytes;

		if (count == MEMTABLE_TAIL_COUNT ||
		    !memtable_map_key(it->map, node, &keys[count]))
			return false;
		it->prefix_size =
		    text_common_size(key, keys[count], it->prefix_size);
		it->tail[count] = node;
		bytes = memtable_map_at(it->map, node);
		if (bytes->previous >= node || bytes->previous < covered)
			return false;
		node = bytes->previous;
	}
	tail_sort(it, keys, count);
	it->runs[it->run_count++] = (struct run_view){NULL, it->tail, count, 0};
	return true;
}

/* How `key` stands to all keys that begin with `prefix`. */
static int
prefix_compare(struct slice key, struct slice prefix)
{
	if (key.size > prefix.size)
		key.size = prefix.size;
	return slice_compare(key, prefix);
}

/*
 * Starts a search in `run`: over all its fences, or over no fences at one end
 * of the run when `key` lies outside of the run's prefix. `covered` is how it
 * stands to the prefix that all runs share, and mostly all there is to know.
 */
static bool
search_start(const struct memtable_iterator *it, const struct run_view *run,
    struct slice key, int covered, struct search *search)
{
	struct slice first;

	if (covered == 0 && run->prefix_size > it->covered_prefix_size) {
		if (!memtable_map_key(it->map, run->nodes[0], &first) ||
		    first.size < run->prefix_size)
			return false;
		first.size = run->prefix_size;
		covered = prefix_compare(key, first);
	}
	search->digest = key_digest(key, run->prefix_size);
	search->low = covered <= 0 ? 0 : run->count / MEMTABLE_FENCE_EVERY;
	search->size = covered == 0 ? run->count / MEMTABLE_FENCE_EVERY : 0;
	return true;
}

/*
 * Finds in each run the first fence with a digest not less than the key's.
 * The searches go on in turn, a step each: they do not depend on one another,
 * so that the processor waits for the memory of all of them at once.
 */
static void
search_fences(const struct memtable_iterator *it, struct search *searches)
{
	bool is_open = true;

	while (is_open) {
		is_open = false;
		for (uint32_t i = 0; i < it->run_count; i++) {
			struct search *search = &searches[i];
			uint32_t half = (search->size + 1) / 2;
			bool is_less;

			if (search->size == 0)
				continue;
			is_less = it->runs[i].fences[search->low + half - 1] <
			    search->digest;
			search->low += is_less ? half : 0;
			search->size = is_less ? search->size - half : half - 1;
			is_open |= search->size > 0;
		}
	}
}

/* Goes on from fences to the nodes that they leave, and fetches these. */
static void
search_nodes(const struct memtable_iterator *it, const struct run_view *run,
    struct search *search)
{
	uint32_t fence_count = run->count / MEMTABLE_FENCE_EVERY;
	uint32_t fence = search->low;
	uint32_t high;

	search->low = fence == 0 ? 0 : (fence - 1) * MEMTABLE_FENCE_EVERY + 1;
	/* Keys with the same digest may go on over many fences. */
	while (fence < fence_count && run->fences[fence] == search->digest)
		fence++;
	high = fence == fence_count ? run->count : fence * MEMTABLE_FENCE_EVERY;
	search->size = high - search->low;
	if (search->size > MEMTABLE_FENCE_EVERY)
		return;
	for (uint32_t i = search->low; i <= high && i < run->count; i++)
		__builtin_prefetch(memtable_map_at(it->map, run->nodes[i]));
}

/* Ends a search: *out is the first node with a key >= `key`. */
static bool
search_end(const struct memtable_iterator *it, const struct run_view *run,
    const struct search *search, struct slice key, uint32_t *out)
{
	uint32_t low = search->low;
	uint32_t high = low + search->size;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;
		struct slice at;

		if (!memtable_map_key(it->map, run->nodes[middle], &at))
			return false;
		if (slice_compare(at, key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*out = low;
	return true;
}

/* Finds in all runs where the first key >= `key` is. */
static bool
search_runs(const struct memtable_iterator *it, struct slice key,
    struct search *searches)
{
	int covered = 0;
	struct slice prefix;

	/* Backwards that is no bound: all nodes are before it. */
	if (it->base.is_reverse && key.size == 0) {
		for (uint32_t i = 0; i < it->run_count; i++)
			searches[i] = (struct search){.low = it->runs[i].count};
		return true;
	}
	if (it->covered != 0) {
		if (!memtable_map_key(it->map, it->covered, &prefix) ||
		    prefix.size < it->covered_prefix_size)
			return false;
		prefix.size = it->covered_prefix_size;
		covered = prefix_compare(key, prefix);
	}
	for (uint32_t i = 0; i < it->run_count; i++) {
		const struct run_view *run = &it->runs[i];

		searches[i] = (struct search){0};
		if (run->fences != NULL &&
		    !search_start(it, run, key, covered, &searches[i]))
			return false;
	}
	search_fences(it, searches);
	for (uint32_t i = 0; i < it->run_count; i++) {
		const struct run_view *run = &it->runs[i];

		if (run->fences != NULL)
			search_nodes(it, run, &searches[i]);
		else
			searches[i].size = run->count;
	}
	return true;
}

/* Reads the key under a cursor that is not at its end. */
static bool
cursor_load(const struct memtable_iterator *it, struct cursor *cursor)
{
	if (UNLIKELY(!memtable_map_key(it->map, *cursor->at, &cursor->key)))
		return false;
	cursor->digest = key_digest(cursor->key, it->prefix_size) ^ it->flip;
	if (cursor->left > PREFETCH_COUNT) {
		const uint8_t *later = memtable_map_at(
		    it->map, cursor->at[PREFETCH_COUNT * it->step]);

		/* A small entry mostly begins a second line. */
		if (LIKELY(later != NULL)) {
			__builtin_prefetch(later);
			__builtin_prefetch(later + MEMTABLE_LINE_BYTES);
		}
	}
	return true;
}

/* How `key` lies to `other` on the way: < 0 before it, > 0 behind. */
static inline int
way_compare(
    const struct memtable_iterator *it, struct slice key, struct slice other)
{
	return it->base.is_reverse ? slice_compare(other, key)
				   : slice_compare(key, other);
}

static bool
cursor_before(const void *first, const void *second, const void *it)
{
	const struct cursor *a = first;
	const struct cursor *b = second;

	if (LIKELY(a->digest != b->digest))
		return a->digest < b->digest;
	return way_compare(it, a->key, b->key) < 0;
}

/* Lets the cursor at `index` sink to where the heap is in order again. */
static void
sink(struct memtable_iterator *it, uint32_t index)
{
	const struct heap_order order = {.item_bytes = sizeof(struct cursor),
	    .precedes = cursor_before,
	    .context = it};
	struct cursor moving = it->cursors[index];

	heap_sift_down(order, it->cursors, it->cursor_count, index, &moving);
}

/*
 * A flush copies every value, and these are scattered over the memtable. The
 * size of the last one is the estimate for the next.
 */
static void
prefetch_value(const struct memtable_iterator *it, const struct cursor *cursor)
{
	size_t size = it->base.entry.value.size + MEMTABLE_LINE_BYTES;

	if (cursor->left > VALUE_AHEAD)
		memtable_map_prefetch_version(it->map,
		    cursor->at[VALUE_AHEAD * it->step],
		    size < VALUE_PREFETCH_BYTES_MAX ? size
						    : VALUE_PREFETCH_BYTES_MAX);
}

/* Moves the top cursor one node on. */
static bool
step(struct memtable_iterator *it)
{
	struct cursor *top = &it->cursors[0];

	if (--top->left == 0) {
		*top = it->cursors[--it->cursor_count];
	} else {
		top->at += it->step;
		if (!cursor_load(it, top))
			return false;
		/* Readers of a snapshot may want only a few keys. */
		if (it->sequence_max == UINT64_MAX)
			prefetch_value(it, top);
	}
	if (it->cursor_count > 1)
		sink(it, 0);
	return true;
}

static bool
is_beyond_bound(const struct memtable_iterator *it, struct slice key)
{
	return it->bound != NULL && buffer_size(it->bound) > 0 &&
	    (slice_compare(key, buffer_slice(it->bound)) < 0) ==
	    it->base.is_reverse;
}

/*
 * Shows the first entry, from the top cursor on, that may be seen. Its key
 * must lie behind `last` (empty: there is none): an order that turns round
 * would make a table that nobody can search.
 */
static enum status
show(struct memtable_iterator *it, struct slice last, struct error *err)
{
	bool visible = false;

	it->base.valid = false;
	while (it->cursor_count > 0) {
		const struct cursor *top = &it->cursors[0];
		const struct memtable_node *node =
		    memtable_map_at(it->map, *top->at);

		if (UNLIKELY(!memtable_map_version(it->map,
			memtable_node_start(node), it->sequence_max,
			&it->base.entry, &visible)) &&
		    memtable_map_part(it->map, memtable_node_start(node),
			it->sequence_max, &it->copy, &it->base.entry, &visible,
			err) != STATUS_OK)
			return err->code == STATUS_UNAVAILABLE &&
				is_beyond_bound(it, top->key)
			    ? STATUS_OK
			    : err->code;
		if (visible && last.size > 0 &&
		    way_compare(it, top->key, last) <= 0)
			return damaged(it, err);
		if (visible) {
			it->base.entry.key = top->key;
			it->base.valid = true;
			break;
		}
		if (!step(it))
			return damaged(it, err);
	}
	return STATUS_OK;
}

static enum status
memtable_seek(struct iterator *base, struct slice key, struct error *err)
{
	struct memtable_iterator *it = (struct memtable_iterator *)base;
	struct search searches[CURSORS_MAX];

	it->cursor_count = 0;
	it->step = base->is_reverse ? -1 : 1;
	it->flip = base->is_reverse ? UINT64_MAX : 0;
	if (it->is_damaged || !search_runs(it, key, searches))
		return damaged(it, err);
	for (uint32_t i = 0; i < it->run_count; i++) {
		const struct run_view *run = &it->runs[i];
		struct cursor *cursor = &it->cursors[it->cursor_count];
		uint32_t place;

		if (!search_end(it, run, &searches[i], key, &place))
			return damaged(it, err);
		cursor->left = base->is_reverse ? place : run->count - place;
		if (cursor->left == 0)
			continue;
		cursor->at = run->nodes + place - base->is_reverse;
		if (!cursor_load(it, cursor))
			return damaged(it, err);
		it->cursor_count++;
	}
	for (uint32_t i = it->cursor_count / 2; i-- > 0;)
		sink(it, i);
	/* Backwards the bound itself is none of them. */
	return show(it, base->is_reverse ? key : SLICE_EMPTY, err);
}

static enum status
memtable_next(struct iterator *base, struct error *err)
{
	struct memtable_iterator *it = (struct memtable_iterator *)base;
	struct slice last = base->entry.key;

	CHECK(base->valid);
	if (!step(it))
		return damaged(it, err);
	return show(it, last, err);
}

static void
memtable_close(struct iterator *base)
{
	buffer_deinit(&((struct memtable_iterator *)base)->copy);
	mem_free(base);
}

struct iterator *
memtable_iterator_create(
    const struct memtable_reader *reader, uint64_t sequence_max)
{
	static const struct iterator_ops ops = {
	    .seek = memtable_seek,
	    .next = memtable_next,
	    .close = memtable_close,
	};
	struct memtable_iterator *it = mem_resize(NULL, sizeof(*it));

	it->base = (struct iterator){.ops = &ops};
	it->map = reader;
	it->bound = NULL;
	it->copy = (struct buffer){0};
	memtable_iterator_renew(&it->base, sequence_max);
	return &it->base;
}

void
memtable_iterator_renew(struct iterator *base, uint64_t sequence_max)
{
	struct memtable_iterator *it = (struct memtable_iterator *)base;
	uint32_t newest;
	uint32_t order;

	base->valid = false;
	it->sequence_max = sequence_max;
	it->covered = 0;
	it->covered_prefix_size = 0;
	it->prefix_size = 0;
	it->run_count = 0;
	it->cursor_count = 0;
	it->is_damaged = false;
	/* In this turn; memtable_reader.h says why. */
	newest = atomic_load_explicit(
	    &it->map->header->newest_node, memory_order_acquire);
	order =
	    atomic_load_explicit(&it->map->header->order, memory_order_acquire);
	if ((order != 0 && !order_open(it, order)) || !tail_open(it, newest))
		it->is_damaged = true;
}

void
memtable_iterator_bound(struct iterator *base, const struct buffer *bound)
{
	((struct memtable_iterator *)base)->bound = bound;
}

uint64_t
memtable_iterator_key_count(const struct iterator *base)
{
	const struct memtable_iterator *it =
	    (const struct memtable_iterator *)base;
	uint64_t count = 0;

	for (uint32_t i = 0; i < it->run_count; i++)
		count += it->runs[i].count;
	return count;
}

enum status
memtable_iterator_sample(struct iterator *base, uint64_t random,
    struct entry *out, enum lookup *found, struct error *err)
{
	struct memtable_iterator *it = (struct memtable_iterator *)base;
	const struct run_view *run = it->runs;
	uint64_t count = memtable_iterator_key_count(base);
	const struct memtable_node *node;
	uint64_t rank;
	bool is_visible;

	*found = LOOKUP_ABSENT;
	if (count == 0)
		return STATUS_OK;
	for (rank = random % count; rank >= run->count; run++)
		rank -= run->count;
	if (!memtable_map_key(it->map, run->nodes[rank], &out->key))
		return damaged(it, err);
	node = memtable_map_at(it->map, run->nodes[rank]);
	if (!memtable_map_version(it->map, memtable_node_start(node),
		it->sequence_max, out, &is_visible) &&
	    memtable_map_part(it->map, memtable_node_start(node),
		it->sequence_max, &it->copy, out, &is_visible,
		err) != STATUS_OK)
		return err->code;
	if (is_visible)
		*found = LOOKUP_FOUND;
	return STATUS_OK;
}
