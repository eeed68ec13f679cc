/*
 * http_call - what each request comes to: which resource and method it names,
 * what it reads or writes there, and the response.
 *
 * Private to frontend/http.
 */
#ifndef FRONTEND_HTTP_HTTP_CALL_H
#define FRONTEND_HTTP_HTTP_CALL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/buffer.h"
#include "common/base/status.h"
#include "common/protocols/access/rights.h"
#include "frontend/core/store/entity_tags.h"
#include "common/engine/reader/key_reader.h"
#include "frontend/core/worker/request.h"
#include "frontend/http/writes/http_batch.h"
#include "frontend/http/message/http_problem.h"
#include "frontend/http/writes/http_put.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/message/http_request.h"
#include "frontend/http/message/http_target.h"
#include "common/engine/reader/tcp_reader.h"

struct bridge;
struct bridged_call;
struct http_browse;
struct http_edit;
struct http_list;
struct http_staged;
struct http_subscription;
struct http_sweep;
struct http_trace;
struct http_watch;
struct session;

/* What all calls share. */
struct http_tools {
	struct key_reader keys;
	struct tcp_store store; /* reads through `keys` */
	struct entity_tags tags;
	struct lookups *lookups; /* where they are counted, or NULL */
	struct http_limits limits;
	struct indexer_link *indexer; /* for http_index_routes.h */
	struct bridge *bridge; /* for http_bridged.h */
	struct buffer scratch; /* what a target decodes to */
	struct buffer aside; /* bodies of responses */
	struct buffer whole; /* a large hash or set, in one piece */
	struct arena arena; /* what a body decodes to */
	struct http_redirect redirect; /* of the last problem that has one */
};

struct http_call {
	struct http_tools *tools;
	struct session *session;
	const struct http_request *http; /* as it came */
	bool is_repeated; /* the request has waited, and is parsed again */
	struct http_reply reply;
	struct http_target target;
	struct http_problem problem;
	struct type_filter types; /* of the request's user */
	struct http_batch batch; /* of a list of reads or writes */
	struct http_put put; /* what is written to one key; also a deletion */
	uint8_t *ops; /* http_pending's, until the request is taken */
	struct http_list *list; /* of keys, as far as it is made; or NULL */
	struct http_browse *browse; /* of a route with pages, or NULL */
	struct http_edit *edit; /* of POST /-/edit, or NULL */
	struct bridged_call *bridged; /* of http_bridged.h, or NULL */
	struct http_staged
	    *staged; /* a write that awaits its result, or NULL */
	struct http_sweep *sweep; /* the deletion of a prefix, or NULL */
	struct http_watch *watch; /* who follows changes, or NULL */
	struct http_trace *trace; /* of GET /-/trace, or NULL */
	struct http_subscription *subscription; /* to channels, or NULL */
};

/* Finds what it needs; false, and the problem is set, if it is wrong. */
bool http_call_find(struct http_call *call, struct request *request);

/* Returns true if a request that was found runs in a TCP worker. */
static inline bool
http_call_is_bridged(const struct http_call *call)
{
	return call->target.resource == HTTP_RESOURCE_BRIDGED &&
	    call->http->verb != HTTP_VERB_OPTIONS;
}

/*
 * Runs one that was found. ANSWER_DENIED, without a response, means that a
 * value has failed the call's type filter.
 */
enum answer http_call_run(
    struct http_call *call, struct session *session, struct request *request);

/* Responds with the call's problem, and counts the request as none. */
enum answer http_call_refuse(struct http_call *call, struct request *request);

/* The same, with a failure of ours, or a redirect for STATUS_MOVED. */
enum answer http_call_fail(
    struct http_call *call, struct request *request, const struct error *err);

/* Frees what was found. */
void http_call_deinit(struct http_call *call);

#endif
