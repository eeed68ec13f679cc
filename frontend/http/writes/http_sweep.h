/*
 * http_sweep - DELETE /-/keys?prefix=cart: deletes all keys with a prefix.
 *
 * The deletion itself is in frontend/core/session/prefix_delete.h.
 *
 *     find -> http_sweep_create
 *     read -> http_sweep_count (dry_run=true), else ANSWER_WRITES
 *     write -> http_sweep_start -> a group, its result, the next group ...
 *          -> session_fill_reply -> http_sweep_reply
 *
 * Failure    The sweep stops at the first group that is not applied. The
 *            response then reports how many keys were deleted.
 * Ownership  A sweep belongs to its call. Once started, it may be closed only
 *            after the session has its result or the write client is gone.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_SWEEP_H
#define FRONTEND_HTTP_WRITES_HTTP_SWEEP_H

#include <stdbool.h>

#include "common/base/status.h"
#include "common/engine/command/key_space.h"

struct buffer;
struct http_problem;
struct http_reply;
struct http_sweep;
struct http_target;
struct key_reader;
struct session;
struct write_result;

/*
 * Takes prefix and dry_run from the query; NULL, and the problem is set, if
 * there is anything wrong with them. An empty prefix is.
 */
struct http_sweep *http_sweep_create(const struct http_target *target,
    struct buffer *scratch, struct http_problem *problem);

/* NULL is allowed. */
void http_sweep_close(struct http_sweep *sweep);

/* Whether it shall only count. */
bool http_sweep_is_dry(const struct http_sweep *sweep);

struct slice http_sweep_prefix(const struct http_sweep *sweep);

/* The keys that it goes over. */
struct key_range http_sweep_range(const struct http_sweep *sweep);

/* Counts a bounded part of them; *is_whole at the end. */
enum status http_sweep_count(struct http_sweep *sweep,
    struct key_reader *reader, bool *is_whole, struct error *err) MUST_CHECK;

/* Deletes them in later turns of the loop. The session has one result. */
void http_sweep_start(struct http_sweep *sweep, struct session *session,
    struct key_reader *reader);

/* Responds with the number, or with what went wrong. */
void http_sweep_reply(const struct http_sweep *sweep,
    const struct write_result *result, const struct http_reply *reply);

#endif
