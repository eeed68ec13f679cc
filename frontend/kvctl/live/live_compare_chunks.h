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

struct compared_key {
	struct slice key; /* owned */
	enum value_kind kind;
	enum value_read read;
	uint64_t value;
	uint64_t deadline_ms;
};

struct compared_chunk {
	struct compared_key keys[CHUNK_KEYS];
	uint32_t count; /* 0: it is done */
	uint64_t bytes;
	uint64_t number; /* of its message */
	struct copy_name copy; /* behind which that comes */
};

/* Zeroed but for the first ones. */
struct comparison {
	struct live_import *live;
	struct redis_client *source;
	int database; /* that is selected there, and compared */
	bool has_moments; /* PEXPIRETIME: Redis 7.0 on */

	struct compared_chunk *chunks; /* CHUNKS of them, in turns */
	uint32_t current; /* the one that is filled */
	uint64_t number; /* of the last marker */
	uint64_t awaited; /* a marker that has not arrived yet, or 0 */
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

/* Compares the chunk whose marker `message` is, if any. */
enum status comparison_on_message(struct comparison *comparison,
    struct slice message, struct error *err) MUST_CHECK;

/*
 * Queues a PUBLISH that marks the current point of the source's replication
 * stream, and returns the marker's number.
 */
uint64_t comparison_send_marker(struct comparison *comparison);
bool comparison_is_marker(struct slice message, uint64_t number);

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
