/*
 * http_edit - POST /-/edit: adds, replaces or removes one element of a
 * collection, or acknowledges or claims one pending entry of a stream.
 *
 * The condition is on that element, and not on the key's entity tag, so an edit
 * succeeds while other clients write the key (element_edit.h).
 *
 * Private to frontend/http.
 */
#ifndef FRONTEND_HTTP_WRITES_HTTP_EDIT_H
#define FRONTEND_HTTP_WRITES_HTTP_EDIT_H

#include <stdint.h>

#include "common/base/buffer.h"
#include "common/protocols/access/rights.h"

struct entity_tags;
struct http_edit;
struct http_pending;
struct http_problem;
struct http_reply;
struct session;
struct tcp_store;
struct trace_words;
struct write_result;

/* Returns NULL, and sets the problem, if the body is invalid. */
struct http_edit *http_edit_create(struct slice body, uint8_t database,
    size_t key_bytes_max, struct http_problem *problem);

/* Accepts NULL. */
void http_edit_close(struct http_edit *edit);

struct slice http_edit_key(const struct http_edit *edit);

/* Checks the rights to read the element, and to run the equivalent commands. */
enum access http_edit_check(const struct http_edit *edit,
    const struct user *user, const struct type_filter *filter);

/* Runs the edit as the session's submitted request: edit_commit_start(). */
void http_edit_start(struct http_edit *edit, struct session *session,
    const struct tcp_store *store, struct entity_tags *tags);

void http_edit_reply(const struct http_edit *edit,
    const struct http_pending *pending, const struct write_result *result,
    struct buffer *aside, const struct http_reply *reply);

/* Adds the name of the equivalent Redis command, and the key. */
void
http_edit_describe(const struct http_edit *edit, struct trace_words *words);

#endif
