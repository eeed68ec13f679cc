/*
 * http_watch - GET /-/watch: what changes in the store, as it happens.
 *
 * Each event is a JSON object, in one of three ways:
 *
 *   a line each, for ever           unless something else is asked for
 *   server-sent events, for ever    Accept: text/event-stream
 *   an ordinary response            ?wait=SECONDS: at the first change, with
 *                                   all there are, or when the time is over
 *
 * A response that has no end takes the whole connection. It ends when its
 * client goes, when he may not scan the keys any more, and with the worker: he
 * comes again and names the last place that he was told.
 *
 * Limits     HTTP_WATCH_BYTES_MAX wait for a client, but for the last event.
 *            An ordinary response ends behind as many, where a group does.
 */
#ifndef FRONTEND_HTTP_HTTP_WATCH_H
#define FRONTEND_HTTP_HTTP_WATCH_H

#include <stdbool.h>

#include "common/command/key_space.h"
#include "frontend/http/http_problem.h"
#include "frontend/protocol/consistency.h"

#define HTTP_WATCH_BYTES_MAX (256u << 10)
#define HTTP_WATCH_SECONDS_MAX 60u

struct buffer;
struct http_reply;
struct http_request;
struct http_target;
struct http_watch;
struct session;

/*
 * Takes prefix, after, wait and consistency from the query, and Last-Event-ID;
 * NULL, and the problem is set, if there is anything wrong with them.
 */
struct http_watch *http_watch_create(const struct http_request *request,
    const struct http_target *target, struct buffer *scratch,
    enum consistency *consistency, struct http_problem *problem);

/* NULL is allowed. */
void http_watch_close(struct http_watch *watch);

/* The keys that it follows. */
struct key_range http_watch_range(const struct http_watch *watch);

/* Begins the response; the session listens until it is over. */
void http_watch_start(struct http_watch *watch, struct session *session,
    const struct http_reply *reply);

/* The client has taken what waited for him. */
void http_watch_on_room(struct http_watch *watch);

/* The connection ends: writes what is left to say. */
void http_watch_finish(struct http_watch *watch);

#endif
