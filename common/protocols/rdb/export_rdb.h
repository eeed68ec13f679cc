/*
 * export_rdb - encodes an export as an RDB file.
 *
 * Redis and Valkey share the format up to version 11. Each has its own later
 * version for the deadlines of hash fields, and rejects the other's.
 *
 * Counts precede the elements, so a collection takes two passes over its parts:
 * export_rdb_survey() for each, export_rdb_begin_key(), export_rdb_add() for
 * each, and export_rdb_end_key().
 */
#ifndef COMMON_PROTOCOLS_RDB_EXPORT_RDB_H
#define COMMON_PROTOCOLS_RDB_EXPORT_RDB_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/protocols/rdb/dump_stream.h"
#include "common/protocols/rdb/rdb_file.h"

struct frame_export_item;

enum rdb_dialect {
	RDB_FOR_BOTH,
	RDB_FOR_REDIS,
	RDB_FOR_VALKEY,
};

/* Zeroed, except for the dialect. */
struct export_rdb {
	enum rdb_dialect dialect;
	unsigned database; /* the selected one, which is the highest so far */
	uint8_t version; /* the oldest that has all contents so far */
	uint64_t checksum; /* the caller adds all that it writes */
	/* The current collection. */
	uint64_t count;
	uint64_t first_deadline_ms; /* of its fields; 0: they have none */
	struct dump_stream_writer stream;
	struct buffer head; /* its type, and all else before the elements */
	struct buffer scratch;
};

void export_rdb_deinit(struct export_rdb *rdb);

/* Begins a file of the dialect's newest version. `store_id` may be empty. */
void export_rdb_begin(
    struct export_rdb *rdb, struct slice store_id, struct buffer *out);

void export_rdb_add_library(
    struct export_rdb *rdb, struct slice code, struct buffer *out);

/*
 * Appends a key with an inline value of any type. Returns INVALID unless
 * value_is_known(), or as export_rdb_begin_key() does.
 */
enum status export_rdb_add_value(struct export_rdb *rdb,
    const struct frame_export_item *item, struct buffer *out,
    struct error *err) MUST_CHECK;

void export_rdb_survey(struct export_rdb *rdb, struct packed part);

/*
 * The item's type is the encoding of the parts. Returns INVALID if the dialect
 * cannot represent the value.
 */
enum status export_rdb_begin_key(struct export_rdb *rdb,
    const struct frame_export_item *item, struct buffer *out,
    struct error *err) MUST_CHECK;
void
export_rdb_add(struct export_rdb *rdb, struct packed part, struct buffer *out);
void export_rdb_end_key(
    struct export_rdb *rdb, enum value_type type, struct buffer *out);

/*
 * Returns the magic of the oldest version that has the `size` bytes written so
 * far. The caller must write it over the first one: the checksum now covers it.
 */
void export_rdb_lower_version(
    struct export_rdb *rdb, uint64_t size, char magic[RDB_MAGIC_BYTES + 1]);

/* `out` must be empty. */
void export_rdb_end(const struct export_rdb *rdb, struct buffer *out);

#endif
