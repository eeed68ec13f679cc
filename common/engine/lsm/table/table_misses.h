/*
 * table_misses - the table pages that lookups need but that are not in memory.
 *
 * A caller that must not block on the disk attaches such a list to the pin of a
 * lookup. If pages are missing, the lookup adds them and returns STATUS_COLD.
 * After table_misses_read() the caller retries, and the lookup finds the pages.
 * If they were evicted meanwhile, it adds them again.
 *
 * Ownership  A miss keeps its file open, even after the table is closed.
 * Threads    All on the tables' thread, except table_misses_read(), which needs
 *            exclusive use of the list.
 */
#ifndef COMMON_ENGINE_LSM_TABLE_TABLE_MISSES_H
#define COMMON_ENGINE_LSM_TABLE_TABLE_MISSES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/status.h"

/* The latest misses of lookups, if they were next to each other. */
struct table_miss_run {
	uint64_t start;
	uint64_t end; /* with what was read ahead */
	unsigned count;
};

/* A file that is read past its mapping. */
struct table_file {
	struct file *file;
	unsigned owners;
	/* A mapping of its own, because a miss may outlive its table. */
	void *map;
	size_t map_size;
	struct table_miss_run run;
	/* The reading threads share these. */
	atomic_uint read_count;
	atomic_bool bypasses_page_cache;
};

struct table_miss {
	STAILQ_ENTRY(table_miss) link;
	struct table_file *file;
	uint64_t offset;
	uint64_t size_bytes;
};

struct table_misses {
	STAILQ_HEAD(, table_miss) list;
	bool is_new; /* set with each miss; its user resets it */
	struct table_miss *first_new; /* the one that has set it, or NULL */
	/* Set likewise by a scan that has gone on before it came to them. */
	bool has_moved;
	/* Set likewise by a miss in an index: the entry may be cold as well. */
	bool has_index_page;
	/* How many more times to skip preparing keys, which would block. */
	unsigned skip_prefetch_count;
};

void table_misses_init(struct table_misses *misses);
void table_misses_deinit(struct table_misses *misses);

void table_misses_add(struct table_misses *misses, struct table_file *file,
    uint64_t offset, uint64_t size_bytes);

/* Extends the first of the latest misses to the aligned window around it. */
void table_misses_widen(struct table_misses *misses, uint64_t window_bytes);

/* Moves all misses to the end of `into`. */
void table_misses_move(struct table_misses *misses, struct table_misses *into);

/* Asks the disk for all of them, and does not wait. */
void table_misses_request(const struct table_misses *misses);

/* Reads them into the page cache. Needs bus_guard_install() before it. */
enum status table_misses_read(
    const struct table_misses *misses, struct error *err) MUST_CHECK;

/* NULL where there is no such file, or where too many are open. */
struct table_file *table_file_open(const char *path, size_t size_bytes);

/* One owner less. NULL is allowed. */
void table_file_release(struct table_file *file);

#endif
