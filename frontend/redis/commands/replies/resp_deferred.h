/*
 * resp_deferred - parts of a Redis reply that are produced after the command
 * has returned.
 *
 * A read handler writes its reply into the output as usual. When the reply has
 * reached resp_inline_bytes(), the handler calls resp_defer() with a step
 * function, and continues as if it had written the remaining elements. The
 * step function produces them later from a snapshot, as the client reads
 * (frontend/core/session/reply_source.h). One reply can have several deferred
 * parts, as for XREAD or a read-only EXEC.
 *
 * Only a call that reads the frontend's store and writes directly to its
 * connection can defer. Scripts and transactions with writes build their
 * replies in memory, before they commit.
 */
#ifndef FRONTEND_REDIS_COMMANDS_REPLIES_RESP_DEFERRED_H
#define FRONTEND_REDIS_COMMANDS_REPLIES_RESP_DEFERRED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "frontend/core/session/reply_source.h"
#include "frontend/redis/commands/resp_commands.h"

struct resp_part;
struct value_view;

/* As reply_source.step(); `store` shows the snapshot. */
typedef enum status
resp_part_step(struct resp_part *part, const struct tcp_store *store,
    struct buffer *out, bool *is_end, struct error *err);

/* The first member of a command's own state. */
struct resp_part {
	struct reply_source source; /* first */
	resp_part_step *step;
	uint8_t database;
	unsigned protocol;
	struct buffer key;
	struct buffer arguments;
	struct buffer position; /* for the step function; starts empty */
	size_t offset; /* in the output */
	TAILQ_ENTRY(resp_part) link;
};

/* One for each connection. */
struct resp_deferred {
	struct session *session;
	const struct buffer *output;
	const struct tcp_store *store;
	/* Of the current request: */
	TAILQ_HEAD(resp_parts, resp_part) parts;
	size_t memory_bytes;
};

void resp_deferred_init(struct resp_deferred *deferred, struct session *session,
    const struct tcp_store *store);

static inline bool
resp_deferred_has_parts(const struct resp_deferred *deferred)
{
	return !TAILQ_EMPTY(&deferred->parts);
}

/*
 * Call after the handler has returned `answer`, if it has deferred parts. Sends
 * them, or discards them if the reply is muted, is an error, or has to wait.
 * Returns the request's answer.
 */
enum answer resp_deferred_finish(
    struct resp_call *call, const struct request *request, enum answer answer);

/* For handlers */

bool resp_can_defer(const struct resp_call *call);

/* How many bytes of elements a handler should read before it defers. */
size_t resp_inline_bytes(const struct resp_call *call);

struct resp_part_options {
	size_t size; /* of the structure that begins with the part */
	resp_part_step *step;
	struct slice key; /* if the part reads only this key; copied */
	struct slice arguments; /* any bytes that the steps need; copied */
};

/*
 * Defers a part at the end of the output, if resp_can_defer(). Returns the
 * command's structure, which is zeroed after the part.
 */
void *
resp_defer(struct resp_call *call, const struct resp_part_options *options);

/*
 * For a step: opens the large collection at the part's key. The metadata is
 * kept in the part's `position`.
 */
enum status
resp_part_open(struct resp_part *part, const struct tcp_store *store,
    struct value_view *out, struct error *err) MUST_CHECK;

/* Drops the output after offset `mark`, and the deferred parts within it. */
void resp_take_back(struct resp_call *call, size_t mark);

#endif
