/*
 * read_times - when and how often keys were used: a cache of 4-byte entries,
 * indexed by access_hash(). A full bucket forgets its oldest use.
 *
 * An entry holds an epoch, and a list gives the store's sequence and the time
 * at each epoch. So one table serves caches that turn over at any rate, and
 * sequences may jump. When the list is full, old epochs are merged: a use then
 * appears at most a 32nd of its age later than it was.
 *
 * An entry also holds a level. Level n stands for about 2^(n-1) uses, and each
 * level falls by one every READ_HALF_LIFE_MS. All times are monotonic.
 *
 * Threads  One thread writes. Any thread or process may call the functions that
 *          take a const table, and none of them waits.
 */
#ifndef COMMON_ENGINE_READER_READ_TIMES_H
#define COMMON_ENGINE_READER_READ_TIMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define READ_LEVEL_MAX 16u
#define READ_HALF_LIFE_MS (5 * 60 * 1000)

/* The memory for a table whose entries take `bytes`, at least 1 MiB. */
#define READ_TIMES_BYTES(bytes) ((size_t)(bytes) + (256u << 10))

struct read_times {
	struct read_table
	    *table; /* borrowed memory; zeroes are an empty table */
	size_t size; /* of that memory */
	uint32_t random; /* the writer's */
};

struct last_read {
	uint64_t sequence;
	uint64_t time_ms;
	uint32_t epoch; /* orders the reads at one sequence; at least 1 */
	unsigned level; /* as of the latest epoch; it can have fallen to 0 */
};

/*
 * Grows the table to at least two entries for each key, as far as `bytes_max`
 * and its memory allow. No read is lost.
 */
void
read_times_grow(struct read_times *times, uint64_t key_count, size_t bytes_max);

void read_times_clear(struct read_times *times);

/* Returns false if a writer has died in the middle of a merge of epochs. */
bool read_times_is_intact(const struct read_times *times);

/* The reads that are added from now on happened at that sequence and time. */
void read_times_begin_epoch(
    struct read_times *times, uint64_t sequence, uint64_t time_ms);

/* Sets the level of each key to 1, which is faster than counting. */
void
read_times_add(struct read_times *times, const uint32_t *hashes, size_t count);

/* As read_times_add(), but raises the levels. */
void read_times_count(
    struct read_times *times, const uint32_t *hashes, size_t count);

/* Frees the entry of an evicted key. */
void read_times_forget(struct read_times *times, uint32_t hash);

/* Returns false if no read of the key is known. */
bool read_times_find(
    const struct read_times *times, uint32_t hash, struct last_read *out);

/*
 * Returns the latest time at which the key can have been read, or 0 if it never
 * was. For a key without an entry, that is the oldest read of a full bucket.
 */
uint64_t read_times_read_by(const struct read_times *times, uint32_t hash);

/* Returns the first known time after that write, or UINT64_MAX. */
uint64_t
read_times_written_by(const struct read_times *times, uint64_t sequence);

#endif
