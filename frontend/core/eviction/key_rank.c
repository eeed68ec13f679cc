#include "frontend/core/eviction/key_rank.h"

#include "common/base/arithmetic.h"

/* One in this many keys without a known use gets the grade 0. */
#define LOTTERY_DIVISOR 4

#define SCORE_GRADE_SHIFT 16

struct key_rank
key_rank_unread(const struct rank_rules *rules, const struct ranked_key *key)
{
	struct key_rank rank = {0};

	switch (rules->ranking) {
	case RANKING_LRU:
	case RANKING_LFU:
		rank.time = u64_max(key->sequence, rules->unknown_sequence);
		break;
	case RANKING_LRM:
		rank.time = key->sequence;
		break;
	case RANKING_TTL:
		rank.time = key->deadline_ms;
		break;
	case RANKING_RANDOM:
		break;
	}
	return rank;
}

/* Each write of a key draws a new lot. */
static bool
wins_lottery(const struct ranked_key *key)
{
	uint64_t lot =
	    (key->sequence + key->hash) * UINT64_C(0x9e3779b97f4a7c15);

	return lot < UINT64_MAX / LOTTERY_DIVISOR;
}

/*
 * The hash orders the keys of one grade. By recency, a loop over more keys than
 * the cache holds would always lose those that it needs next.
 */
static uint32_t
score_of(const struct frequency_rules *rules, const struct ranked_key *key,
    unsigned grade, uint64_t used_sequence)
{
	uint32_t score = (grade << SCORE_GRADE_SHIFT | (uint16_t)key->hash) + 1;

	return used_sequence >= rules->stale_sequences[grade] &&
		score > rules->unprotected_score
	    ? score
	    : 0;
}

struct key_rank
key_rank_of(const struct rank_rules *rules, const struct ranked_key *key)
{
	struct key_rank rank = key_rank_unread(rules, key);
	struct last_read read;
	bool is_read;

	if (rules->ranking != RANKING_LRU && rules->ranking != RANKING_LFU)
		return rank;
	is_read = read_times_find(rules->reads, key->hash, &read);
	if (is_read && read.sequence >= rank.time) {
		rank.time = read.sequence;
		rank.read_epoch = read.epoch;
	}
	if (rules->ranking == RANKING_LFU && (is_read || wins_lottery(key)))
		rank.score = score_of(&rules->frequency, key,
		    is_read ? GRADE_OF_LEVEL(read.level) : 0, rank.time);
	return rank;
}
