#include "common/engine/lsm/view/view.h"

#include "common/base/check.h"
#include "common/engine/lsm/memtable/memtable_pin.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/table/table_misses.h"
#include "common/engine/lsm/view/view_private.h"
#include "common/os/bus_guard.h"

/* One guarded lookup. */
struct view_request {
	struct view *view;
	const struct memtable_query *query;
	struct entry *out;
	enum lookup found;
	uint64_t prefix; /* of the key */
	/* For each level from 1 the table that may hold the key; or NULL. */
	const struct table_slot *deeper[VIEW_LEVELS_MAX];
};

/* The lookups that are prepared together. */
struct view_group {
	struct view_request requests[VIEW_PREFETCH_MAX];
	size_t count;
};

static enum status prefetch_guarded(void *context, struct error *err);
static enum status find_guarded(void *context, struct error *err);
static void prefetch_buckets(const struct view_request *request);
static void find_candidates(struct view_request *request);
static enum status
find_in_tables(struct view_request *request, struct error *err);
static enum status
find_in_table(struct view_request *request, const struct table_slot *slot,
    uint64_t cover, bool *is_decided, struct error *err);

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

enum status
view_get(struct view *view, const struct memtable_query *query, uint64_t now_ms,
    struct entry *out, enum lookup *found, struct error *err)
{
	enum status status = view_find(view, query, out, found, err);

	if (status == STATUS_OK && *found == LOOKUP_FOUND &&
	    entry_is_expired(out, now_ms))
		*found = LOOKUP_ABSENT;
	return status;
}

enum status
view_get_resident(struct view *view, const struct memtable_query *query,
    uint64_t now_ms, struct entry *out, enum lookup *found, struct error *err)
{
	struct table_misses misses;
	struct table_misses *before;
	enum status status;

	table_misses_init(&misses);
	before = view_defer(view, &misses);
	status = view_get(view, query, now_ms, out, found, err);
	(void)view_defer(view, before);
	table_misses_deinit(&misses);
	return status;
}

enum status
view_report_failure(struct table_misses *misses, struct error *err)
{
	if (err->code != STATUS_UNAVAILABLE)
		return err->code;
	/* A missed pin is harmless, but it is a fault that tests must find. */
	CHECK_SLOW(memtable_pins_are_disabled());
	if (misses != NULL) {
		misses->is_new = true;
		err->code = STATUS_COLD;
	}
	return err->code;
}

struct table_misses *
view_defer(struct view *view, struct table_misses *misses)
{
	struct table_misses *before = view->pin.misses;

	view->pin.misses = misses;
	return before;
}

void
view_prefetch(
    struct view *view, const struct memtable_query *queries, size_t count)
{
	struct view_group group;
	struct error ignored;

	if (count > VIEW_PREFETCH_MAX)
		count = VIEW_PREFETCH_MAX;
	group.count = count;
	view->prefetched_count = count;
	for (size_t i = 0; i < count; i++)
		group.requests[i] =
		    (struct view_request){.view = view, .query = &queries[i]};
	(void)!bus_guard_run(prefetch_guarded, &group, &ignored);
}

struct value_prefetch {
	const struct view *view;
	const struct memtable_query *queries;
	size_t count;
};

static enum status
prefetch_values_guarded(void *context, struct error *err)
{
	const struct value_prefetch *all = context;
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
	struct value_prefetch all = {view, queries, count};
	struct error ignored;

	(void)!bus_guard_run(prefetch_values_guarded, &all, &ignored);
}

/* Returns true if a memtable probably has the key. */
static bool
prefetch_node(const struct view_request *request)
{
	const struct view *view = request->view;

	for (size_t i = 0; i < view->description.memtable_count; i++)
		if (memtable_reader_prefetch_node(
			view->memtables[i], request->query->hash))
			return true;
	return false;
}

/* A key that is written often is in most tables: the first alone is read. */
static void
prefetch_entry(const struct view_request *request)
{
	const struct view *view = request->view;
	uint64_t hash = request->query->hash;

	for (size_t i = 0; i < view->levels[0].count; i++)
		if (table_reader_prefetch_entry(
			view->levels[0].tables[i].reader, hash))
			return;
	for (unsigned level = 1; level < view->level_count; level++)
		if (request->deeper[level] != NULL &&
		    table_reader_prefetch_entry(
			request->deeper[level]->reader, hash))
			return;
}

/* Each pass reads what the one before has prefetched, for all keys. */
static enum status
prefetch_guarded(void *context, struct error *err)
{
	struct view_group *group = context;
	struct view_request *in_tables[VIEW_PREFETCH_MAX];
	size_t count = 0;

	for (size_t i = 0; i < group->count; i++)
		prefetch_buckets(&group->requests[i]);
	for (size_t i = 0; i < group->count; i++) {
		if (prefetch_node(&group->requests[i]))
			continue;
		find_candidates(&group->requests[i]);
		in_tables[count++] = &group->requests[i];
	}
	for (size_t i = 0; i < count; i++)
		prefetch_entry(in_tables[i]);
	return STATUS_OK;
}

/*
 * `cover` is the greatest sequence of a range tombstone seen on the way. What
 * lies in sources not yet visited is older than all of those visited, so as
 * soon as there is a cover and no entry, the answer is known.
 */
static enum status
find_guarded(void *context, struct error *err)
{
	struct view_request *request = context;
	struct view *view = request->view;
	const struct memtable_query *query = request->query;
	struct entry *out = request->out;
	bool is_prefetched = view->prefetched_count > 0;

	/*
	 * Each source that is asked in vain costs a cache miss, and they would
	 * come one after the other. So all first lines are asked for at once,
	 * although the key may be found before the last of them is needed.
	 */
	if (is_prefetched) {
		view->prefetched_count--;
	} else {
		prefetch_buckets(request);
		find_candidates(request);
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
	if (is_prefetched)
		find_candidates(request);
	return find_in_tables(request, err);
}

static void
prefetch_buckets(const struct view_request *request)
{
	const struct view *view = request->view;

	for (size_t i = 0; i < view->description.memtable_count; i++)
		memtable_reader_prefetch(
		    view->memtables[i], request->query->hash);
}

/* Finds the tables that may hold the key, and prefetches their index lines. */
static void
find_candidates(struct view_request *request)
{
	const struct view *view = request->view;
	uint64_t hash = request->query->hash;

	request->prefix = table_run_prefix(request->query->key);
	for (size_t i = 0; i < view->levels[0].count; i++)
		table_reader_prefetch(view->levels[0].tables[i].reader, hash);
	for (unsigned level = 1; level < view->level_count; level++) {
		const struct table_run *run = &view->levels[level];
		size_t index = table_run_find(run, request->query->key);

		if (index == run->count)
			continue;
		request->deeper[level] = &run->tables[index];
		table_reader_prefetch(run->tables[index].reader, hash);
	}
}

static enum status
find_in_tables(struct view_request *request, struct error *err)
{
	const struct view *view = request->view;
	struct slice key = request->query->key;
	uint64_t cover = UNLIKELY(view->has_ranges)
	    ? range_set_cover(&view->ranges, key)
	    : 0;
	bool is_decided = false;

	for (size_t i = 0; i < view->levels[0].count && !is_decided; i++) {
		if (find_in_table(request, &view->levels[0].tables[i], cover,
			&is_decided, err) != STATUS_OK)
			return err->code;
	}
	for (unsigned level = 1; level < view->level_count && !is_decided;
	     level++) {
		if (request->deeper[level] != NULL &&
		    find_in_table(request, request->deeper[level], cover,
			&is_decided, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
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
