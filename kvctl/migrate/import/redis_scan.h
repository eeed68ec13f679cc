/*
 * redis_scan - copies what a Redis has to a file, key by key, where it allows
 * no replication: as one of its own RDB files, by SCAN and DUMP.
 *
 * What changes meanwhile may be in the copy or not, and a key that is new may
 * be missing. A key may come twice, as SCAN has it.
 *
 * Failure    The text says what the server refuses. The file has its name only
 *            when all is there.
 * Threads    None inside.
 */
#ifndef KVCTL_MIGRATE_IMPORT_REDIS_SCAN_H
#define KVCTL_MIGRATE_IMPORT_REDIS_SCAN_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

struct redis_address;
struct redis_databases;

struct redis_scan_counts {
	uint64_t keys;
	uint64_t bytes; /* of the file */
	bool is_part; /* of a Redis Cluster, whose other nodes have more */
	bool has_indexes; /* which the file has as FT.INFO describes them */
	bool hides_indexes; /* the user may not list them */
};

struct redis_scan_options {
	/* If it names a database, that alone is copied. */
	const struct redis_address *address;
	uint64_t timeout_ms; /* for each reply */
	const char *path; /* of the file */
	const char *shard_path; /* replaces `path` if the copy `is_part` */
	struct slice prefix; /* of the keys; empty: all */
	bool omits_member_deadlines; /* otherwise a KeyDB may be refused */
	/* Receives each key that DUMP refuses. NULL: such a key is an error. */
	void (*on_left_out)(struct slice key);
	/* Gets each index that the file records as omitted. */
	void (*on_index_left_out)(struct slice name, const struct error *err);
	/* Gets the databases to copy, before any key is read. */
	enum status (*on_begin)(void *context,
	    const struct redis_databases *databases, struct error *err);
	/* Called after each write to the file. */
	void (*on_progress)(
	    void *context, const struct redis_scan_counts *counts);
	void *context;
};

enum status redis_scan_copy(const struct redis_scan_options *options,
    struct redis_scan_counts *out, struct error *err) MUST_CHECK;

#endif
