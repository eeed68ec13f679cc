#include "workers/indexer/query_start.h"

#include "common/os/clock.h"

#define SLICE_NS 2000000U
/* An index that stays at a target falls behind, so it first tries without. */
#define TARGET_AFTER_MS 100U

enum index_state
query_start_catch_up(struct index *index, uint64_t fresh_ns, uint64_t turn)
{
	enum index_state state;

	if (index->slow_turn == turn)
		return INDEX_BEHIND;
	state =
	    index_catch_up(index, clock_monotonic_ns(&clock_system) + SLICE_NS);
	if (state == INDEX_AT_TARGET)
		return fresh_ns < index->target->view_ns ? INDEX_CURRENT
							 : INDEX_WAITING;
	if (state == INDEX_BEHIND)
		index->slow_turn = turn;
	return state;
}

/*
 * A common target may replace an index's own, whose queries accept any later
 * view. Two common ones that replaced each other would never be reached.
 */
static bool
may_get_target(const struct index *index, bool is_common)
{
	if (index->range_count > 0)
		return false;
	if (index->target != NULL)
		return is_common && !index->target->is_common;
	return clock_monotonic_ms(&clock_system) >=
	    index->target_ended_ms + TARGET_AFTER_MS;
}

void
query_start_set_target(struct index *index, uint64_t waited_ms)
{
	if (waited_ms >= TARGET_AFTER_MS && may_get_target(index, false))
		index_set_target(index);
}

static void
set_targets(struct index_query *queries, size_t count, bool is_common)
{
	for (size_t i = 0; i < count; i++)
		if (!queries[i].has_reply &&
		    !may_get_target(queries[i].answering, is_common))
			return;
	for (size_t i = 0; i < count; i++) {
		struct index *index = queries[i].answering;

		if (queries[i].has_reply)
			continue;
		if (index->target == NULL ||
		    index->target->view_ns != index->shared->view_ns)
			index_set_target(index);
		index->target->is_common = is_common;
	}
}

/* Returns 0 for the shared view. */
static uint64_t
find_view_ns(const struct index *index)
{
	return index->target != NULL ? index->target->view_ns : 0;
}

bool
query_start_align(struct index_query *queries, size_t count, uint64_t turn,
    uint64_t waited_ms)
{
	const struct index *previous = NULL;
	bool has_several = false;
	bool is_aligned = true;
	uint64_t view_ns = 0;

	for (size_t i = 0; i < count; i++) {
		struct index_query *query = &queries[i];
		struct index *index = query->answering;
		enum index_state state;

		if (query->has_reply)
			continue;
		state =
		    query_start_catch_up(index, query->request->fresh_ns, turn);
		if (state == INDEX_FAILED) {
			index_query_fail(query, "ERR ", index->failure.text);
			continue;
		}
		query->is_ready = state == INDEX_CURRENT;
		is_aligned &= query->is_ready &&
		    (previous == NULL || find_view_ns(index) == view_ns);
		has_several |= previous != NULL && index != previous;
		view_ns = find_view_ns(index);
		previous = index;
	}
	if (!is_aligned && waited_ms >= TARGET_AFTER_MS)
		set_targets(queries, count, has_several);
	return is_aligned;
}
