/*
 * bridged_call - an HTTP request that runs as Redis commands.
 *
 * A route only builds the commands, and turns their replies into a response.
 * The steps that all routes share are here: the client's identity, SELECT,
 * WATCH and MULTI, and the statuses of errors.
 */
#ifndef FRONTEND_HTTP_BRIDGE_BRIDGED_CALL_H
#define FRONTEND_HTTP_BRIDGE_BRIDGED_CALL_H

#include "common/net/stream.h"
#include "frontend/http/http_bridged.h"
#include "frontend/http/http_call.h"
#include "frontend/http/bridge/bridge.h"
#include "common/protocols/resp/bridge_format.h"

struct bridged_route {
	/*
	 * Calls bridged_begin() and bridged_add(). Returns false, and sets the
	 * call's problem, to refuse the request; nothing is then sent.
	 */
	bool (*build)(struct bridged_call *bridged, struct http_call *call);
	/*
	 * Gets the replies to the added commands. Returns false, and sets the
	 * problem, instead of writing a response.
	 */
	bool (*respond)(struct bridged_call *bridged, struct slice replies,
	    const struct http_reply *reply, struct http_problem *problem);
};

/* A session has one, which its requests use in turn. */
struct bridged_call {
	struct bridge_exchange exchange; /* first */
	struct http_tools *tools;
	struct stream_client client;
	/* Of the current request, whose input is gone when the replies come: */
	const struct bridged_route *route;
	struct bridge_head head;
	enum http_verb verb;
	struct buffer target;
	bool declines_redirects;
	bool runs_script;
	uint32_t reply_number;
	uint32_t setup_count; /* the replies that only report success */
	unsigned conflict_count;
	int slot; /* of the keys of a transaction: common/engine/shard/slot.h */
	enum status failure; /* from the reply to BRIDGE_END */
	struct buffer notes; /* for the route; empty at first */
};

/* The functions of struct http_bridged_routes, with the route chosen. */
enum answer bridged_call_run(const struct bridged_route *route,
    struct http_call *call, struct request *request);
void bridged_call_reply(struct bridged_call *bridged,
    const struct write_result *result, struct http_reply *reply);
void bridged_call_close(struct bridged_call *bridged);

/* For routes */

/*
 * Returns a head with the session's login and address. It borrows from both
 * arguments. `client` is zeroed at first, and caches the address.
 */
struct bridge_head
bridged_head(const struct session *session, struct stream_client *client);

/*
 * Begins the request. Before that, a route may set `is_transaction` and the
 * condition in the head. `key` is the subject of a condition.
 */
void bridged_begin(struct bridged_call *bridged, struct slice key);

/* Adds a command of the table. One that is too large is refused instead. */
bool bridged_add(struct bridged_call *bridged, const struct slice *words,
    uint32_t count, struct http_problem *problem);

/* Returns true, or sets the problem if the first reply is an error. */
bool bridged_check(struct bridged_call *bridged, struct slice replies,
    struct http_problem *problem);

/* Returns true, or sets the problem if the JSON would be too large. */
bool bridged_check_size(
    struct slice reply, bool is_base64, struct http_problem *problem);

/* Returns an empty buffer for the body of a response. */
struct buffer *bridged_body(struct bridged_call *bridged);

/* Frees the replies, and sends that body with the status 200. Always true. */
bool
bridged_send_body(struct bridged_call *bridged, const struct http_reply *reply);

#endif
