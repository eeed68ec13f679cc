/*
 * summary_cache - a frontend's recent results of PFCOUNT and BITCOUNT, and
 * sizes of deliveries to consumer groups.
 *
 * Each of these reads much of a value to compute one number. The number is kept
 * with the sequence of the key, which every write of the key changes. So no
 * write has to invalidate anything. Sequences can repeat after the store has
 * been replaced, so each new view starts with an empty cache.
 *
 * Limits  The size is fixed, at 192 KiB.
 */
#ifndef FRONTEND_REDIS_COMMANDS_SUMMARY_CACHE_H
#define FRONTEND_REDIS_COMMANDS_SUMMARY_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"

struct key_reader;
struct summary_cache;

enum summary_kind {
	SUMMARY_CARDINALITY,
	SUMMARY_SET_BITS,
	SUMMARY_DELIVERY,
};

struct summary_key {
	enum summary_kind kind;
	uint8_t database;
	struct slice key;
	uint64_t sequence; /* of the key's committed entry */
	uint64_t arguments_hash; /* of all else that the number depends on */
};

/* Borrows the reader through which the values are read. */
struct summary_cache *summary_cache_create(const struct key_reader *reader);
void summary_cache_close(struct summary_cache *cache);

/* These two accept a NULL cache, which holds nothing. */
bool summary_cache_find(const struct summary_cache *cache,
    const struct summary_key *key, uint64_t *number);
void summary_cache_add(struct summary_cache *cache,
    const struct summary_key *key, uint64_t number);

#endif
