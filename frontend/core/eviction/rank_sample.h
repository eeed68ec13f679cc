/*
 * rank_sample - a bounded sample of keys, weighted by their sizes, from which
 * the sweep learns which ranks are low.
 *
 * Any number of keys can be added. Each item then stands for a run of them, and
 * is chosen from that run in proportion to size. So a few large keys among many
 * small ones keep items of their own.
 *
 * Threads  One thread at a time.
 */
#ifndef FRONTEND_CORE_EVICTION_RANK_SAMPLE_H
#define FRONTEND_CORE_EVICTION_RANK_SAMPLE_H

#include <stddef.h>

#include "frontend/core/eviction/key_rank.h"

#define RANK_SAMPLE_ITEMS_MAX 512u

struct rank_item {
	struct ranked_key key;
	uint64_t bytes; /* of the keys that it stands for */
	struct key_rank rank; /* as of the last sort */
};

/* Zeroed: empty. */
struct rank_sample {
	struct rank_item *items;
	size_t count;
	uint64_t bytes; /* of all keys that were added */
	uint64_t run_bytes; /* the size up to which keys share an item */
	uint64_t random;
};

/* Lower ranks pass, and a key of exactly this rank passes by chance. */
struct rank_threshold {
	struct key_rank rank;
	double chance;
};

void rank_sample_clear(struct rank_sample *sample);
void rank_sample_deinit(struct rank_sample *sample);

/* `bytes` is not 0. */
void rank_sample_add(
    struct rank_sample *sample, const struct ranked_key *key, uint64_t bytes);

/* Orders the keys by their current ranks, for the next two functions. */
void
rank_sample_sort(struct rank_sample *sample, const struct rank_rules *rules);

/* Returns the rank at which `share` of the bytes is reached. Needs a key. */
struct key_rank
rank_sample_quantile(const struct rank_sample *sample, double share);

/*
 * Returns the threshold that passes about `share` of the sample's bytes. With a
 * share above 1, every key passes.
 *
 * Keys of equal rank only fill up to half of the share, since the sweep would
 * take them all from a short range of names. A key that is larger than the rest
 * of the share only passes if the lower ranks have less than `needed_share`.
 */
struct rank_threshold rank_sample_threshold(
    const struct rank_sample *sample, double share, double needed_share);

/* Returns true if a key of that rank passes. The sample supplies the chance. */
bool rank_sample_passes(struct rank_sample *sample,
    const struct rank_threshold *threshold, const struct key_rank *rank);

#endif
