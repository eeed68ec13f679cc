/*
 * http_redirect - the response that sends a client to another shard.
 */
#ifndef FRONTEND_HTTP_MESSAGE_HTTP_REDIRECT_H
#define FRONTEND_HTTP_MESSAGE_HTTP_REDIRECT_H

#include "common/base/slice.h"

struct http_problem;
struct http_redirect;
struct http_reply;
struct http_request;
struct session;

/* Returns the scheme of the session's connection: "http" or "https". */
const char *http_redirect_scheme(const struct session *session);

/*
 * Sets the problem of a request that has failed with STATUS_MOVED and this
 * message. The problem borrows *redirect. It is a 503, without a redirect, if
 * the owner's address is not known.
 */
void http_redirect_set(struct session *session,
    const struct http_request *request, const char *message,
    struct http_redirect *redirect, struct http_problem *problem);

/* Like http_redirect_set(), for a slot. The caller sets the target. */
void http_redirect_to_slot(struct session *session, int slot,
    struct http_redirect *redirect, struct http_problem *problem);

/* Responds to a write to `target` that the store has refused as foreign. */
void http_redirect_write(struct session *session, struct slice target,
    const char *message, const struct http_reply *reply);

#endif
