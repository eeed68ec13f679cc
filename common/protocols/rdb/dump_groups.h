/*
 * dump_groups - the consumer groups of a stream in RDB files and DUMP payloads.
 *
 * Redis writes each group with its pending entries, and then its consumers with
 * the ids that they own. All groups of one stream are converted in memory.
 *
 * In Redis 8.8, XNACK leaves a pending entry without an owner. Here every entry
 * has one, so it goes to the consumer with the empty name, which is also what
 * XPENDING of Redis shows.
 */
#ifndef COMMON_PROTOCOLS_RDB_DUMP_GROUPS_H
#define COMMON_PROTOCOLS_RDB_DUMP_GROUPS_H

#include "common/engine/types/group_table.h"
#include "common/protocols/rdb/rdb.h"

/* The forms of a stream, by the release of Redis that introduced them. */
enum dump_stream_form {
	DUMP_STREAM_5,
	DUMP_STREAM_7, /* with counters of deleted, added and read entries */
	DUMP_STREAM_7_2, /* consumers have an active-time */
	DUMP_STREAM_8_6, /* with the state of idempotent producers */
	DUMP_STREAM_8_8, /* groups list the entries that XNACK has released */
};

/* Returns the oldest form that preserves the groups. */
enum dump_stream_form dump_groups_form(const struct group_table *table);

void dump_groups_append(
    struct group_table *table, enum dump_stream_form form, struct buffer *out);

/*
 * Appends the encoded records to `row`. Returns false if the input is
 * malformed. A name that is too long sets rdb->large_bytes.
 */
bool dump_groups_read(struct rdb *rdb, enum dump_stream_form form,
    const struct stream_summary *stream, struct buffer *row);

#endif
