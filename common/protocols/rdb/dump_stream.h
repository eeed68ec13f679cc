/*
 * dump_stream - a stream in RDB format: listpacks of consecutive entries,
 * followed by the stream's metadata.
 *
 * A listpack begins with the field names of its first entry, which later
 * entries need not repeat. IDs are stored as deltas from the ID of that first
 * entry.
 */
#ifndef COMMON_PROTOCOLS_RDB_DUMP_STREAM_H
#define COMMON_PROTOCOLS_RDB_DUMP_STREAM_H

#include <stdbool.h>

#include "common/base/buffer.h"
#include "common/engine/types/packed.h"
#include "common/engine/types/stream.h"
#include "common/protocols/rdb/dump_groups.h"
#include "common/protocols/rdb/rdb.h"
#include "common/protocols/rdb/redis_pack.h"

/* Writes a stream part by part. Initially zeroed. */
struct dump_stream_writer {
	struct listpack pack;
	uint64_t pack_count;
	struct stream_id first; /* of the listpack */
	struct buffer entries; /* of the listpack, as encoded elements */
	uint32_t entry_count;
	uint64_t length;
	struct stream_id least; /* of the first entry */
	struct buffer records; /* of consumer groups */
	struct stream_state state;
};

/* Appends the listpacks that these elements complete. */
void dump_stream_writer_add(
    struct dump_stream_writer *writer, struct packed part, struct buffer *out);

/*
 * Appends the rest of the stream to `out`, and to `head` the type and the count
 * that must precede the first listpack. Resets the writer. The version is as in
 * struct type_rdb.
 */
uint8_t dump_stream_writer_finish(struct dump_stream_writer *writer,
    uint8_t version_max, struct buffer *head, struct buffer *out);

void dump_stream_writer_deinit(struct dump_stream_writer *writer);

/* Returns true if listpack_is_portable() holds for all fields and values. */
bool dump_stream_is_portable(struct packed stream);

/* The state of reading a stream. Initially zeroed, except for `form`. */
struct dump_stream {
	enum dump_stream_form form;
	bool is_begun;
	uint64_t packs; /* that are still to come */
	int64_t entries; /* left in the current listpack */
	struct buffer bytes; /* its own */
	struct redis_pack pack;
	char number[DECIMAL_BYTES_MAX];
	struct stream_id first;
	struct buffer names; /* of the fields of its first entry */
	uint64_t name_count;
	uint8_t id[STREAM_ID_BYTES]; /* of the entry that was read last ... */
	struct buffer fields; /* ... with its fields */
	struct stream_id least; /* of the first entry */
	struct stream_id last; /* of all that were read */
	uint64_t count;
	/* At the end. */
	struct stream_state state;
	bool has_producers; /* of XADD IDMP, whose state is dropped */
	bool is_finished;
	struct buffer records; /* of consumer groups */
	struct slice next_records; /* that were not returned yet */
};

/* Returns the next entry or record, borrowed until the next call. */
enum rdb_found dump_stream_next(
    struct dump_stream *stream, struct rdb *rdb, struct element *out);

void dump_stream_deinit(struct dump_stream *stream);

#endif
