/*
 * key_rank - the order in which an eviction policy gives up keys. The key with
 * the lowest rank goes first. A rank never depends on the order of names.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_CORE_EVICTION_KEY_RANK_H
#define FRONTEND_CORE_EVICTION_KEY_RANK_H

#include <stdint.h>

#include "common/engine/quota/ranking.h"
#include "common/engine/reader/read_times.h"

/*
 * LFU grades the keys. The grade 0 is that of a key without a known use that is
 * protected by lot. The others stand for the levels of read_times.h.
 */
#define GRADE_OF_LEVEL(level) ((level) + 1)
#define GRADE_COUNT (GRADE_OF_LEVEL(READ_LEVEL_MAX) + 1)

/* The keys that LFU does not protect (frequent_keys.h). */
struct frequency_rules {
	uint64_t stale_sequences[GRADE_COUNT]; /* last used before these */
	uint32_t unprotected_score; /* with at most this score */
};

struct rank_rules {
	enum ranking ranking;
	const struct read_times *reads; /* borrowed */
	/*
	 * LRU and LFU: the reads before this sequence are unknown, so all keys
	 * that were not used since have the same rank.
	 */
	uint64_t unknown_sequence;
	struct frequency_rules frequency;
};

struct ranked_key {
	uint64_t sequence;
	uint64_t deadline_ms;
	uint32_t hash; /* access_hash() */
};

/* The fields are compared in this order. */
struct key_rank {
	uint32_t score; /* 0 unless LFU protects the key */
	uint64_t time; /* a sequence or a deadline */
	uint32_t read_epoch; /* 0 if `time` is not that of a read */
};

/* Returns a lower bound of the rank, which ignores key->hash and any read. */
struct key_rank
key_rank_unread(const struct rank_rules *rules, const struct ranked_key *key);

struct key_rank
key_rank_of(const struct rank_rules *rules, const struct ranked_key *key);

/* Returns a number below, equal to or above 0, as strcmp() does. */
static inline int
key_rank_compare(const struct key_rank *a, const struct key_rank *b)
{
	if (a->score != b->score)
		return a->score > b->score ? 1 : -1;
	if (a->time != b->time)
		return a->time > b->time ? 1 : -1;
	return (a->read_epoch > b->read_epoch) -
	    (a->read_epoch < b->read_epoch);
}

#endif
