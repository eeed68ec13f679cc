/*
 * http_staged - a PUT or a batch with a collection that takes several
 * mutations. It is committed through frontend/core/session/staged_commit.h.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_STAGED_H
#define FRONTEND_HTTP_WRITES_HTTP_STAGED_H

#include "frontend/http/writes/http_pending.h"

struct command;
struct entity_tags;
struct http_staged;
struct session;

/* The items of the request, each with the mutations after its first one. */
struct http_staged_items {
	const struct command *commands;
	const struct slice *parts;
	size_t count;
};

/*
 * Copies the items, and starts to write them, for ANSWER_SUBMITTED. Returns
 * NULL if no batch can hold them.
 */
struct http_staged *http_staged_start(const struct http_staged_items *items,
    struct session *session, const struct entity_tags *tags);

/* As http_pending_reply(). */
void
http_staged_reply(const struct http_staged *staged, struct http_pending pending,
    enum metric_operation operation, const struct write_result *result,
    struct buffer *aside, const struct http_reply *reply);

/* Accepts NULL. */
void http_staged_close(struct http_staged *staged);

#endif
