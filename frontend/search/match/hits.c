#include "frontend/search/match/hits.h"

#include "frontend/search/match/match.h"

/* A hit of an unordered query, before it is yielded. */
struct pending_hit {
	struct doc_ref ref;
	float score;
};

void
hits_init(struct hits *hits, const struct query *query,
    struct snapshot *snapshot, const struct hits_options *options)
{
	struct hit_order order = options->order;

	*hits = (struct hits){
	    .query = query, .snapshot = snapshot, .options = *options};
	if (order.field == NULL && order.distance == NULL)
		order.distance = query->nearest;
	hits->has_scores = query->root->has_words && options->count_max > 0 &&
	    (options->needs_scores ||
		(order.field == NULL && order.distance == NULL));
	hits->phase = hits->has_scores ? HITS_COUNTING_WORDS : HITS_MATCHING;
	ranking_init(&hits->ranking, snapshot, order, options->count_max);
	hits->result = &hits->ranking.hits;
	if (query->nearest == NULL)
		return;
	nearest_vectors_init(&hits->nearest, query, snapshot);
	if (order.distance == query->nearest && !order.is_descending)
		hits->result = &hits->nearest.exact.hits;
}

void
hits_deinit(struct hits *hits)
{
	nearest_vectors_deinit(&hits->nearest);
	ranking_deinit(&hits->ranking);
	buffer_deinit(&hits->unordered);
}

/* A descending order usually finds its first hits in the newest segment. */
static bool
take_part(struct hits *hits, struct match *out)
{
	uint32_t count = hits->snapshot->part_count;

	if (hits->parts_done == count)
		return false;
	*out = (struct match){hits->query, hits->snapshot, hits->parts_done++};
	if (hits->options.order.is_descending)
		out->part = count - hits->parts_done;
	return true;
}

static void
keep_unordered(struct hits *hits, uint32_t part, const struct doc_set *found,
    const float *scores)
{
	struct pending_hit hit = {.ref.part = part};

	for (; doc_set_find(found, &hit.ref.doc); hit.ref.doc++) {
		hit.score = scores != NULL ? scores[hit.ref.doc] : 0;
		buffer_append(&hits->unordered, &hit, sizeof(hit));
	}
	(void)budget_charge(hits->query->budget, buffer_size(&hits->unordered));
}

static bool
take_unordered(struct hits *hits, struct hit *out)
{
	struct pending_hit hit;

	if (buffer_size(&hits->unordered) == 0)
		return false;
	memcpy(&hit, buffer_slice(&hits->unordered).data, sizeof(hit));
	buffer_consume(&hits->unordered, sizeof(hit));
	budget_refund(hits->query->budget, sizeof(hit));
	*out = (struct hit){.rank = hit_rank_of_score(hit.score),
	    .sequence = snapshot_sequence(hits->snapshot, hit.ref),
	    .score = hit.score,
	    .ref = hit.ref};
	return true;
}

static void
match_part(struct hits *hits, const struct match *match)
{
	const float *scores =
	    hits->has_scores ? hits->snapshot->scratch->scores : NULL;
	struct doc_set *found =
	    hits->has_scores ? match_score(match) : match_find(match);
	uint32_t count = doc_set_count(found);

	hits->total += count;
	if (hits->query->nearest != NULL)
		nearest_vectors_scan(
		    &hits->nearest, match->part, found, scores);
	else if (hits->options.is_unordered)
		keep_unordered(hits, match->part, found, scores);
	else if (count > 0 && hits->options.count_max > 0)
		ranking_offer_all(&hits->ranking, match->part, found, scores);
	doc_set_release(found);
}

static void
finish_matching(struct hits *hits)
{
	const struct top_list *nearest = &hits->nearest.exact.hits;

	if (hits->query->nearest != NULL)
		hits->total = nearest->count;
	for (size_t i = 0; hits->result != nearest && i < nearest->count; i++) {
		const struct hit *hit = top_list_at(nearest, i);

		ranking_offer(&hits->ranking, hit->ref, hit->score);
	}
	top_list_sort(hits->result);
	hits->phase = HITS_YIELDING;
}

bool
hits_step(struct hits *hits, struct hit *out)
{
	struct match match;

	switch (hits->phase) {
	case HITS_COUNTING_WORDS:
		if (take_part(hits, &match)) {
			match_count_words(&match);
		} else {
			hits->parts_done = 0;
			hits->phase = HITS_MATCHING;
		}
		break;
	case HITS_MATCHING:
		if (take_unordered(hits, out))
			return true;
		if (nearest_vectors_refine(&hits->nearest,
			hits->parts_done == hits->snapshot->part_count))
			break;
		if (take_part(hits, &match))
			match_part(hits, &match);
		else
			finish_matching(hits);
		break;
	case HITS_YIELDING:
		if (hits->yielded < hits->result->count &&
		    hits->yielded < hits->options.count_max) {
			*out = *(struct hit *)top_list_at(
			    hits->result, hits->yielded++);
			return true;
		}
		hits->phase = HITS_ENDED;
		break;
	case HITS_ENDED:
		break;
	}
	return false;
}

bool
hits_measure(struct hits *hits, const struct hit *hit,
    const struct query_vector *vector, double *distance)
{
	if (vector != hits->query->nearest ||
	    hits->result != &hits->nearest.exact.hits)
		return snapshot_measure(
		    hits->snapshot, hit->ref, vector, distance);
	*distance = number_from_order(hit->rank);
	return true;
}
