/*
 * table_file - what the engine knows of one table on disk.
 *
 * Ownership  table_file_create() takes the summary's buffers; the catalog
 *            owns table files that are current, a job those it has made.
 * Threads    Jobs read `summary` and `compression`, which never change. The
 *            other fields belong to the engine's thread.
 */
#ifndef STORAGED_MANIFEST_TABLE_FILE_H
#define STORAGED_MANIFEST_TABLE_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/engine/lsm/table/table_builder.h"
#include "common/os/path.h"

struct table_file {
	struct table_summary summary;
	enum compression compression;
	unsigned level;
	bool busy; /* an input of a compaction that runs */
	bool damaged; /* no compaction can read it */
	bool has_leaks; /* it may hold leaked buckets: compaction/leaks.h */
	bool is_linked; /* a backup shares the file; checked on a tight disk */
	uint64_t hidden_bytes; /* estimated: compaction/garbage.h */
};

/* Takes the buffers of `summary`, which is empty afterwards. */
struct table_file *table_file_create(struct table_summary *summary,
    enum compression compression, unsigned level);
void table_file_close(struct table_file *table);

struct slice table_file_first_key(const struct table_file *table);
struct slice table_file_last_key(const struct table_file *table);

/* True if the bounds of both have a key in common. */
bool
table_file_overlaps(const struct table_file *a, const struct table_file *b);

#endif
