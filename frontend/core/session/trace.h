/*
 * trace - streams the requests of all protocols, as lines of text, to
 * followers: MONITOR, `kvctl trace` and `kvctl top`.
 *
 * Without a follower, tracing costs one comparison per request. A follower is a
 * bus request (bus.h) from the worker, possibly this one, whose client traces
 * the node. Each line is one bus event, begins with '+' and ends with "\r\n":
 *
 *   SECONDS [DATABASE CLIENT] "get" "k"
 *       A plain line, as in MONITOR. Sent when the request has run, is
 *       submitted, or begins to block.
 *   SECONDS [DATABASE lua] "get" "k"
 *       A plain line for a command that a script called. Follows the script's
 *       own line, which is held until the script has its result.
 *   request SECONDS WORKER PROTOCOL MICROSECONDS REQUESTS BYTES RESULT
 *           "USER" [DATABASE CLIENT] "get" * "k"
 *       Sent when the request has its reply; for a write, when it is on disk.
 *       A command that blocks is sent when it begins to wait.
 *       RESULT is "ok", or the reason under which metrics count the error.
 *   worker SECONDS WORKER CPU_US DELAYED_US REQUESTS CLIENTS WRITES OLDEST_US
 *       Once a second, if sampled: time on a core and time waiting for one,
 *       total requests, pending writes, and the age of the oldest of them.
 *   lost LINES
 *       The number of lines that a slow follower missed. Not in plain mode.
 *
 * Sampling selects about 1000 random requests a second in each worker, plus the
 * very slow ones. REQUESTS is the number of requests that a sample represents,
 * and these add up to the total (trace_sampler.h).
 *
 * Ownership  Call trace_leave() before the follower's stream is freed.
 * Threads    All on the loop's thread.
 * Limits     TRACE_FOLLOWERS_MAX in a worker. Lines are dropped for a follower
 *            that has TRACE_BYTES_MAX of pending output.
 */
#ifndef FRONTEND_CORE_SESSION_TRACE_H
#define FRONTEND_CORE_SESSION_TRACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "common/base/status.h"

#define TRACE_FOLLOWERS_MAX 32u
#define TRACE_BYTES_MAX (16u << 20)

struct follower;
struct front;
struct request;
struct session;
struct stream;
struct trace;
struct traced_write;
struct write_result;

/*
 * Starts sending size-prefixed lines to `stream`. With no words, all requests
 * are sent as plain lines. Otherwise the words are "details", then any of
 * "sampled", "prefix P", "slower MICROSECONDS" and "client WHO". WHO is an
 * address, with or without its port, or a user name.
 */
enum status trace_follow(struct front *front, struct stream *stream,
    const struct slice *words, uint32_t count, struct follower **out,
    struct error *err) MUST_CHECK;

/* NULL is allowed. */
void trace_leave(struct follower *follower);

/* -- For sessions, while front->trace is not NULL. -- */

/* The request has its reply, and is still in the input. */
void trace_answered(struct session *session, const struct request *request);

/*
 * Traces a write whose result is pending. Returns true if trace_result() must
 * be called for it. `is_submitted`: it runs elsewhere, possibly as a script.
 */
bool trace_written(
    struct session *session, const struct request *request, bool is_submitted);

/* Returns true if a follower wants the commands that scripts call. */
bool trace_shows_calls(const struct trace *trace);

/* Records that the current request has to wait. */
void trace_held(struct session *session);

/* -- Always. -- */

/* The session's only pending request has found no element, and now blocks. */
void trace_blocked(struct session *session);

/* The result of a write for which trace_written() was true. */
void trace_result(struct session *session, const struct write_result *result);

/* Frees what waits for results. */
void trace_forget(struct session *session);

/* To be called once a second. */
void trace_tick(struct front *front);

#endif
