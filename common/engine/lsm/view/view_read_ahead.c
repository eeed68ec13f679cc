#include "common/engine/lsm/view/view_read_ahead.h"

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/view.h"

/*
 * A key needs an index page of each table before its own, and then its entry.
 * Index pages are few and soon in memory, so most keys need one round. The
 * limit is for pages that are evicted again at once.
 */
#define ROUNDS_MAX 4

/*
 * While the data is warm, one of this many keys is tried. It is a prime, so
 * that batches of a regular shape do not always offer the same kind of key.
 */
#define SAMPLE_KEYS 251u

/* After a miss this many keys are all tried. Rarer misses would not overlap. */
#define COLD_KEYS 512u

/* The keys whose pages are not requested yet. */
struct pending_keys {
	const struct memtable_query *queries[VIEW_PREFETCH_MAX];
	size_t count;
	bool was_cold; /* any key, in any round */
};

/*
 * Requests the next missing page of each key. It waits only for index pages,
 * and keeps their keys for the next round.
 */
static void
run_round(struct view *view, struct pending_keys *keys)
{
	struct table_misses misses, index_pages;
	struct table_misses *before = view_defer(view, &misses);
	struct error ignored;
	size_t kept = 0;

	table_misses_init(&index_pages);
	for (size_t i = 0; i < keys->count; i++) {
		struct entry entry;
		enum lookup found;

		table_misses_init(&misses);
		keys->was_cold |= view_find(view, keys->queries[i], &entry,
				      &found, &ignored) == STATUS_COLD;
		if (misses.has_index_page) {
			keys->queries[kept++] = keys->queries[i];
			table_misses_move(&misses, &index_pages);
		}
		table_misses_request(&misses);
		table_misses_deinit(&misses);
	}
	(void)view_defer(view, before);
	keys->count =
	    table_misses_read(&index_pages, &ignored) == STATUS_OK ? kept : 0;
	table_misses_deinit(&index_pages);
}

/* Returns true if a key was cold. */
static bool
request_pages(
    struct view *view, const struct memtable_query *queries, size_t count)
{
	struct pending_keys keys = {.count = count};

	for (size_t i = 0; i < count; i++)
		keys.queries[i] = &queries[i];
	for (unsigned round = 0; round < ROUNDS_MAX && keys.count > 0; round++)
		run_round(view, &keys);
	return keys.was_cold;
}

void
view_read_ahead(struct view_read_ahead *ahead, struct view *view,
    const struct memtable_query *queries, size_t count)
{
	CHECK(count <= VIEW_PREFETCH_MAX);
	if (LIKELY(ahead->cold_keys_left == 0)) {
		ahead->keys_since_sample += count;
		if (ahead->keys_since_sample < SAMPLE_KEYS)
			return;
		ahead->keys_since_sample -= SAMPLE_KEYS;
		if (!request_pages(view,
			&queries[count - 1 - ahead->keys_since_sample], 1))
			return;
		ahead->cold_keys_left = COLD_KEYS;
	}
	ahead->cold_keys_left = request_pages(view, queries, count)
	    ? COLD_KEYS
	    : (size_t)u64_excess(ahead->cold_keys_left, count);
}
