/*
 * batch_writer - writes commands to a node, each exactly once: in a transaction
 * with a mark, by which it is known after any death what was done.
 *
 * A transaction holds only if the mark has not changed since it was read, so
 * that one whose fate was unknown cannot come true behind another.
 *
 * Ownership  The endpoints are borrowed.
 * Threads    None inside.
 */
#ifndef FRONTEND_MIGRATION_BATCH_WRITER_H
#define FRONTEND_MIGRATION_BATCH_WRITER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

struct batch_writer;
struct failover;
struct import_mark;
struct redis_client;
struct redis_reply;

struct batch_writer_options {
	struct failover *nodes;
	const char *mark_key;
	int mark_database;
	/* The node takes no writes, and is waited for while this is true. */
	bool (*on_wait)(void *context, const struct error *err);
	void *context;
};

struct batch_writer *
batch_writer_create(const struct batch_writer_options *options);

/* NULL is allowed. */
void batch_writer_close(struct batch_writer *writer);

/*
 * Reads the mark; call it before any write. It also rewrites the mark, which
 * aborts any transaction that a killed process left in flight.
 */
enum status batch_writer_take_mark(
    struct batch_writer *writer, struct error *err) MUST_CHECK;

/* The mark that the node has: it changes with each write, until it closes. */
const struct import_mark *batch_writer_last(const struct batch_writer *writer);

/* Encoded commands, and the mark after them. */
struct marked_commands {
	struct slice bytes;
	uint32_t count;
	int first_database; /* in which they begin ... */
	int last_database; /* ... and end */
	const struct import_mark *after;
};

/* Why nothing was written, or one command of them had no effect. */
struct refusal {
	bool is_written; /* all but the `count` that failed */
	uint32_t count;
	uint32_t index; /* of the first one; UINT32_MAX: it is about all */
	char text[ERROR_TEXT_BYTES_MAX];
};

/*
 * Returns when they are written, and retries while the node is unreachable
 * (backoff.h). INVALID: the node refuses them, and *refusal has the reason.
 * SHUTDOWN: another process has changed the mark.
 */
enum status batch_writer_write(struct batch_writer *writer,
    const struct marked_commands *commands, struct refusal *refusal,
    struct error *err) MUST_CHECK;

/* The same with a mark alone, or with one command that has no other words. */
enum status
batch_writer_mark(struct batch_writer *writer, const struct import_mark *mark,
    const char *command, struct error *err) MUST_CHECK;

/*
 * Runs `call` on the connection to the node, with the mark's database selected.
 * Runs it again while the node is unreachable, so it must be idempotent.
 */
enum status batch_writer_call(struct batch_writer *writer,
    enum status (*call)(
	void *context, struct redis_client *client, struct error *err),
    void *context, struct error *err) MUST_CHECK;

/* Sends one idempotent command in that way. An error reply is INVALID. */
enum status
batch_writer_request(struct batch_writer *writer, const struct slice *words,
    size_t count, const struct redis_reply **out, struct error *err) MUST_CHECK;

#endif
