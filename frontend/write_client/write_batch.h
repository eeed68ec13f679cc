/*
 * write_batch - groups that go to the sink together, and their tokens.
 *
 * Private to frontend/write_client.
 *
 * Ownership  Tokens are the write client's owner's.
 */
#ifndef FRONTEND_WRITE_CLIENT_WRITE_BATCH_H
#define FRONTEND_WRITE_CLIENT_WRITE_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/reply.h"

struct write_result;
struct write_screen;

/* Whose groups these are, which stay together. */
struct write_token {
	void *owner;
	uint32_t groups;
	bool is_refused; /* valid while the batch has a refusal */
	bool is_exempt; /* from the screen; valid once the batch is reported */
};

/* Results of a transaction whose other groups go again. */
struct write_part {
	struct reply_cursor results; /* in `bytes` */
	struct buffer bytes;
	struct write_part *before;
};

struct write_batch {
	struct batch_builder builder;
	struct write_token *tokens; /* in order */
	size_t token_count;
	size_t group_count; /* of all of them */
	/*
	 * What the first owner's transaction has done already, the last part of
	 * it; or NULL. Then these groups have to follow.
	 */
	struct write_part *begun;
	size_t token_capacity;
	size_t size_bytes; /* its commands' */
	uint64_t queued_ms;
	uint64_t deadline_ms; /* for its results */
	uint64_t number; /* 0: not sent yet */
	uint32_t
	    place; /* among all that got groups; see write_client_commit() */
	bool is_closed; /* takes no more groups */
	/*
	 * It was sent, and no answer has said that it was not applied: it may
	 * have been.
	 */
	bool is_in_doubt;
	bool is_resent; /* it was in doubt when it was last sent */
	bool is_reported; /* its groups have their results already */
	bool was_renewed; /* refused once, and sent as a new writer's */
	/* For write_screen.h. Unchanged while the batch is in doubt. */
	uint8_t prelude_count;
	uint64_t stamp;
	const char *refusal; /* NULL: `builder` is sent, and not `screened` */
	struct batch_builder screened;
	TAILQ_ENTRY(write_batch) link;
};

TAILQ_HEAD(write_queue, write_batch);

struct write_batch *write_batch_create(void);

/* NULL is allowed. */
void write_batch_close(struct write_batch *batch);

/* Makes it as new, keeping moderate memory. */
void write_batch_reset(struct write_batch *batch);

/* Takes the groups that were added to the builder, at least one. */
void write_batch_take(struct write_batch *batch, void *owner);

/*
 * Gives their results to the owners, which have none yet. Returns the sequence
 * of the last command.
 */
uint64_t
write_batch_deliver(const struct write_batch *batch, const struct reply *reply,
    void (*on_result)(
	void *context, void *owner, const struct write_result *result),
    void *context);

/* Moves the groups of the owners from number `first` on to an empty batch. */
void write_batch_split(
    struct write_batch *batch, size_t first, struct write_batch *rest);

/*
 * The same from the first group on that the reply had no room for. The results
 * that its owner has got go with the rest, unless they can come again.
 */
void write_batch_split_answered(struct write_batch *batch,
    const struct reply *reply, struct write_batch *rest);

/* After a split: makes the builder hold only the groups that are left. */
void write_batch_encode(struct write_batch *batch);

/*
 * Returns the first owner whose groups have another enum growth than those
 * before it, or is one too many of those that drain; else the count of owners.
 */
size_t write_batch_first_other(const struct write_batch *batch);

/* Call before the owners get their results, which may free them. */
void write_batch_note_exemptions(
    struct write_batch *batch, const struct write_screen *screen);

/*
 * Marks the refused owners, and builds batch->screened if there are any.
 * Returns false if that has no room.
 */
bool
write_batch_screen(struct write_batch *batch, const struct write_screen *screen,
    void *context, struct batch_builder *prelude) MUST_CHECK;

#endif
