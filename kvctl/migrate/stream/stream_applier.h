/*
 * stream_applier - applies a replication stream or an AOF to a node.
 *
 * Commands are written in batches, each with a mark of its offset
 * (node_writer.h). A MULTI of the source is split only between targets
 * (target_set.h). Commands that change no data, and those that the caller
 * names, are skipped and counted.
 *
 * Failure    A command that the node refuses stops the applier. If the node
 *            refused to queue it, only the commands before it are written, and
 *            the next run meets it again. If it failed in EXEC, the rest of its
 *            batch is written and the mark records the failure for
 *            stream_applier_review_failures().
 * Ownership  The options are borrowed.
 */
#ifndef KVCTL_MIGRATE_STREAM_STREAM_APPLIER_H
#define KVCTL_MIGRATE_STREAM_STREAM_APPLIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct document_reader;
struct edited_documents;
struct stream_applier;
struct target_set;

struct stream_applier_options {
	struct target_set *targets; /* NULL: only checks the syntax */
	struct edited_documents *edited; /* of those targets */
	struct document_reader *reader; /* NULL: there is no source to read */
	const char *skipped; /* names with commas between; NULL: none */
	bool skips_libraries; /* leaves out FUNCTION */
	bool skips_indexes; /* leaves out the commands of index_changes.h */
	bool is_aof; /* which has annotations such as "#TS:1700000000" */
	/* Refused commands that may still be skipped, each with its MULTI. */
	uint64_t *losses_left;
};

/* Resumes at the targets' marks. */
struct stream_applier *
stream_applier_create(const struct stream_applier_options *options);

/*
 * Call before resuming. Returns INVALID if the mark records failed commands,
 * unless `skipped` or `losses_left` accepts their loss; that clears the record.
 */
enum status stream_applier_review_failures(
    struct stream_applier *applier, struct error *err) MUST_CHECK;

/*
 * NULL is allowed. Unwritten commands are dropped; the next run reads them
 * again.
 */
void stream_applier_close(struct stream_applier *applier);

/*
 * From now on deadlines before `horizon_ms` are held. `safe_ms` is for the
 * mark: no key that the node has ends before that.
 */
void stream_applier_set_horizon(
    struct stream_applier *applier, uint64_t horizon_ms, uint64_t safe_ms);

/* Sets the replication id for the next mark. */
void stream_applier_set_id(struct stream_applier *applier, const char *id);

/*
 * Takes the commands that are whole off the front of what has come at
 * `received_ms`, and writes those that wait when they are many.
 */
enum status stream_applier_take(struct stream_applier *applier,
    struct buffer *bytes, uint64_t received_ms, struct error *err) MUST_CHECK;

/*
 * Makes stream_applier_take() stop at an offset, or at the end of its MULTI.
 * UINT64_MAX is none. Returns false if the stream has passed that offset.
 */
bool stream_applier_set_stop(struct stream_applier *applier, uint64_t offset);

/*
 * Queues the reader's results that are due, as stream_applier_take() does after
 * each command. Must not be called within a MULTI.
 */
enum status stream_applier_store_documents(
    struct stream_applier *applier, struct error *err) MUST_CHECK;

/* Writes what waits, but for an unfinished MULTI. */
enum status stream_applier_flush(
    struct stream_applier *applier, struct error *err) MUST_CHECK;

struct stream_counts {
	uint64_t position; /* all before it is written */
	uint64_t commands; /* written */
	uint64_t taken;
	uint64_t split; /* MULTIs and commands, since the snapshot */
	bool is_at_stop;
	bool is_in_multi; /* EXEC has not come yet */
};

struct stream_counts stream_applier_count(const struct stream_applier *applier);

/* Lists the skipped commands, as "FUNCTION 2, PUBLISH 17", or "". */
void stream_applier_describe_left_out(
    const struct stream_applier *applier, char *out, size_t size);

#endif
