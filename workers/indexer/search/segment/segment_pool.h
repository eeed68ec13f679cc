/*
 * segment_pool - the state that all segments share, and their open files.
 *
 * An open file is mapped, and holds no descriptor. The limits are its memory,
 * and the number of mappings that the kernel allows. A query reads its files in
 * a cycle, so the least recently used is the one that it needs next. Therefore
 * a full pool closes a random file.
 *
 * Ownership  A pool without segments holds no memory.
 * Threads    A pool and its segments belong to one thread.
 */
#ifndef WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_POOL_H
#define WORKERS_INDEXER_SEARCH_SEGMENT_SEGMENT_POOL_H

#include "common/base/rng.h"
#include "common/base/limits.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/path.h"

struct segment;

struct segment_pool {
	char directory[PATH_BYTES_MAX];
	size_t memory_bytes; /* of the segments in memory */
	size_t open_count;
	size_t open_count_max;
	size_t open_bytes; /* the memory of the open files */
	/* Private: */
	size_t open_bytes_max;
	struct segment **open_files;
	struct block_cache *cache;
	struct rng rng;
	struct table_pin pin;
	uint8_t name[KEY_BYTES_MAX];
};

/* Reads /proc, so call it before the worker enters its sandbox. */
void segment_pool_init(struct segment_pool *pool, const char *directory);

/* Limits the memory of the open files. One file may always be open. */
void segment_pool_limit(struct segment_pool *pool, size_t bytes_max);

/* Sets the reader of a segment that has none. May close any other file. */
enum status
segment_pool_open(struct segment *segment, struct error *err) MUST_CHECK;

/* Closes the reader of a segment that has one. */
void segment_pool_close(struct segment *segment);

#endif
