/*
 * use_counts - how often keys were used lately: a table of 2-bit counters,
 * indexed by access_hash(). Keys whose hashes collide share a counter.
 *
 * Threads  One thread at a time.
 */
#ifndef FRONTEND_CORE_EVICTION_USE_COUNTS_H
#define FRONTEND_CORE_EVICTION_USE_COUNTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define USE_COUNT_MAX 3u

/* Zeroed: it has no table until use_counts_grow(). */
struct use_counts {
	uint8_t *bytes; /* four counters each */
	size_t size; /* a power of two */
};

/*
 * Grows the table to at least eight counters for each key, as far as
 * `bytes_max` allows. Every key keeps its count.
 */
void use_counts_grow(
    struct use_counts *counts, uint64_t key_count, size_t bytes_max);

void use_counts_deinit(struct use_counts *counts);

/* Increments the counter of each hash, up to USE_COUNT_MAX. */
void
use_counts_add(struct use_counts *counts, const uint32_t *hashes, size_t count);

/* Decrements a counter. Returns false if it was zero. */
bool use_counts_take(struct use_counts *counts, uint32_t hash);

#endif
