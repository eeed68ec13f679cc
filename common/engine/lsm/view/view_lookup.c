/*
 * A lookup asks the sources of a view from the newest to the oldest, and stops
 * at the first entry of its key. Most of its time is spent waiting for memory,
 * so the lookups of a pipeline are prepared together.
 */
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/engine/lsm/table/table_format.h"
#include "common/engine/lsm/view/view.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/os/bus_guard.h"

/* One guarded lookup. */
struct view_request {
	struct view *view;
	const struct memtable_query *query;
	struct entry *out;
	enum lookup found;
	uint64_t prefix; /* of the key */
};

/* The lookups that are prepared together. */
struct view_group {
	struct view *view;
	const struct memtable_query *queries;
	size_t count;
};

/* Preparing lookups */

static void
prefetch_buckets(const struct view *view, uint64_t hash)
{
	for (size_t i = 0; i < view->description.memtable_count; i++)
		memtable_reader_prefetch(view->memtables[i], hash);
}

/* Returns true if a memtable probably has the key. */
static bool
prefetch_node(const struct view *view, uint64_t hash)
{
	for (size_t i = 0; i < view->description.memtable_count; i++)
		if (memtable_reader_prefetch_node(view->memtables[i], hash))
			return true;
	return false;
}

static void
find_candidates(
    const struct view *view, struct slice key, struct view_candidates *out)
{
	for (unsigned level = 1; level < view->level_count; level++) {
		const struct table_run *run = &view->levels[level];
		size_t index = run->count > 0 ? table_run_find(run, key) : 0;

		out->deeper[level] =
		    index < run->count ? &run->tables[index] : NULL;
	}
}

static void
prefetch_lines(const struct view *view,
    const struct view_candidates *candidates, uint64_t hash)
{
	for (size_t i = 0; i < view->levels[0].count; i++)
		table_reader_prefetch(view->levels[0].tables[i].reader, hash);
	for (unsigned level = 1; level < view->level_count; level++)
		if (candidates->deeper[level] != NULL)
			table_reader_prefetch(
			    candidates->deeper[level]->reader, hash);
}

static void
prefetch_candidates(const struct view *view, const struct memtable_query *query,
    struct view_candidates *out)
{
	find_candidates(view, query->key, out);
	prefetch_lines(view, out, query->hash);
}

/* A key that is written often is in most tables: the first alone is read. */
static struct slice
guess_entry(const struct view *view, const struct view_candidates *candidates,
    uint64_t hash)
{
	struct slice entry = SLICE_EMPTY;

	for (size_t i = 0; i < view->levels[0].count && entry.size == 0; i++)
		entry = table_reader_guess_entry(
		    view->levels[0].tables[i].reader, hash);
	for (unsigned level = 1; level < view->level_count && entry.size == 0;
	     level++)
		if (candidates->deeper[level] != NULL)
			entry = table_reader_guess_entry(
			    candidates->deeper[level]->reader, hash);
	return entry;
}

/*
 * Each pass reads what the one before has prefetched, for all keys. A prefetch
 * stalls the processor until its page is found in the page tables. Only
 * prefetches that follow each other closely share that wait, so the passes that
 * prefetch do nothing else.
 */
static enum status
prefetch_guarded(void *context, struct error *err)
{
	const struct view_group *group = context;
	const struct memtable_query *queries = group->queries;
	struct view *view = group->view;
	struct view_prepared *prepared = view->prepared;
	struct slice entries[VIEW_PREFETCH_MAX];
	size_t in_tables[VIEW_PREFETCH_MAX];
	size_t count = 0;

	for (size_t i = 0; i < group->count; i++)
		prefetch_buckets(view, queries[i].hash);
	for (size_t i = 0; i < group->count; i++)
		if (!prefetch_node(view, queries[i].hash))
			in_tables[count++] = i;
	for (size_t i = 0; i < count; i++) {
		struct view_prepared *one = &prepared[in_tables[i]];
		struct slice key = queries[in_tables[i]].key;

		find_candidates(view, key, &one->candidates);
		if (key.size > 0 && key.size <= sizeof(one->key)) {
			memcpy(one->key, key.data, key.size);
			one->key_size = key.size;
		}
	}
	for (size_t i = 0; i < count; i++)
		prefetch_lines(view, &prepared[in_tables[i]].candidates,
		    queries[in_tables[i]].hash);
	for (size_t i = 0; i < count; i++)
		entries[i] =
		    guess_entry(view, &prepared[in_tables[i]].candidates,
			queries[in_tables[i]].hash);
	for (size_t i = 0; i < count; i++)
		if (entries[i].size > 0)
			__builtin_prefetch(entries[i].data);
	for (size_t i = 0; i < count; i++)
		for (size_t at = TABLE_LINE_BYTES; at < entries[i].size;
		     at += TABLE_LINE_BYTES)
			__builtin_prefetch(entries[i].data + at);
	return STATUS_OK;
}

void
view_prefetch(
    struct view *view, const struct memtable_query *queries, size_t count)
{
	struct view_group group = {
	    view, queries, u64_min(count, VIEW_PREFETCH_MAX)};
	struct error ignored;

