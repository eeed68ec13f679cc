/*
 * The parts of live_compare(): small values in chunks, large values in pieces,
 * and function libraries.
 */
#ifndef KVCTL_MIGRATE_LIVE_LIVE_COMPARE_CHUNKS_H
#define KVCTL_MIGRATE_LIVE_LIVE_COMPARE_CHUNKS_H

#include "kvctl/migrate/live/live_import.h"
#include "kvctl/migrate/digest/value_digest.h"

/* The source's memory for the keys that are read in one MULTI. */
#define CHUNK_BYTES (8u << 20)

/* The point of the replication stream at which the source was read. */
struct stream_point {
	struct copy_name copy; /* whose stream it is; zeroed: unknown */
	uint64_t offset;
};

struct compared_key {
	struct slice key; /* borrowed */
	enum value_kind kind;
	uint64_t bytes; /* of the source's memory */
	/* The source's state, and the point of a chunk that starts here. */
	uint64_t digest;
	uint64_t deadline_ms;
	bool is_absent;
	struct stream_point point;
};

struct comparison {
	struct live_import *live;
	struct redis_client *source;
	int database; /* that is selected there, and compared */
	unsigned target; /* the node's number for that database */
	unsigned unrelated; /* reads in a row with another replication id */
	uint64_t scanned; /* keys of the source, in the sample or not */
	uint64_t keys[KIND_COUNT];
	uint64_t pending; /* differ only until they are read again */
	uint64_t different;
};

/* Returns the link to the node or shard that has the key. */
static inline struct node_link *
comparison_link(const struct comparison *comparison, struct slice key)
{
	struct import_target *target = target_set_find(
	    &comparison->live->targets, comparison->target, key);

	return &target->writer.link;
}

/*
 * Executes a MULTI with `queued` commands on the source. *out is the reply to
 * EXEC, which has one more element.
 */
enum status comparison_exec(struct comparison *comparison, uint32_t queued,
    struct stream_point *point, const struct redis_reply **out,
    struct error *err) MUST_CHECK;

/*
 * Applies the replication stream exactly up to the point. If that is not
 * possible, *is_reached is false, and the source must be read again.
 */
enum status comparison_reach(struct comparison *comparison,
    const struct stream_point *point, bool *is_reached,
    struct error *err) MUST_CHECK;

/* Receives `count` replies, and returns the last one, which is EXEC's. */
enum status comparison_receive(struct redis_client *client, uint32_t count,
    const struct redis_reply **out, struct error *err) MUST_CHECK;

/* Counts a key whose value differs, and prints the first few. */
void comparison_report_value(
    struct comparison *comparison, const struct compared_key *key);

/* Of a value above CHUNK_BYTES, compares only the summary and the deadline. */
enum status comparison_chunks(struct comparison *comparison,
    struct compared_key *keys, size_t count, struct error *err) MUST_CHECK;

/* Compares the content of a string or a collection, but not its deadline. */
enum status
comparison_large(struct comparison *comparison, const struct compared_key *key,
    bool *is_equal, struct error *err) MUST_CHECK;

enum status comparison_libraries(
    struct comparison *comparison, struct error *err) MUST_CHECK;

#endif
