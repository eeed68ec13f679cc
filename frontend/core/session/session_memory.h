/*
 * session_memory - what a session's large requests take of memory, and its
 * replies that wait for the client.
 *
 * For session_requests.c, and for blocked clients.
 *
 * What one session has waiting is bounded by its stream; of a thousand sessions
 * that is too much. So a session claims a large request before it is read, and
 * waiting output above LARGE_REPLY_BYTES, from what the frontend has for all
 * (memory_quota.h). Where that is used up a reply is taken back, and its
 * request waits in the input until others have taken theirs. Small replies to
 * clients that take them never wait. A slow client does not keep its claims
 * while others wait: its buffers move to the spool (common/net/spool_file.h).
 *
 * A request whose reply was taken back is run again, so it is for those that
 * change nothing. Replies to writes are never taken back: where they may be
 * large, because they return old values, they are claimed before.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_MEMORY_H
#define FRONTEND_CORE_SESSION_SESSION_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct session;

void session_memory_init(struct session *session);

/*
 * A client that neither reads nor sends for this long is stalled. It is
 * disconnected if other clients wait for memory that it holds.
 */
uint64_t session_stall_ms(const struct session *session);

/*
 * Claims `bytes` for an incomplete request and the kept ones; less if it is
 * spooled. Returns false if the request has to wait.
 */
bool session_claim(struct session *session, size_t bytes);

/*
 * Call before the current request is copied to a queue that has no limit of its
 * own. A spooled request has no claim, so it needs one for that copy. Returns
 * false if the request has to wait.
 */
bool session_claim_copy(struct session *session);

/* The requests that it claimed memory for have their results. */
void session_unclaim(struct session *session);

/*
 * After a reply was appended to the output, of which `before` bytes were there
 * already. False if it was taken back and its request has to wait.
 */
bool session_reply_fits(struct session *session, size_t before);

/*
 * Claims memory for a write that will return about `old_bytes` of old values.
 * Returns false if the write has to wait.
 */
bool session_expects(struct session *session, size_t old_bytes);

/*
 * Claims memory for the reply to a blocked read. Returns false if the caller
 * has to try again later; the session keeps its place in the queue.
 */
bool session_reserve_reply(struct session *session, size_t bytes);

/* Counts what is in the output, without a say. */
void session_reply_count(struct session *session);

/* The client has taken all; true if a request that waits may be run again. */
bool session_replies_drained(struct session *session);

/* The client is gone, and takes no reply. */
void session_replies_release(struct session *session);

#endif
