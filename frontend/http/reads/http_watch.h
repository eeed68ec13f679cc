/*
 * http_watch - GET /-/watch: what changes in the store, as it happens.
 *
 * Each event is a JSON object, delivered in one of three ways:
 *
 *   one per line, endless           the default
 *   server-sent events, endless     Accept: text/event-stream
 *   an ordinary response            ?wait=SECONDS: at the first change, with
 *                                   all available events, or at the timeout
 *
 * An endless response occupies the whole connection. It ends when the client
 * disconnects or loses the permission to read the keys, when the node stops,
 * or after the event "stale", when the node cannot prove that it is current.
 * The client then reconnects with the last cursor that it received.
 *
 * Limits  HTTP_WATCH_BYTES_MAX, plus one event, are buffered for a client. An
 *         ordinary response has the limits of watch_poll.h.
 */
#ifndef FRONTEND_HTTP_READS_HTTP_WATCH_H
#define FRONTEND_HTTP_READS_HTTP_WATCH_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "frontend/http/message/http_problem.h"
#include "common/protocols/binary/consistency.h"

#define HTTP_WATCH_BYTES_MAX (256u << 10)
#define HTTP_WATCH_SECONDS_MAX 60u

struct buffer;
struct http_reply;
struct http_request;
struct http_target;
struct http_watch;
struct session;
struct state_coder;

/*
 * Parses the query and Last-Event-ID. Returns NULL, and sets the problem, if
 * they are invalid.
 */
struct http_watch *http_watch_create(const struct http_request *request,
    const struct http_target *target, struct buffer *scratch,
    enum consistency *consistency, struct http_problem *problem);

/* NULL is allowed. */
void http_watch_close(struct http_watch *watch);

/* Returns the watched prefix, or the key. */
struct slice http_watch_prefix(const struct http_watch *watch);

bool http_watch_is_key(const struct http_watch *watch);

/* Begins the response; the session listens until it is over. */
void http_watch_start(struct http_watch *watch, struct session *session,
    const struct http_reply *reply);

/* Called when the client has read its buffered output. */
void http_watch_on_room(struct http_watch *watch);

/* The connection ends: writes what is left to say. */
void http_watch_finish(struct http_watch *watch);

/* Returns true if the response has only a part of a group. Accepts NULL. */
bool http_watch_is_in_group(const struct http_watch *watch);

/* Encodes or decodes the response that is under way, or that there is none. */
void http_watch_code(struct session *session, struct http_watch **watch,
    struct state_coder *coder);

#endif
