#include "frontend/search/match/nearest_vectors.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/array.h"

/* More are read before the next segment, which bounds their memory. */
#define CANDIDATES_MAX 16384U

struct candidate {
	float least;
	float score;
	struct doc_ref ref;
};

static int
compare_bounds(const void *a, const void *b, void *context)
{
	double x = *(const double *)a;
	double y = *(const double *)b;

	return (x > y) - (x < y);
}

static void
add_candidate(struct vector_scan *scan, uint32_t doc, float least, float most)
{
	struct nearest_vectors *nearest = (struct nearest_vectors *)scan;
	size_t capacity = nearest->capacity;
	double bound = most;
	const double *last;

	nearest->candidates = array_reserve(nearest->candidates, nearest->count,
	    &nearest->capacity, 64, sizeof(struct candidate));
	if (nearest->capacity > capacity)
		(void)budget_charge(nearest->bounds.budget,
		    (nearest->capacity - capacity) * sizeof(struct candidate));
	nearest->candidates[nearest->count++] = (struct candidate){least,
	    nearest->scores != NULL ? nearest->scores[doc] : 0,
	    {nearest->part, doc}};
	if (most >= scan->limit)
		return;
	(void)top_list_offer(&nearest->bounds, &bound);
	last = top_list_last(&nearest->bounds);
	if (last != NULL)
		scan->limit = fminf(scan->limit, (float)*last);
}

void
nearest_vectors_init(struct nearest_vectors *nearest, const struct query *query,
    struct snapshot *snapshot)
{
	*nearest = (struct nearest_vectors){
	    .scan = {query->nearest->field, query->nearest->prepared, INFINITY,
		add_candidate},
	    .bounds = {.budget = query->budget,
		.item_bytes = sizeof(double),
		.count_max = query->nearest_count,
		.compare = compare_bounds}};
	ranking_init(&nearest->exact, snapshot,
	    (struct hit_order){.distance = query->nearest},
	    query->nearest_count);
}

void
nearest_vectors_deinit(struct nearest_vectors *nearest)
{
	ranking_deinit(&nearest->exact);
	top_list_deinit(&nearest->bounds);
	mem_free(nearest->candidates);
}

void
nearest_vectors_scan(struct nearest_vectors *nearest, uint32_t part,
    const struct doc_set *docs, const float *scores)
{
	struct snapshot *snapshot = nearest->exact.snapshot;
	size_t kept = 0;

	if (nearest->bounds.count_max == 0)
		return;
	nearest->part = part;
	nearest->scores = scores;
	nearest->is_sorted = false;
	segment_scan_vectors(snapshot->parts[part].segment, docs,
	    &nearest->scan, &snapshot->budget->error);
	(void)budget_spend(
	    snapshot->budget, (size_t)docs->word_count * BUDGET_LOOKUP_STEPS);
	for (size_t i = 0; i < nearest->count; i++)
		if (nearest->candidates[i].least <= nearest->scan.limit)
			nearest->candidates[kept++] = nearest->candidates[i];
	nearest->count = kept;
}

/* The most promising is last. */
static int
compare_candidates(const void *a, const void *b)
{
	float x = ((const struct candidate *)a)->least;
	float y = ((const struct candidate *)b)->least;

	return (x < y) - (x > y);
}

bool
nearest_vectors_refine(struct nearest_vectors *nearest, bool is_final)
{
	const struct candidate *next;
	const struct hit *last;

	if (nearest->count == 0 ||
	    (!is_final && !nearest->is_sorted &&
		nearest->count <= CANDIDATES_MAX))
		return false;
	if (!nearest->is_sorted)
		qsort(nearest->candidates, nearest->count, sizeof(*next),
		    compare_candidates);
	nearest->is_sorted = true;
	next = &nearest->candidates[--nearest->count];
	if (next->least > nearest->scan.limit) {
		nearest->count = 0;
		return false;
	}
	ranking_offer(&nearest->exact, next->ref, next->score);
	last = top_list_last(&nearest->exact.hits);
	if (last != NULL)
		nearest->scan.limit = fminf(nearest->scan.limit,
		    nextafterf((float)number_from_order(last->rank), INFINITY));
	return true;
}
