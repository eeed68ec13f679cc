#include "workers/indexer/search/match/hits.h"

#include "common/base/arithmetic.h"

struct pending_hit {
	struct doc_ref ref;
	float score;
};

void
hits_init(struct hits *hits, const struct query *query,
    struct snapshot *snapshot, const struct hits_options *options)
{
	struct hit_order order = options->order;

	*hits = (struct hits){.phase = HITS_MATCHING,
	    .query = query,
	    .snapshot = snapshot,
	    .options = *options,
	    .window_size = SEGMENT_DOCUMENTS_MAX,
	    .ranges.snapshot = snapshot};
	if (order.field == NULL && order.distance == NULL)
		order.distance = query->nearest;
	if (options->count_max > 0 &&
	    (options->needs_scores ||
		(order.field == NULL && order.distance == NULL &&
		    !options->is_unordered))) {
		scoring_init(&hits->scoring, query, snapshot,
		    options->needs_scores       ? SCORE_ALL
			: options->ignores_tags ? SCORE_WORDS
						: SCORE_VARYING);
		hits->phase = HITS_COUNTING_WORDS;
	}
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
	scoring_deinit(&hits->scoring);
	vector_ranges_clear(&hits->ranges);
	nearest_vectors_deinit(&hits->nearest);
	ranking_deinit(&hits->ranking);
	buffer_deinit(&hits->pending);
}

/* Ranks hits until one has read the store. The others wait for later steps. */
static void
add_pending(struct hits *hits, uint32_t part, const struct doc_set *found,
    const float *scores)
{
	uint16_t *docs = hits->snapshot->scratch->docs;
	uint32_t count = doc_set_list(found, docs);

	for (uint32_t i = 0; i < count; i++) {
		uint32_t doc =
		    docs[hits->options.order.is_descending ? count - 1 - i : i];
		struct pending_hit hit = {
		    {part, doc}, scores != NULL ? scores[doc] : 0};

		if (hits->options.is_unordered || hits->snapshot->is_open)
			buffer_append(&hits->pending, &hit, sizeof(hit));
		else
			ranking_offer(&hits->ranking, hit.ref, hit.score);
	}
	(void)budget_spend(hits->query->budget, count);
	(void)budget_charge(hits->query->budget, buffer_size(&hits->pending));
}

static bool
take_pending(struct hits *hits, struct pending_hit *out)
{
	if (buffer_size(&hits->pending) == 0)
		return false;
	memcpy(out, buffer_slice(&hits->pending).data, sizeof(*out));
	buffer_consume(&hits->pending, sizeof(*out));
	budget_refund(hits->query->budget, sizeof(*out));
	return true;
}

static bool
take_unordered(struct hits *hits, struct hit *out)
{
	struct pending_hit hit;

	if (!hits->options.is_unordered || !take_pending(hits, &hit))
		return false;
	*out =
	    (struct hit){.sequence = snapshot_sequence(hits->snapshot, hit.ref),
		.score = hit.score,
		.ref = hit.ref};
	return true;
}

/* Ranks hits until one has read the store. Returns false if none is pending. */
static bool
rank_pending(struct hits *hits)
{
	struct pending_hit hit;

	if (buffer_size(&hits->pending) == 0)
		return false;
	while (!hits->snapshot->is_open &&
	    budget_spend(hits->query->budget, 1) && take_pending(hits, &hit))
		ranking_offer(&hits->ranking, hit.ref, hit.score);
	return true;
}

static void
take_matches(struct hits *hits, uint32_t part, const struct doc_set *found,
    const float *scores)
{
	uint32_t count = doc_set_count(found);

	hits->total += count;
	if (hits->query->nearest != NULL)
		nearest_vectors_scan(&hits->nearest, part, found, scores);
	else if (count == 0 || hits->options.count_max == 0)
		return;
	else if (hits->options.is_unordered ||
	    ranking_may_read_store(&hits->ranking))
		add_pending(hits, part, found, scores);
	else
		ranking_offer_all(&hits->ranking, part, found, scores);
}

