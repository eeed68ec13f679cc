#include "workers/indexer/search/match/ranking.h"

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "workers/indexer/search/source/field_values.h"
#include "workers/indexer/search/text/words.h"

#define RANK_MISSING UINT64_MAX
/* Fewer documents are read from their column sooner than a range is scanned. */
#define NARROWED_DOCUMENTS_MIN 256U
/* The same for the least sequences of blocks. */
#define SKIPPING_DOCUMENTS_MIN 32U
#define TEXT_OVERHEAD_BYTES 24U

static int
compare_hits(const void *a, const void *b, void *context)
{
	const struct ranking *ranking = context;
	const struct hit *x = a;
	const struct hit *y = b;
	int order;

	if (x->rank != y->rank)
		return x->rank < y->rank ? -1 : 1;
	order = slice_compare(
	    slice_of(x->text, x->text_size), slice_of(y->text, y->text_size));
	if (order == 0 && x->sequence == y->sequence)
		return 0;
	return (order != 0 ? order < 0 : x->sequence < y->sequence) !=
		ranking->order.is_descending
	    ? -1
	    : 1;
}

void
ranking_init(struct ranking *ranking, struct snapshot *snapshot,
    struct hit_order order, size_t count_max)
{
	*ranking = (struct ranking){.snapshot = snapshot,
	    .order = order,
	    .hits = {.budget = snapshot->budget,
		.item_bytes = sizeof(struct hit),
		.count_max = count_max,
		.compare = compare_hits,
		.context = ranking}};
	if (order.field != NULL)
		ranking->column = column_of_field(order.field);
}

void
ranking_deinit(struct ranking *ranking)
{
	for (size_t i = 0; i < ranking->hits.count; i++)
		mem_free(((struct hit *)top_list_at(&ranking->hits, i))->text);
	top_list_deinit(&ranking->hits);
	column_deinit(&ranking->column);
	buffer_deinit(&ranking->text);
}

static const char *
keep_text(void *context, const struct field_value *value)
{
	struct ranking *ranking = context;

	buffer_clear(&ranking->text, SIZE_MAX);
	if (field_sorts_folded(ranking->order.field))
		words_fold(value->text, &ranking->text);
	else
		buffer_append_slice(&ranking->text, value->text);
	return "only the first value counts";
}

/* Returns true if every text with this start comes after the last hit. */
static bool
is_excluded(const struct ranking *ranking, struct slice start)
{
	const struct hit *last = top_list_last(&ranking->hits);
	int order;

	if (last == NULL || last->text == NULL)
		return false;
	order = slice_compare(
	    start, slice_of(last->text, u64_min(last->text_size, start.size)));
	return ranking->order.is_descending ? order < 0 : order > 0;
}

/* Returns false if the hit cannot be among the first. */
static bool
rank_by_text(struct ranking *ranking, struct hit *hit)
{
	struct snapshot *snapshot = ranking->snapshot;
	struct error *err = &snapshot->budget->error;
	struct column_cell cell;

	if (!column_get_cell(&ranking->column,
		snapshot_segment(snapshot, hit->ref), hit->ref.doc, &cell, err))
		return true;
	(void)keep_text(ranking, &(struct field_value){.text = cell.text});
	if (is_excluded(ranking, buffer_slice(&ranking->text)))
		return false;
	if (cell.is_cut && snapshot_open(snapshot, hit->ref))
		(void)field_visit(snapshot->source, ranking->order.field,
		    keep_text, ranking, err);
	hit->rank = 0;
	hit->text_size = (uint32_t)buffer_size(&ranking->text);
	if (!budget_charge(
		snapshot->budget, hit->text_size + TEXT_OVERHEAD_BYTES))
		return false;
	hit->text = mem_dup(buffer_slice(&ranking->text).data, hit->text_size);
	return true;
}

/* Returns 0 if the document has no value. */
static uint64_t
find_order(struct ranking *ranking, struct doc_ref ref)
{
	struct snapshot *snapshot = ranking->snapshot;
	double distance;

	if (ranking->order.distance == NULL)
		return column_get_integer(&ranking->column,
		    snapshot_segment(snapshot, ref), ref.doc,
		    &snapshot->budget->error);
	return snapshot_measure(
		   snapshot, ref, ranking->order.distance, &distance)
	    ? number_to_order(distance)
	    : 0;
}

static bool
is_by_score(const struct ranking *ranking)
{
	return ranking->order.field == NULL && ranking->order.distance == NULL;
}

void
ranking_offer(struct ranking *ranking, struct doc_ref ref, float score)
{
	const struct hit *last = top_list_last(&ranking->hits);
	struct hit hit = {.rank = RANK_MISSING, .score = score, .ref = ref};

	if (is_by_score(ranking)) {
		hit.rank = hit_rank_of_score(score);
	} else if (ranking->column.kind != SEGMENT_TEXT_COLUMN) {
		uint64_t order = find_order(ranking, ref);

		if (order != 0)
			hit.rank =
			    ranking->order.is_descending ? ~order : order;
	} else if (!rank_by_text(ranking, &hit)) {
		return;
	}
	if (hit.text == NULL && last != NULL && hit.rank > last->rank)
		return;
	hit.sequence = snapshot_sequence(ranking->snapshot, ref);
	if (top_list_offer(&ranking->hits, &hit) && hit.text != NULL) {
		budget_refund(ranking->snapshot->budget,
		    hit.text_size + TEXT_OVERHEAD_BYTES);
		mem_free(hit.text);
	}
}

