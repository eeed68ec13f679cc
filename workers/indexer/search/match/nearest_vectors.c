#include "workers/indexer/search/match/nearest_vectors.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/array.h"

/* More are read before the next segment, which bounds their memory. */
#define CANDIDATES_MAX 16384U
/* Bits rank poorly, so several times as many are needed to find the nearest. */
#define PROMISING_FACTOR 4U

struct candidate {
	float least;
	float score;
	struct doc_ref ref;
};

struct bound {
	float distance;
	uint32_t doc;
};

static int
compare_bounds(const void *a, const void *b, void *context)
{
	float x = ((const struct bound *)a)->distance;
	float y = ((const struct bound *)b)->distance;

	return (x > y) - (x < y);
}

/* Lowers the limit to a distance within which there are enough vectors. */
static void
offer_bound(
    struct vector_scan *scan, struct top_list *bounds, struct bound most)
{
	const struct bound *last;

	if (most.distance >= scan->limit)
		return;
	(void)top_list_offer(bounds, &most);
	last = top_list_last(bounds);
	if (last != NULL)
		scan->limit = fminf(scan->limit, last->distance);
}

static void
add_candidate(struct vector_scan *scan, uint32_t doc, float least, float most)
{
	struct nearest_vectors *nearest = (struct nearest_vectors *)scan;
	size_t capacity = nearest->capacity;

	nearest->candidates = array_reserve(nearest->candidates, nearest->count,
	    &nearest->capacity, 64, sizeof(struct candidate));
	if (nearest->capacity > capacity)
		(void)budget_charge(nearest->bounds.budget,
		    (nearest->capacity - capacity) * sizeof(struct candidate));
	nearest->candidates[nearest->count++] = (struct candidate){least,
	    nearest->scores != NULL ? nearest->scores[doc] : 0,
	    {nearest->part, doc}};
	offer_bound(scan, &nearest->bounds, (struct bound){most, doc});
}

void
nearest_vectors_init(struct nearest_vectors *nearest, const struct query *query,
    struct snapshot *snapshot)
{
	*nearest = (struct nearest_vectors){
	    .scan = {query->nearest->field, query->nearest->prepared, INFINITY,
		add_candidate},
	    .bounds = {.budget = query->budget,
		.item_bytes = sizeof(struct bound),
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

/* The vectors that the bits of one segment leave. */
struct shortlist {
	struct vector_scan scan; /* has its own limit, which may be too low */
	struct top_list best; /* by the greatest distance */
	struct buffer all; /* with the least distance */
};

static void
add_to_shortlist(
    struct vector_scan *scan, uint32_t doc, float least, float most)
{
	struct shortlist *list = (struct shortlist *)scan;

	buffer_append(
	    &list->all, &(struct bound){least, doc}, sizeof(struct bound));
	offer_bound(scan, &list->best, (struct bound){most, doc});
}

/*
 * The bytes of the most promising vectors come first. They lower the limit, so
 * that fewer of the others need a lookup.
 */
static void
scan_bits_then_bytes(struct nearest_vectors *nearest, struct segment *segment,
    const struct doc_set *docs)
{
	struct error *err = &nearest->bounds.budget->error;
	struct doc_set *best = doc_set_create_like(docs);
	struct doc_set *rest = doc_set_create_like(docs);
	struct shortlist list = {.scan = nearest->scan,
	    .best = {.budget = nearest->bounds.budget,
		.item_bytes = sizeof(struct bound),
		.count_max = PROMISING_FACTOR * nearest->bounds.count_max,
		.compare = compare_bounds}};
	struct bound bound;

	list.scan.visit = add_to_shortlist;
	segment_scan_bits(segment, docs, &list.scan, err);
	for (size_t i = 0; i < list.best.count; i++) {
		memcpy(&bound, top_list_at(&list.best, i), sizeof(bound));
		doc_set_add_within(best, bound.doc, docs);
	}
	segment_scan_bytes(segment, best, &nearest->scan, err);
	for (size_t at = 0; at < buffer_size(&list.all); at += sizeof(bound)) {
		memcpy(&bound, list.all.data + at, sizeof(bound));
		if (bound.distance <= nearest->scan.limit &&
		    !doc_set_has(best, bound.doc))
			doc_set_add_within(rest, bound.doc, docs);
	}
	segment_scan_bytes(segment, rest, &nearest->scan, err);
	top_list_refund(&list.best);
	top_list_deinit(&list.best);
	buffer_deinit(&list.all);
	doc_set_release(best);
	doc_set_release(rest);
}

void
nearest_vectors_scan(struct nearest_vectors *nearest, uint32_t part,
    const struct doc_set *docs, const float *scores)
{
	struct snapshot *snapshot = nearest->exact.snapshot;
	struct segment *segment = snapshot->parts[part].segment;
	size_t kept = 0;

	if (nearest->bounds.count_max == 0)
		return;
	nearest->part = part;
	nearest->scores = scores;
	nearest->is_sorted = false;
	if (nearest->scan.field->vector.is_hnsw)
		scan_bits_then_bytes(nearest, segment, docs);
	else
		segment_scan_bytes(
		    segment, docs, &nearest->scan, &snapshot->budget->error);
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
