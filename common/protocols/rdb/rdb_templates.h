/*
 * rdb_templates - the lists of field names that hashes share from Redis 8.10
 * on. An RDB file has them before its keys, and a hash refers to one by its id.
 * A DUMP has the names in front of the values.
 *
 * Names are a sequence of varint_sized_append().
 */
#ifndef COMMON_PROTOCOLS_RDB_RDB_TEMPLATES_H
#define COMMON_PROTOCOLS_RDB_RDB_TEMPLATES_H

#include "common/protocols/rdb/rdb.h"

/* Initially zeroed. */
struct rdb_templates {
	struct buffer names; /* of all templates */
	struct rdb_template *all;
	size_t count;
	bool is_sorted;
};

void rdb_templates_deinit(struct rdb_templates *templates);

/*
 * Reads one template of a file. Returns false on malformed input, and for a
 * name of over `bytes_max`.
 */
bool rdb_templates_read(
    struct rdb_templates *templates, struct rdb *rdb, size_t bytes_max);

/* *names is borrowed until the next read. Returns false for an unknown id. */
bool rdb_templates_find(
    struct rdb_templates *templates, uint64_t id, struct slice *names);

/*
 * Appends the names of a DUMP. One of over `bytes_max` sets rdb->large_bytes.
 * Returns false on malformed input.
 */
bool rdb_templates_take_inline(
    struct rdb *rdb, size_t bytes_max, struct buffer *names);

#endif