	view->prepared_count = group.count;
	view->next_prepared = 0;
	for (size_t i = 0; i < group.count; i++)
		view->prepared[i].key_size = 0;
	(void)!bus_guard_run(prefetch_guarded, &group, &ignored);
}

static enum status
prefetch_values_guarded(void *context, struct error *err)
{
	const struct view_group *all = context;
	const struct view *view = all->view;

	for (size_t i = 0; i < all->count; i++)
		for (size_t k = 0; k < view->description.memtable_count; k++)
			if (memtable_reader_prefetch_value(
				view->memtables[k], all->queries[i].hash))
				break;
	return STATUS_OK;
}

void
view_prefetch_values(
    struct view *view, const struct memtable_query *queries, size_t count)
{
	struct view_group all = {view, queries, count};
	struct error ignored;

	(void)!bus_guard_run(prefetch_values_guarded, &all, &ignored);
}

/* Looking up */

/* Returns NULL if no prepared lookup is left. It may be of another key. */
static const struct view_prepared *
take_prepared(struct view *view)
{
	return view->next_prepared < view->prepared_count
	    ? &view->prepared[view->next_prepared++]
	    : NULL;
}

static bool
has_candidates(const struct view_prepared *prepared, struct slice key)
{
	return prepared->key_size > 0 &&
	    slice_equal(key, slice_of(prepared->key, prepared->key_size));
}

/* *is_decided once the table holds the key, whether or not it is deleted. */
static enum status
find_in_table(struct view_request *request, const struct table_slot *slot,
    uint64_t cover, bool *is_decided, struct error *err)
{
	struct view *view = request->view;
	const struct memtable_query *query = request->query;
	struct entry *out = request->out;
	enum lookup found;

	if (!table_slot_may_hold(slot, request->prefix))
		return STATUS_OK;
	if (table_reader_get(slot->reader, query->key, query->hash, &view->pin,
		out, &found, err) != STATUS_OK)
		return err->code;
	if (found == LOOKUP_ABSENT)
		return STATUS_OK;
	*is_decided = true;
	if (out->kind == ENTRY_PUT && out->sequence > cover)
		request->found = LOOKUP_FOUND;
	return STATUS_OK;
}
static enum status
find_in_tables(struct view_request *request,
    const struct view_candidates *candidates, struct error *err)
{
	const struct view *view = request->view;
	struct slice key = request->query->key;
	uint64_t cover = UNLIKELY(view->has_ranges)
	    ? range_set_cover(&view->ranges, key)
	    : 0;
	bool is_decided = false;

	request->prefix = table_run_prefix(key);
	for (size_t i = 0; i < view->levels[0].count && !is_decided; i++) {
		if (find_in_table(request, &view->levels[0].tables[i], cover,
			&is_decided, err) != STATUS_OK)
			return err->code;
	}
	for (unsigned level = 1; level < view->level_count && !is_decided;
	     level++) {
		if (candidates->deeper[level] != NULL &&
		    find_in_table(request, candidates->deeper[level], cover,
			&is_decided, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/*
 * `cover` is the greatest sequence of the range tombstones seen so far. Later
 * sources are older, so a cover without an entry ends the search.
 */
static enum status
find_guarded(void *context, struct error *err)
{
	struct view_request *request = context;
	struct view *view = request->view;
	const struct memtable_query *query = request->query;
	struct entry *out = request->out;
	const struct view_prepared *prepared = take_prepared(view);
	struct view_candidates candidates;

	/*
	 * Each source that is asked in vain costs a cache miss, and they would
	 * come one after the other. So all first lines are asked for at once,
	 * although the key may be found before the last of them is needed.
	 */
	if (prepared == NULL) {
		prefetch_buckets(view, query->hash);
		prefetch_candidates(view, query, &candidates);
	}
	for (size_t i = 0; i < view->description.memtable_count; i++) {
		struct memtable_reader *memtable = view->memtables[i];
		uint64_t cover = 0;
		enum lookup found;

		if (UNLIKELY(memtable_reader_newest_range(memtable) != 0) &&
		    memtable_cover_find(&view->covers[i], memtable, query,
			&cover, err) != STATUS_OK)
			return err->code;
		if (memtable_reader_get(memtable, query, &view->copy, out,
			&found, err) != STATUS_OK)
			return view_report_failure(view->pin.misses, err);
		if (found == LOOKUP_FOUND) {
			if (out->kind == ENTRY_PUT && out->sequence > cover)
				request->found = LOOKUP_FOUND;
			return STATUS_OK;
		}
		if (cover > 0)
			return STATUS_OK;
	}
	if (prepared != NULL) {
		if (has_candidates(prepared, query->key))
			return find_in_tables(
			    request, &prepared->candidates, err);
		prefetch_candidates(view, query, &candidates);
	}
	return find_in_tables(request, &candidates, err);
}

enum status
view_find(struct view *view, const struct memtable_query *query,
    struct entry *out, enum lookup *found, struct error *err)
{
	struct view_request request = {
	    .view = view, .query = query, .out = out};
	enum status status = bus_guard_run(find_guarded, &request, err);

	*found = request.found;
	return status;
}
