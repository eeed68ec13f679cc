/*
 * resp_messages - PUBLISH, SUBSCRIBE and their like: who has subscribed is sent
 * what comes over frontend/core/messaging/messages.h.
 *
 * Who has subscribed speaks by a table of functions of his own
 * (redis_listener_protocol), so that nobody else's requests are looked at.
 *
 * Limits     MESSAGE_BYTES_MAX, so that none is too much for who reads all.
 *            A subscriber that reads too slowly is disconnected: session.h has
 *            the limits. client_memory.h bounds subscriptions.
 */
#ifndef FRONTEND_REDIS_PUBSUB_RESP_MESSAGES_H
#define FRONTEND_REDIS_PUBSUB_RESP_MESSAGES_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/core/messaging/messages.h"
#include "frontend/redis/pubsub/notices.h"

#define MESSAGE_BYTES_MAX (8u << 20)

struct front;
struct resp;
struct resp_call;
struct resp_subscriber;

/* As messages_create() has it; the context is a struct resp_server. */
void resp_on_message(void *context, const struct message *message);

/* As notices_create() has it, with the same context. */
void resp_on_event_loss(void *context, subscription_filter *is_affected);

/* Sends a message to one subscriber, once for each matching subscription. */
void resp_messages_send(
    struct resp_subscriber *subscriber, const struct message *message);

/* Publishes what a script has, now that what it wrote has taken effect. */
void resp_publish(struct resp *resp, const struct message *message);

/* The client has the reply to his request: now come his own messages. */
void resp_messages_settle(struct resp *resp);

/* Whether the command is one for who has subscribed; else that is written. */
bool resp_messages_allow(struct resp_call *call);

/* How many names have subscribers: on this node, or on any. */
uint64_t resp_messages_names(
    const struct front *front, enum subscription kind, bool on_all);

/* Ends all subscriptions of the client. */
void resp_messages_end(struct resp *resp);

/* The connection ends. */
void resp_messages_close(struct resp *resp);

#endif
