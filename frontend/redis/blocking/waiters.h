/*
 * waiters - blocked clients: BLPOP, BLMOVE, BZPOPMIN, XREAD BLOCK and similar
 * commands.
 *
 * A blocked client exists only in its worker, and costs the store nothing. The
 * worker follows the change feed (frontend/core/watch/watch.h). When a key has
 * elements, it pops them for the oldest blocked clients with an ordinary write.
 * Another worker may pop first. The write then has no effect, and the key is
 * checked again, because more elements may have been reported in the meantime.
 *
 * A popped element is always delivered, even if the timeout expired during the
 * pop. If the client disconnects before any byte of the reply is sent, the
 * element is pushed back.
 *
 * The functions for unblocking and for handovers also cover KV.WATCH
 * (blocked_watch.h).
 *
 * Failure    A write that was certainly not applied is retried: neither an
 *            unavailable store nor a change of leader unblocks a client.
 * Limits     Those of client_memory.h; session_memory.h for replies to XREAD.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_BLOCKING_WAITERS_H
#define FRONTEND_REDIS_BLOCKING_WAITERS_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/core/worker/request.h"

#define WAITERS_UNBLOCKED_TEXT "UNBLOCKED client unblocked via CLIENT UNBLOCK"

struct batch_mark;
struct front;
struct message;
struct resp;
struct resp_call;
struct resp_stream_entries;
struct resp_stream_read;
struct session_progress;
struct state_coder;
struct waiters;

struct waiters *waiters_create(struct front *front);

/* Call after all sessions are closed. Accepts NULL. */
void waiters_close(struct waiters *waiters);

/*
 * Blocks the client. Removes the group that the call has queued after `mark`
 * from its batch, and sends it when one of its keys has elements. A timeout of
 * 0 means forever. Returns SUBMITTED, and the client's next command waits as
 * well, or REPLIED if the command is refused.
 */
enum answer waiters_enter(
    struct resp_call *call, const struct batch_mark *mark, uint64_t timeout_ms);

/*
 * Like waiters_enter(), for an XREAD that found nothing. It runs again when
 * there may be new entries. `news` is NULL if the arguments have exact IDs.
 */
enum answer
waiters_enter_read(struct resp_call *call, const struct resp_stream_read *read,
    const struct resp_stream_entries *news);

/* CLIENT UNBLOCK: ends the client's wait, as a timeout or with an error. */
bool waiters_unblock(struct resp *resp, bool is_error);

/* The protocol's on_gone() callback. */
void waiters_on_gone(struct session *session, uint64_t sent_bytes);

/* Handles a claim from another worker. Returns false for any other message. */
bool waiters_on_message(struct waiters *waiters, const struct message *message);

/* Call when the session is freed. */
void waiters_forget(struct resp *resp);

/*
 * Makes the latency of a blocked command, and of the requests that the client
 * has pipelined after it, count from `begun_ns`.
 */
void waiters_exclude_idle_time(struct session *session, uint64_t begun_ns);

/* Appends the reply to a blocked client to `out`; it may take the buffer. */
void waiters_write_reply(struct buffer *reply, struct buffer *out);

/* Sets the fields of `out` that concern a blocked command. */
void waiters_report(const struct resp *resp, struct session_progress *out);

/*
 * Encodes the client's blocked command, if it has one. Decoding puts it back
 * into the input, and it blocks again with its original deadline.
 */
void waiters_code(struct resp *resp, struct state_coder *coder);

#endif
