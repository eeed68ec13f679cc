/*
 * http_bridged - the routes that run as Redis commands in a TCP worker. The
 * program sets their handlers, which are in frontend/http/bridge.
 */
#ifndef FRONTEND_HTTP_HTTP_BRIDGED_H
#define FRONTEND_HTTP_HTTP_BRIDGED_H

#include "frontend/core/worker/request.h"

struct bridge;
struct bridged_call;
struct front;
struct http_call;
struct http_reply;
struct http_subscription;
struct state_coder;
struct write_result;

struct http_bridged_routes {
	struct bridge *(*open)(struct front *front);
	void (*close)(struct bridge *bridge);
	/* Submits or refuses the request of a client that is authenticated. */
	enum answer (*run)(struct http_call *call, struct request *request);
	void (*reply)(struct bridged_call *bridged,
	    const struct write_result *result, struct http_reply *reply);
	void (*close_call)(struct bridged_call *bridged);
	/* For a call that has one; see subscribe_route.h. */
	struct {
		void (*on_room)(struct http_subscription *subscription);
		void (*finish)(struct http_subscription *subscription);
		bool (*is_in_event)(
		    const struct http_subscription *subscription);
		void (*code)(struct http_call *call, struct state_coder *coder);
		void (*close)(struct http_subscription *subscription);
	} subscription;
};

extern const struct http_bridged_routes *http_bridged_routes;

#endif
