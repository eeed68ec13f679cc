/*
 * node_writer - the write path of every import: it retries each write until its
 * outcome is known, and refuses a database that evicts keys.
 *
 * The entries of a file or a snapshot are idempotent. They are pipelined in the
 * binary protocol, and after a failure all unanswered ones are sent again in
 * order. An append to a list or a stream is sent alone, under the condition
 * that the key is unchanged, so a repetition has no effect.
 *
 * The commands of a replication stream or an AOF, such as INCR, are not
 * idempotent. They commit in one transaction with their offset, the mark, and
 * only if the previous mark is unchanged. So each is applied exactly once.
 *
 * Failure  OVER_QUOTA: a target database evicts keys, or is full.
 *          MOVED: the shard no longer has a slot.
 *          READ_ONLY: the key belongs to an unfinished migration.
 */
#ifndef KVCTL_MIGRATE_TARGET_NODE_WRITER_H
#define KVCTL_MIGRATE_TARGET_NODE_WRITER_H

#include "common/base/buffer.h"
#include "kvctl/migrate/target/import_mark.h"
#include "kvctl/migrate/target/node_link.h"

/* Zeroed, except for `link` and the fields up to `context`. */
struct node_writer {
	struct node_link link;
	char mark_key[IMPORT_MARK_KEY_BYTES]; /* empty for a file */
	int mark_database;
	/* Gets each entry's result: OK, CONFLICT by a condition, or INVALID. */
	void (*on_result)(void *context, uint64_t number, uint64_t line,
	    const struct error *err);
	void *context;

	struct import_mark mark; /* that the node has */
	struct buffer mark_text; /* empty: there is none */
	bool is_target[UINT8_MAX + 1]; /* by database */
	bool has_eviction; /* was found in a target */
	uint64_t checked_ms;

	struct pipeline {
		struct buffer entries; /* without a result */
		size_t count;
		struct buffer requests; /* that carry them */
		struct buffer group; /* the next request */
		uint32_t grouped; /* entries in the group */
		uint32_t commands; /* in the group */
		uint8_t database; /* of the group */
		uint32_t alone; /* the number of next entries to send singly */
	} pipeline;
};

/* Abandons the entries that have no result. */
void node_writer_deinit(struct node_writer *writer);

/* Declares databases as targets, before the first write to them. */
enum status node_writer_add_targets(struct node_writer *writer, unsigned first,
    unsigned last, struct error *err) MUST_CHECK;

/*
 * Waits for the results of all entries, and checks again that no target evicts
 * keys. Call it before any other use of the link, and before reporting success.
 */
enum status
node_writer_flush(struct node_writer *writer, struct error *err) MUST_CHECK;

/* Copies an entry into the pipeline. The two numbers are for on_result(). */
enum status
node_writer_put(struct node_writer *writer, const struct frame_request *request,
    uint64_t number, uint64_t line, struct error *err) MUST_CHECK;

/*
 * Reads the mark, before the first commit. Also rewrites it, which aborts any
 * transaction that a killed process left in flight.
 */
enum status
node_writer_load_mark(struct node_writer *writer, struct error *err) MUST_CHECK;

struct transaction {
	struct slice commands; /* encoded */
	uint32_t count;
	const char *script; /* that they call by EVALSHA, or NULL */
	int first_database; /* in which the commands begin ... */
	int last_database; /* ... and end */
	const struct import_mark *mark; /* after them */

	/* The results: */
	bool is_committed;
	uint32_t failed_count;
	uint32_t failed_index; /* of a refusal; UINT32_MAX: no single command */
};

/*
 * Returns INVALID if the node refuses the transaction, or if some commands of a
 * committed one fail; the mark then records those, even if the reply is lost.
 * Returns SHUTDOWN if the node has another mark, or none.
 * Commands that leave the mark as it is must be idempotent.
 */
enum status node_writer_commit(struct node_writer *writer,
    struct transaction *transaction, struct error *err) MUST_CHECK;

/* Commits a mark alone, or with one command that has no arguments. */
enum status
node_writer_mark(struct node_writer *writer, const struct import_mark *mark,
    const char *command, struct error *err) MUST_CHECK;

/* Adds the remedy to the refusal of a full database, and to a redirect. */
enum status
node_writer_explain(const struct node_writer *writer, struct error *err);

/* If keys may have been evicted, keeps the next run from resuming. */
void node_writer_discard_evicted(struct node_writer *writer);

#endif
