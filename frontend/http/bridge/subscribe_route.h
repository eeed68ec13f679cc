/*
 * subscribe_route - /-/command/subscribe/CHANNEL and /psubscribe/PATTERN, which
 * stream messages as server-sent events (message_events.h).
 *
 * A subscription has its own link to a TCP worker, on which it sends a request
 * without an end. So it has the permissions and limits of a Redis subscriber.
 *
 * Failure  Upstash's client never reconnects. So a subscription whose link is
 *          lost, or that is handed over, subscribes again. The repeated event
 *          `subscribe` warns the client that it may have missed messages. If
 *          that fails, the response ends with the event `error`.
 * Limits   The link is not read while the client has unread events. Messages
 *          then queue at the TCP worker, which limits them.
 */
#ifndef FRONTEND_HTTP_BRIDGE_SUBSCRIBE_ROUTE_H
#define FRONTEND_HTTP_BRIDGE_SUBSCRIBE_ROUTE_H

#include "frontend/core/worker/request.h"

struct http_call;
struct http_subscription;
struct state_coder;

/* Sets call->subscription, waits for its confirmation, and then responds. */
enum answer
subscribe_route_run(struct http_call *call, struct request *request);

/* The client has read all events. */
void subscribe_route_on_room(struct http_subscription *subscription);

/* Writes the end of the response, because the worker stops. */
void subscribe_route_finish(struct http_subscription *subscription);

/* Returns true while the client has only a part of a large event. */
bool subscribe_route_is_in_event(const struct http_subscription *subscription);

/* Encodes or decodes the call's subscription. */
void subscribe_route_code(struct http_call *call, struct state_coder *coder);

void subscribe_route_close(struct http_subscription *subscription);

#endif
