/*
 * resp_messages - PUBLISH, SUBSCRIBE, and their pattern and shard variants.
 * Published messages reach this worker through
 * frontend/core/messaging/messages.h, and are pushed to the clients that have a
 * matching subscription.
 *
 * A subscribed client uses a separate protocol table (redis_listener_protocol),
 * so the requests of other clients need no pub/sub checks.
 *
 * Limits     Those of message_size.h. A subscriber that reads too slowly is
 *            disconnected (session.h), but not for a single large message
 *            (message_output.h). client_memory.h bounds subscriptions.
 */
#ifndef FRONTEND_REDIS_PUBSUB_RESP_MESSAGES_H
#define FRONTEND_REDIS_PUBSUB_RESP_MESSAGES_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/core/messaging/messages.h"
#include "frontend/core/worker/request.h"
#include "frontend/redis/pubsub/notifier.h"

struct front;
struct resp;
struct resp_call;
struct resp_subscriber;
struct state_coder;

/* The callback for messages_create(). The context is a struct resp_server. */
void resp_on_message(void *context, const struct message *message);

/* The on_loss callback for notifier_create(), with the same context. */
void resp_on_event_loss(void *context, subscription_filter *is_affected);

/* Sends a message to one subscriber, once for each matching subscription. */
void resp_messages_send(
    struct resp_subscriber *subscriber, const struct message *message);

/*
 * Runs SUBSCRIBE or a variant. If it may match keyspace events, it first waits
 * like a read, so that it starts after all acknowledged writes.
 */
enum answer resp_messages_subscribe(struct resp *resp, struct request *request);

/* Publishes a script's message, after the script's writes have committed. */
void resp_publish(struct resp *resp, const struct message *message);

/*
 * Call after the reply to a request: sends the messages that the client has
 * published to its own subscriptions.
 */
void resp_messages_settle(struct resp *resp);

/* Returns true if a subscriber may run the command, or else writes an error. */
bool resp_messages_allow(struct resp_call *call);

/* How many names have subscribers on this node. */
uint64_t resp_messages_names(const struct front *front, enum subscription kind);

/* Encodes or decodes the subscriptions of the client. */
void resp_messages_code(struct resp *resp, struct state_coder *coder);

/* Ends all subscriptions of the client. */
void resp_messages_end(struct resp *resp);

/* The connection ends. */
void resp_messages_close(struct resp *resp);

#endif
