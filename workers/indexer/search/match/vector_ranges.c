#include "workers/indexer/search/match/vector_ranges.h"

#include <math.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "workers/indexer/search/segment/segment_vectors.h"

struct range_state {
	struct vector_scan scan;
	const struct query_vector *vector; /* NULL: not reached yet */
	struct doc_set *scanned;
	struct doc_set *candidates;
	struct doc_set *inside;
	uint32_t next_doc; /* no earlier document is a candidate */
	uint32_t candidate_count;
};

static size_t
bytes_of_state(const struct range_state *state)
{
	return sizeof(*state) +
	    3 * sizeof(uint64_t) * (size_t)state->scanned->word_count;
}

static void
note_candidate(struct vector_scan *scan, uint32_t doc, float least, float most)
{
	struct range_state *state = (struct range_state *)scan;

	/* A byte code's bound is certain, but was rounded to a float. */
	if (nextafterf(most, INFINITY) <= state->vector->radius) {
		doc_set_put(&state->inside, doc, true);
		return;
	}
	doc_set_put(&state->candidates, doc, true);
	state->candidate_count++;
}

static struct range_state *
find_state(struct vector_ranges *ranges, const struct query_vector *vector,
    const struct doc_set *within)
{
	struct range_state *state;

	while (ranges->state_count <= vector->number) {
		ranges->states = array_grow(
		    ranges->states, ranges->state_count, sizeof(*state));
		ranges->states[ranges->state_count++] = (struct range_state){0};
	}
	state = &ranges->states[vector->number];
	if (state->vector != NULL)
		return state;
	*state = (struct range_state){
	    .scan = {vector->field, vector->prepared,
		nextafterf((float)vector->radius, INFINITY), note_candidate},
	    .vector = vector,
	    .scanned = doc_set_create_like(within),
	    .candidates = doc_set_create_like(within),
	    .inside = doc_set_create_like(within)};
	(void)budget_charge(ranges->snapshot->budget, bytes_of_state(state));
	return state;
}

void
vector_ranges_add(struct vector_ranges *ranges, uint32_t part,
    const struct query_vector *vector, const struct doc_set *within,
    struct doc_set *out)
{
	struct snapshot *snapshot = ranges->snapshot;
	struct range_state *state = find_state(ranges, vector, within);
	struct doc_set *unknown = doc_set_copy(state->scanned);

	ranges->part = part;
	doc_set_invert(unknown, within);
	if (doc_set_count(unknown) > 0) {
		ranges->candidate_count -= state->candidate_count;
		segment_scan_vectors(snapshot->parts[part].segment, unknown,
		    &state->scan, &snapshot->budget->error);
		(void)budget_spend(snapshot->budget,
		    (size_t)within->word_count * BUDGET_LOOKUP_STEPS);
		ranges->candidate_count += state->candidate_count;
		ranges->reading =
		    (uint32_t)u64_min(ranges->reading, vector->number);
		state->next_doc = 0;
		doc_set_unite(state->scanned, unknown);
	}
	doc_set_release(unknown);
	for (uint32_t i = 0; i < out->word_count; i++)
		out->words[i] |= state->inside->words[i] & within->words[i];
}

bool
vector_ranges_read(struct vector_ranges *ranges)
{
	struct range_state *state;
	double distance;

	if (ranges->candidate_count == 0)
		return false;
	while (ranges->states[ranges->reading].candidate_count == 0)
		ranges->reading++;
	state = &ranges->states[ranges->reading];
	(void)doc_set_find(state->candidates, &state->next_doc);
	doc_set_put(&state->candidates, state->next_doc, false);
	state->candidate_count--;
	ranges->candidate_count--;
	if (snapshot_measure(ranges->snapshot,
		(struct doc_ref){ranges->part, state->next_doc}, state->vector,
		&distance))
		doc_set_put(&state->inside, state->next_doc, true);
	return true;
}

void
vector_ranges_clear(struct vector_ranges *ranges)
{
	for (uint32_t i = 0; i < ranges->state_count; i++) {
		struct range_state *state = &ranges->states[i];

		if (state->vector == NULL)
			continue;
		budget_refund(ranges->snapshot->budget, bytes_of_state(state));
		doc_set_release(state->scanned);
		doc_set_release(state->candidates);
		doc_set_release(state->inside);
	}
	mem_free(ranges->states);
	*ranges = (struct vector_ranges){.snapshot = ranges->snapshot};
}