static struct doc_set *
cut_window(struct doc_set *live, struct doc_window window)
{
	struct doc_set *cut;

	if (window.end == 0)
		return doc_set_retain(live);
	cut = doc_set_create_like(live);
	for (uint32_t doc = window.start; doc < window.end; doc++)
		doc_set_add_within(cut, doc, live);
	return cut;
}

/* Returns false if the same documents must be matched again, or fewer. */
static bool
match_window(struct hits *hits, uint32_t part, uint32_t size)
{
	struct doc_set *live = hits->snapshot->parts[part].live;
	uint32_t start = hits->window_start;
	bool is_too_large = false;
	struct match match = {hits->query, hits->snapshot, part,
	    scoring_kept(&hits->scoring, part), &hits->ranges,
	    {start, size < 64 * live->word_count ? start + size : 0},
	    size > 1 ? &is_too_large : NULL};
	struct doc_set *window = cut_window(live, match.window);
	struct doc_set *found = match_find(&match, hits->query->root, window);
	const float *scores = NULL;
	bool is_done;

	hits->snapshot->scored_end = 64 * live->word_count;
	if (!is_too_large && hits->ranges.candidate_count == 0)
		scores = scoring_score(&hits->scoring, &match, found);
	is_done = !is_too_large && hits->ranges.candidate_count == 0;
	if (is_too_large)
		hits->window_size = size / 2;
	if (is_done) {
		take_matches(hits, part, found, scores);
		/* A few long documents must not slow the others down. */
		hits->window_size += hits->window_size / 4 + 1;
	}
	hits->snapshot->scored_end = 0;
	doc_set_release(found);
	doc_set_release(window);
	return is_done;
}

/* A descending order usually finds its first hits in the newest segment. */
static void
match_next_window(struct hits *hits)
{
	struct snapshot *snapshot = hits->snapshot;
	uint32_t part = hits->options.order.is_descending
	    ? snapshot->part_count - 1 - hits->parts_done
	    : hits->parts_done;
	uint32_t left =
	    64 * snapshot->parts[part].live->word_count - hits->window_start;
	uint32_t size = (uint32_t)u64_min(hits->window_size, left);

	if (!match_window(hits, part, size))
		return;
	hits->window_start += size;
	if (size < left)
		return;
	scoring_leave(&hits->scoring, part);
	vector_ranges_clear(&hits->ranges);
	hits->window_start = 0;
	hits->window_size = SEGMENT_DOCUMENTS_MAX;
	hits->parts_done++;
}

static void
finish_matching(struct hits *hits)
{
	const struct top_list *nearest = &hits->nearest.exact.hits;

	if (hits->query->nearest != NULL)
		hits->total = nearest->count;
	for (size_t i = 0; hits->result != nearest && i < nearest->count; i++) {
		const struct hit *found = top_list_at(nearest, i);
		struct pending_hit hit = {found->ref, found->score};

		buffer_append(&hits->pending, &hit, sizeof(hit));
	}
	(void)budget_charge(hits->query->budget, buffer_size(&hits->pending));
	hits->phase = HITS_REORDERING;
}

static void
count_next_part(struct hits *hits)
{
	if (hits->parts_done < hits->snapshot->part_count) {
		scoring_count(&hits->scoring, hits->parts_done++);
		return;
	}
	hits->base_score = scoring_base(&hits->scoring);
	hits->parts_done = 0;
	hits->phase = HITS_MATCHING;
}

bool
hits_step(struct hits *hits, struct hit *out)
{
	bool has_all_parts = hits->parts_done == hits->snapshot->part_count;

	switch (hits->phase) {
	case HITS_COUNTING_WORDS:
		count_next_part(hits);
		break;
	case HITS_MATCHING:
		if (take_unordered(hits, out))
			return true;
		if (rank_pending(hits) || vector_ranges_read(&hits->ranges) ||
		    nearest_vectors_refine(&hits->nearest, has_all_parts))
			break;
		if (has_all_parts)
			finish_matching(hits);
		else
			match_next_window(hits);
		break;
	case HITS_REORDERING:
		if (!rank_pending(hits))
			hits->phase = HITS_YIELDING;
		break;
	case HITS_YIELDING:
		if (hits->result->yielded <
		    u64_min(hits->result->count, hits->options.count_max)) {
			*out = *(struct hit *)top_list_next(hits->result);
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
