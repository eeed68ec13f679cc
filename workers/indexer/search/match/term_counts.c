#include "workers/indexer/search/match/term_counts.h"

#include "common/base/array.h"
#include "workers/indexer/search/match/term_lists.h"

#define KEPT_SHARE_DIVISOR 4U
/* Of malloc(), and of `sorted`. */
#define KEPT_OVERHEAD_BYTES 32U

struct counting {
	struct term_lists lists;
	const struct doc_set *live;
	struct snapshot *snapshot;
	struct match_scratch *scratch;
	uint32_t doc_count;
	bool is_at_stem;
	uint32_t typed_count;
	bool has_other_words;
};

static void
copy_times(const struct match_scratch *scratch, uint32_t count, float *out)
{
	for (uint32_t i = 0; i < count; i++)
		out[i] = scratch->counts[scratch->docs[i]];
}

/* No branch depends on a document, since those would be mispredicted. */
static void
count_list(struct term_lists *lists, const struct index_field *field,
    struct slice list)
{
	struct counting *counting = (struct counting *)lists;
	struct match_scratch *scratch = counting->scratch;
	const uint64_t *live = counting->live->words;
	const uint32_t end = 64 * counting->live->word_count;
	const float weights[] = {0, (float)field->weight};
	const size_t item_bytes = term_item_bytes(field);
	uint32_t count = counting->doc_count;
	struct slice item;

	if (counting->is_at_stem && !counting->has_other_words) {
		counting->has_other_words = true;
		copy_times(scratch, count, scratch->typed_counts);
	}
	while (
	    bytes_take(&list, item_bytes, &item) && u16_load(item.data) < end) {
		uint16_t doc = u16_load(item.data);
		uint64_t bit = live[doc / 64] & UINT64_C(1) << (doc % 64);

		scratch->docs[count] = doc;
		count += (bit & ~scratch->listed[doc / 64]) != 0;
		scratch->listed[doc / 64] |= bit;
		scratch->counts[doc] += weights[bit != 0];
	}
	counting->doc_count = counting->snapshot->counted_count = count;
}

static struct term_counts *
copy_counts(const struct counting *counting, bool has_times)
{
	const struct match_scratch *scratch = counting->scratch;
	size_t count = counting->doc_count;
	size_t own_typed =
	    counting->has_other_words ? counting->typed_count : 0;
	size_t floats = has_times ? count + own_typed : 0;
	size_t bytes = sizeof(struct term_counts) + floats * sizeof(float) +
	    count * sizeof(uint16_t);
	struct term_counts *counts = mem_resize(NULL, bytes);
	float *times = (float *)(counts + 1);

	*counts = (struct term_counts){.doc_count = counting->doc_count,
	    .typed_count = counting->typed_count,
	    .bytes = bytes + KEPT_OVERHEAD_BYTES,
	    .docs = (uint16_t *)(times + floats)};
	memcpy(counts->docs, scratch->docs, count * sizeof(uint16_t));
	if (!has_times)
		return counts;
	counts->times = times;
	counts->typed_times = counting->has_other_words ? times + count : times;
	copy_times(scratch, counting->doc_count, times);
	memcpy(counts->typed_times, scratch->typed_counts,
	    own_typed * sizeof(float));
	return counts;
}

/* Returns false if the counts are void, and leaves the scratch zeroed then. */
static bool
count_term(struct counting *counting, const struct query_node *node,
    const struct query_term *term)
{
	struct match_scratch *scratch = counting->scratch;
	const struct segment *segment = counting->lists.segment;
	uint64_t file_bytes = segment->file_bytes;

	counting->doc_count = 0;
	counting->is_at_stem = counting->has_other_words = false;
	term_lists_visit_typed(&counting->lists, node, term);
	counting->typed_count = counting->doc_count;
	counting->is_at_stem = true;
	term_lists_visit_stem(&counting->lists, node, term);
	counting->snapshot->counted_count = 0;
	/*
	 * A file that vanishes ends count_list() in the middle of a list. One
	 * that is written during a pause may repeat lists.
	 */
	if (budget_is_ok(counting->lists.query->budget) &&
	    segment->file_bytes == file_bytes)
		return true;
	memset(scratch->counts, 0, sizeof(scratch->counts));
	memset(scratch->listed, 0, sizeof(scratch->listed));
	return false;
}

struct term_counts *
term_counts_create(const struct query *query, struct snapshot *snapshot,
    uint32_t part, const struct query_node *node, const struct query_term *term)
{
	struct match_scratch *scratch = snapshot->scratch;
	struct counting counting = {
	    .lists = {.query = query,
		.segment = snapshot->parts[part].segment,
		.visit = count_list},
	    .live = snapshot->parts[part].live,
	    .snapshot = snapshot,
	    .scratch = scratch};
	struct term_counts *counts;

	while (!count_term(&counting, node, term))
		if (!budget_is_ok(query->budget))
			return NULL;
	if (counting.doc_count == 0)
		return NULL;
	counts = copy_counts(&counting, node->kind != NODE_TAGS);
	for (uint32_t i = 0; i < counting.doc_count; i++) {
		scratch->counts[scratch->docs[i]] = 0;
		scratch->listed[scratch->docs[i] / 64] = 0;
	}
	return counts;
}

void
kept_counts_offer(struct kept_counts *kept, struct query_budget *budget,
    uint32_t number, struct term_counts *counts)
{
	const struct query_memory *shared = budget->shared;

	if (number != kept->term_count ||
	    (counts != NULL &&
		shared->bytes + counts->bytes >
		    shared->bytes_max / KEPT_SHARE_DIVISOR)) {
		mem_free(counts);
		return;
	}
	kept->term_count++;
	if (counts == NULL)
		return;
	(void)budget_charge(budget, counts->bytes);
	counts->number = number;
	kept->sorted = array_grow(kept->sorted, kept->count, sizeof(void *));
	kept->sorted[kept->count++] = counts;
}

bool
kept_counts_find(const struct kept_counts *kept, uint32_t number,
    const struct term_counts **out)
{
	uint32_t low = 0;
	uint32_t high = kept->count;

	while (low < high) {
		uint32_t middle = (low + high) / 2;

		if (kept->sorted[middle]->number < number)
			low = middle + 1;
		else
			high = middle;
	}
	*out = low < kept->count && kept->sorted[low]->number == number
	    ? kept->sorted[low]
	    : NULL;
	return number < kept->term_count;
}

void
kept_counts_clear(struct kept_counts *kept, struct query_budget *budget)
{
	for (uint32_t i = 0; i < kept->count; i++) {
		budget_refund(budget, kept->sorted[i]->bytes);
		mem_free(kept->sorted[i]);
	}
	mem_free(kept->sorted);
	*kept = (struct kept_counts){0};
}
