/*
 * live_compare_chunks - keys of a source and a node, compared chunk by chunk;
 * many chunks may be under way.
 */
#ifndef FRONTEND_KVCTL_LIVE_LIVE_COMPARE_CHUNKS_H
#define FRONTEND_KVCTL_LIVE_LIVE_COMPARE_CHUNKS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "frontend/migration/spool.h"
#include "frontend/migration/value_digest.h"

struct large_piece;
struct live_import;
struct redis_client;

/* Keys that are read at one moment, and how much they may have together. */
#define CHUNK_KEYS 200u
#define CHUNK_BYTES (8u << 20)
#define CHUNKS 64u

/* The point of the replication stream at which the source was read. */
struct stream_point {
	struct copy_name copy; /* whose stream it is; zeroed: none yet */
	uint64_t offset;
};

struct compared_key {
	struct slice key; /* owned */
	enum value_kind kind;
	enum value_read read;
	uint64_t value;
	uint64_t deadline_ms;
	bool is_absent;
};

struct compared_chunk {
	struct compared_key keys[CHUNK_KEYS];
	uint32_t count; /* 0: it is done */
	uint64_t bytes;
	struct stream_point point;
};

/* Zeroed but for the first ones. */
struct comparison {
	struct live_import *live;
	struct redis_client *source;
	int database; /* that is selected there, and compared */
	bool has_moments; /* PEXPIRETIME: Redis 7.0 on */

	struct compared_chunk *chunks; /* CHUNKS of them, in turns */
	uint32_t current; /* the one that is filled */
	unsigned unrelated; /* reads in a row with another replication id */
	struct large_piece *piece; /* of live_compare_large.h, or NULL */

	uint64_t scanned; /* keys of the source, in the sample or not */
	uint64_t keys[KIND_COUNT];
	uint64_t different;
};

/*
 * Adds a key that uses `bytes` of the source's memory. Above CHUNK_BYTES only
 * its summary and deadline are compared; large_compare() checks the content.
 */
enum status comparison_add(struct comparison *comparison, struct slice key,
    enum value_kind kind, uint64_t bytes, struct error *err) MUST_CHECK;

/* Returns when all are compared, before another database is selected. */
enum status
comparison_finish(struct comparison *comparison, struct error *err) MUST_CHECK;

/* Compares the chunks whose point the stream has reached. */
enum status comparison_on_stop(struct comparison *comparison, uint64_t position,
    struct error *err) MUST_CHECK;

/*
 * Executes a MULTI with `queued` commands on the source, and makes the stream
 * stop at its *point. *out is the reply to EXEC, which has one more element.
 */
enum status comparison_exec(struct comparison *comparison, uint32_t queued,
    struct stream_point *point, const struct redis_reply **out,
    struct error *err) MUST_CHECK;

/* Returns true if the point is of another stream, so the read is repeated. */
bool comparison_has_lost(
    const struct comparison *comparison, const struct stream_point *point);

/* Returns true if the point is reached. Otherwise the stream stops there. */
bool comparison_has_reached(struct comparison *comparison,
    const struct stream_point *point, uint64_t position);

/* Queues the SELECT of the compared database on a connection to the node. */
void comparison_select_node(
    const struct comparison *comparison, struct redis_client *client);

/* Receives `count` replies, and returns the last one, which is EXEC's. */
enum status comparison_receive(struct redis_client *client, uint32_t count,
    const struct redis_reply **out, struct error *err) MUST_CHECK;

/* Counts a key whose value differs, and prints the first few. */
void comparison_report_value(
    struct comparison *comparison, struct slice key, enum value_kind kind);

/* Gives up what is under way. */
void comparison_deinit(struct comparison *comparison);

#endif
