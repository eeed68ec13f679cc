#include "frontend/core/eviction/frequent_keys.h"

#include "common/base/arithmetic.h"

/* At least this share stays unprotected, so that new keys can get a hit. */
#define PROBATION_SHARE 0.08

/* A newcomer was used since its write, but at most up to this level. */
#define NEWCOMER_LEVEL_MAX 3u

/*
 * A key of the level 1 is stale when this share of the cache are newcomers that
 * were written after its last use. The share doubles with each grade.
 */
#define NEWCOMER_SHARE 0.08

static bool
is_newcomer(const struct read_times *reads, const struct ranked_key *key)
{
	struct last_read read;

	return read_times_find(reads, key->hash, &read) && read.level > 0 &&
	    read.level <= NEWCOMER_LEVEL_MAX;
}

static void
find_stale_sequences(struct rank_sample *sample, struct rank_rules *rules)
{
	const struct rank_rules by_write = {.ranking = RANKING_LRM};
	double wanted =
	    NEWCOMER_SHARE * (double)sample->bytes / (1u << GRADE_OF_LEVEL(1));
	unsigned grade = 0;
	uint64_t bytes = 0;

	rank_sample_sort(sample, &by_write);
	for (size_t i = sample->count; i-- > 0;) {
		const struct rank_item *item = &sample->items[i];

		if (is_newcomer(rules->reads, &item->key))
			bytes += item->bytes;
		for (; grade < GRADE_COUNT && (double)bytes >= wanted;
		     grade++) {
			rules->frequency.stale_sequences[grade] =
			    item->key.sequence;
			wanted *= 2;
		}
	}
}

static double
unprotected_share(const struct rank_sample *sample)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < sample->count; i++)
		if (sample->items[i].rank.score == 0)
			bytes += sample->items[i].bytes;
	return (double)bytes / (double)sample->bytes;
}

double
frequent_keys_choose(struct rank_sample *sample, struct rank_rules *rules,
    uint64_t recent_sequence)
{
	uint64_t *stale_sequences = rules->frequency.stale_sequences;

	rules->frequency = (struct frequency_rules){0};
	find_stale_sequences(sample, rules);
	for (unsigned i = 0; i <= GRADE_OF_LEVEL(0); i++)
		stale_sequences[i] =
		    u64_max(stale_sequences[i], recent_sequence);
	rank_sample_sort(sample, rules);
	rules->frequency.unprotected_score =
	    rank_sample_quantile(sample, PROBATION_SHARE).score;
	if (rules->frequency.unprotected_score > 0)
		rank_sample_sort(sample, rules);
	return unprotected_share(sample);
}
