/*
 * http_reply - writes responses straight into a connection's output.
 *
 * Ownership  A struct http_reply is a plain value that borrows its parts.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_REPLY_H
#define FRONTEND_HTTP_MESSAGE_HTTP_REPLY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/reader/tcp_store.h"

struct http_date;
struct http_problem;

/* Where a response goes and how it is framed. */
struct http_reply {
	struct buffer *out;
	const struct http_date *date;
	bool is_head; /* without the body that its length tells of */
	bool is_old; /* to HTTP/1.0 */
	bool closes; /* the last one on its connection */
	bool is_raw; /* about an entry as its bare value, not as JSON ... */
	bool is_doubtful; /* ... though JSON may have been meant */
	bool is_download; /* a bare value that a browser may have requested */
	bool names_error; /* a problem has `error`, for Upstash's clients */
	/* Of a read that was content with what the node has: */
	bool has_lag;
	uint64_t lag_ms;
};

/*
 * 200 with a live entry: {"value":"...","ttl":1.5}, as value_json.h has it; or
 * the bare value, if it is a string.
 */
void
http_reply_entry(const struct http_reply *reply, const struct tcp_entry *entry);

/* 201, 204 or 304, which have no body; a sequence of 0 is no tag. */
void http_reply_empty(
    const struct http_reply *reply, unsigned status, uint64_t sequence);

/* 204 with the methods that a target has. */
void http_reply_options(const struct http_reply *reply, const char *allow);

/* 200 with a body. */
void http_reply_body(const struct http_reply *reply, struct slice body);

/* A page: of any status and type, made for this request alone. */
void http_reply_page(const struct http_reply *reply, unsigned status,
    const char *content_type, struct slice body);

/*
 * 200 with a file of the console. No site may frame it, and its scripts cannot
 * turn a string into markup.
 */
void http_reply_console(const struct http_reply *reply,
    const char *content_type, struct slice body);

/* 200 with lines of text, which follow until the connection is closed. */
void http_reply_lines(const struct http_reply *reply);

/*
 * 200 with events, a line each or as browsers take them: those of the body, or
 * without one any number that follow, in chunks unless the client is too old
 * for them.
 */
void http_reply_events(const struct http_reply *reply, bool is_event_stream,
    const struct slice *body);

void http_reply_problem(
    const struct http_reply *reply, const struct http_problem *problem);

/* The interim response that lets a client send its body. */
void http_reply_continue(struct buffer *out);

/* Appends `before`, and then "etag":"7". */
void http_reply_etag(struct buffer *out, char before, uint64_t sequence);

/* ,"ttl":1.5 unless `ttl_ms` is 0. */
void http_reply_ttl(struct buffer *out, uint64_t ttl_ms);

#endif
