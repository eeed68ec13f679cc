/*
 * write_submit - submits the writes that a frontend makes outside a request,
 * such as garbage collection, the pop of a blocked client or a script's commit.
 *
 * A write goes into the write client's open batch, or into a new batch if that
 * one has no room. No function here calls the commit hook (commits.h).
 *
 * Failure    BUSY and UNAVAILABLE as for write_client_begin(). INVALID if the
 *            write does not fit an empty batch. Nothing is submitted then.
 * Ownership  Commands are copied. The token is returned with the result.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_WRITE_CLIENT_WRITE_SUBMIT_H
#define FRONTEND_WRITE_CLIENT_WRITE_SUBMIT_H

#include "common/engine/command/batch.h"
#include "frontend/write_client/write_client.h"

/*
 * Adds at least one command, and may leave the last group open. Returns false
 * if the batch has no room; it is then called again with an empty batch.
 */
typedef bool write_add_fn(struct batch_builder *batch, const void *source);

/* A write that is in a batch, and is not committed yet. */
struct write_draft {
	struct batch_builder *batch;
	struct batch_mark begun;
};

/*
 * Adds a write for the caller to inspect. Before any other call on the client,
 * the caller either commits the write or rewinds the batch to `begun`.
 */
enum status write_submit_draft(struct write_client *client, write_add_fn *add,
    const void *source, struct write_draft *out, struct error *err) MUST_CHECK;

/* Adds a write and commits it. */
enum status write_submit(struct write_client *client, write_add_fn *add,
    const void *source, void *token, struct error *err) MUST_CHECK;

/* Submits the commands as one group. */
enum status
write_submit_group(struct write_client *client, const struct command *commands,
    size_t count, void *token, struct error *err) MUST_CHECK;

/* Submits a copy of groups that were built elsewhere. False on any failure. */
bool write_submit_batch(struct write_client *client,
    const struct batch_builder *groups, void *token);

/*
 * Submits a group that changes nothing. When its result arrives, the client's
 * earlier writes are applied. Returns false on any failure.
 */
bool write_submit_barrier(struct write_client *client, void *token);

#endif
