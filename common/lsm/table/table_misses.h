/*
 * table_misses - pages of tables that lookups need and that are not in memory.
 *
 * Who must not wait for the disk gives the pin of a lookup such a list. Where
 * pages are missing, the lookup adds them and ends in STATUS_COLD. Behind
 * table_misses_read() it is done again, and finds them, unless they were pushed
 * out by others: then it adds them once more.
 *
 * Ownership  A miss keeps its file open, also when the table is closed.
 * Threads    All on the thread of the tables but table_misses_read(), while
 *            nobody else uses the list.
 */
#ifndef COMMON_LSM_TABLE_TABLE_MISSES_H
#define COMMON_LSM_TABLE_TABLE_MISSES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/status.h"

/* A file that is read past its mapping. */
struct table_file {
	struct file *file;
	unsigned owners;
	/* A mapping of its own, because a miss may outlive its table. */
	void *map;
	size_t map_size;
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
	/* Set likewise by a scan that has gone on before it came to them. */
	bool has_moved;
	/* So many more times keys are not prepared, which would wait. */
	unsigned wary_count;
};

void table_misses_init(struct table_misses *misses);
void table_misses_deinit(struct table_misses *misses);

void table_misses_add(struct table_misses *misses, struct table_file *file,
    uint64_t offset, uint64_t size_bytes);

/* Puts all of them behind those of `into`. */
void table_misses_move(struct table_misses *misses, struct table_misses *into);

/* Reads them into the page cache. Needs bus_guard_install() before it. */
enum status table_misses_read(
    const struct table_misses *misses, struct error *err) MUST_CHECK;

/* NULL where there is no such file, or where too many are open. */
struct table_file *table_file_open(const char *path, size_t size_bytes);

/* One owner less. NULL is allowed. */
void table_file_release(struct table_file *file);

#endif
