#include "frontend/core/eviction/rank_sample.h"

#include <stdlib.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"

void
rank_sample_clear(struct rank_sample *sample)
{
	sample->count = 0;
	sample->bytes = 0;
	sample->run_bytes = 0;
}

void
rank_sample_deinit(struct rank_sample *sample)
{
	mem_free(sample->items);
	*sample = (struct rank_sample){0};
}

/* Returns a number in [0, 1), from Knuth's linear congruential generator. */
static double
draw_fraction(struct rank_sample *sample)
{
	sample->random = sample->random * UINT64_C(6364136223846793005) +
	    UINT64_C(1442695040888963407);
	return (double)(sample->random >> 11) * 0x1p-53;
}

static void
append_item(
    struct rank_sample *sample, const struct ranked_key *key, uint64_t bytes)
{
	struct rank_item *last;

	if (sample->count == 0 ||
	    sample->items[sample->count - 1].bytes + bytes >
		sample->run_bytes) {
		sample->items[sample->count++] =
		    (struct rank_item){.key = *key, .bytes = bytes};
		return;
	}
	last = &sample->items[sample->count - 1];
	last->bytes += bytes;
	if (draw_fraction(sample) * (double)last->bytes < (double)bytes)
		last->key = *key;
}

static void
merge_items(struct rank_sample *sample)
{
	size_t count = sample->count;

	sample->run_bytes =
	    u64_max(2 * sample->run_bytes, sample->bytes / count + 1);
	sample->count = 0;
	for (size_t i = 0; i < count; i++) {
		const struct rank_item item = sample->items[i];

		append_item(sample, &item.key, item.bytes);
	}
}

void
rank_sample_add(
    struct rank_sample *sample, const struct ranked_key *key, uint64_t bytes)
{
	if (sample->items == NULL)
		sample->items = mem_new_array(
		    RANK_SAMPLE_ITEMS_MAX, sizeof(*sample->items));
	while (sample->count == RANK_SAMPLE_ITEMS_MAX)
		merge_items(sample);
	append_item(sample, key, bytes);
	sample->bytes += bytes;
}

static int
compare_items(const void *a, const void *b)
{
	return key_rank_compare(&((const struct rank_item *)a)->rank,
	    &((const struct rank_item *)b)->rank);
}

void
rank_sample_sort(struct rank_sample *sample, const struct rank_rules *rules)
{
	for (size_t i = 0; i < sample->count; i++)
		sample->items[i].rank =
		    key_rank_of(rules, &sample->items[i].key);
	if (sample->count > 0)
		qsort(sample->items, sample->count, sizeof(*sample->items),
		    compare_items);
}

struct key_rank
rank_sample_quantile(const struct rank_sample *sample, double share)
{
	double wanted = share * (double)sample->bytes;
	uint64_t bytes = sample->items[0].bytes;
	size_t i = 0;

	while ((double)bytes < wanted && i + 1 < sample->count)
		bytes += sample->items[++i].bytes;
	return sample->items[i].rank;
}

/* The items of one rank. */
struct rank_group {
	size_t end;
	double share;
	bool has_several_keys;
};

static struct rank_group
find_group(const struct rank_sample *sample, size_t start)
{
	const struct rank_item *items = sample->items;
	struct rank_group group = {.end = start};

	for (; group.end < sample->count &&
	     compare_items(&items[start], &items[group.end]) == 0;
	     group.end++) {
		group.share +=
		    (double)items[group.end].bytes / (double)sample->bytes;
		group.has_several_keys |=
		    items[group.end].key.hash != items[start].key.hash;
	}
	return group;
}

struct rank_threshold
rank_sample_threshold(
    const struct rank_sample *sample, double share, double needed_share)
{
	struct rank_threshold threshold = {
	    {UINT32_MAX, UINT64_MAX, UINT32_MAX}, 1};
	struct rank_group group;
	double below = 0;
	size_t start = 0;

	if (share > 1 || sample->count == 0)
		return threshold;
	group = find_group(sample, 0);
	while (below + group.share < share && group.end < sample->count) {
		below += group.share;
		start = group.end;
		group = find_group(sample, start);
	}
	threshold.rank = sample->items[start].rank;
	if (group.has_several_keys)
		threshold.chance = (share / 2 - below) / group.share;
	else if (below >= needed_share || below >= share / 2)
		threshold.chance = 0;
	return threshold;
}

bool
rank_sample_passes(struct rank_sample *sample,
    const struct rank_threshold *threshold, const struct key_rank *rank)
{
	int order = key_rank_compare(rank, &threshold->rank);

	return order < 0 ||
	    (order == 0 && draw_fraction(sample) < threshold->chance);
}