/* Returns the documents whose numbers do not all come after the last hit's. */
static struct doc_set *
find_contenders(
    struct ranking *ranking, uint32_t part, const struct doc_set *docs)
{
	const struct hit *last = top_list_last(&ranking->hits);
	struct snapshot *snapshot = ranking->snapshot;
	struct doc_set *narrowed = doc_set_create_like(docs);

	(void)segment_match_numbers(snapshot->parts[part].segment,
	    ranking->order.field->number,
	    ranking->order.is_descending
		? (struct order_range){~last->rank, UINT64_MAX}
		: (struct order_range){0, last->rank},
	    docs, narrowed, &snapshot->budget->error);
	return narrowed;
}

static bool
can_narrow(const struct ranking *ranking, uint32_t count)
{
	const struct hit *last = top_list_last(&ranking->hits);

	return count >= NARROWED_DOCUMENTS_MIN && last != NULL &&
	    last->rank != RANK_MISSING &&
	    (ranking->order.field->flags & FIELD_NOINDEX) == 0;
}

/* Offers and removes up to `count` documents, in the order's direction. */
static void
offer_some(struct ranking *ranking, uint32_t part, struct doc_set *docs,
    const float *scores, uint32_t count)
{
	bool is_reversed = ranking->order.is_descending;

	for (uint32_t i = 0; i < docs->word_count && count > 0; i++) {
		uint32_t at = is_reversed ? docs->word_count - 1 - i : i;
		uint64_t *word = &docs->words[at];

		for (; *word != 0 && count > 0; count--) {
			uint32_t doc = 64 * at +
			    (uint32_t)(is_reversed ? 63 - __builtin_clzll(*word)
						   : __builtin_ctzll(*word));

			*word ^= UINT64_C(1) << (doc % 64);
			ranking_offer(ranking, (struct doc_ref){part, doc},
			    scores != NULL ? scores[doc] : 0);
		}
	}
}

/*
 * The first documents set a bound, which usually excludes most others: times
 * and IDs grow with the documents' numbers.
 */
static void
offer_by_number(struct ranking *ranking, uint32_t part,
    const struct doc_set *docs, const float *scores)
{
	struct doc_set *left = doc_set_copy(docs);
	uint32_t count = doc_set_count(docs);

	if (top_list_last(&ranking->hits) == NULL)
		offer_some(ranking, part, left, scores,
		    (uint32_t)u64_min(count, ranking->hits.count_max) +
			NARROWED_DOCUMENTS_MIN);
	if (can_narrow(ranking, doc_set_count(left))) {
		struct doc_set *all = left;

		left = find_contenders(ranking, part, all);
		doc_set_release(all);
	}
	offer_some(ranking, part, left, scores, count);
	doc_set_release(left);
	(void)budget_spend(ranking->snapshot->budget, count);
}

/*
 * Returns false if no document of a block can precede the last hit. A block may
 * have scores of documents that do not match, which are 0.
 */
static bool
can_contend(const struct hit *last, const float *scores, uint64_t sequence_min)
{
	unsigned higher = 0;
	unsigned equal = scores == NULL;

	for (size_t i = 0; scores != NULL && i < SEQUENCE_BLOCK_DOCUMENTS;
	     i++) {
		higher += scores[i] > last->score;
		equal += scores[i] == last->score;
	}
	return higher > 0 || (equal > 0 && sequence_min < last->sequence);
}

static void
offer_block(struct ranking *ranking, struct doc_ref first, uint64_t members,
    const float *scores)
{
	for (; members != 0; members &= members - 1) {
		const struct hit *last = top_list_last(&ranking->hits);
		unsigned i = (unsigned)__builtin_ctzll(members);
		float score = scores != NULL ? scores[i] : 0;

		if (last == NULL || score >= last->score)
			ranking_offer(ranking,
			    (struct doc_ref){first.part, first.doc + i}, score);
	}
}

static void
offer_by_score(struct ranking *ranking, uint32_t part,
    const struct doc_set *docs, const float *scores)
{
	struct snapshot *snapshot = ranking->snapshot;
	uint64_t least[SEGMENT_DOCUMENTS_MAX / SEQUENCE_BLOCK_DOCUMENTS];
	uint32_t known = 0;

	if (doc_set_count(docs) >= SKIPPING_DOCUMENTS_MIN)
		known =
		    column_read_least_sequences(snapshot->parts[part].segment,
			least, &snapshot->budget->error);
	for (uint32_t i = 0; i < docs->word_count; i++) {
		const struct hit *last = top_list_last(&ranking->hits);
		struct doc_ref first = {part, i * SEQUENCE_BLOCK_DOCUMENTS};
		const float *own = scores != NULL ? scores + first.doc : NULL;

		if (docs->words[i] != 0 &&
		    (last == NULL ||
			can_contend(last, own, i < known ? least[i] : 0)) &&
		    budget_spend(snapshot->budget, SEQUENCE_BLOCK_DOCUMENTS))
			offer_block(ranking, first, docs->words[i], own);
	}
}

void
ranking_offer_all(struct ranking *ranking, uint32_t part,
    const struct doc_set *docs, const float *scores)
{
	if (is_by_score(ranking))
		offer_by_score(ranking, part, docs, scores);
	else
		offer_by_number(ranking, part, docs, scores);
}
