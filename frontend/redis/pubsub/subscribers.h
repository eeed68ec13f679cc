/*
 * subscribers - the channels and patterns that the clients of one worker have
 * subscribed to, indexed both by topic and by client.
 *
 * Ownership  The caller owns a subscriber, and removes it from all its topics
 *            before freeing it. Names are copied.
 * Threads    None inside.
 */
#ifndef FRONTEND_REDIS_PUBSUB_SUBSCRIBERS_H
#define FRONTEND_REDIS_PUBSUB_SUBSCRIBERS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/slice.h"
#include "common/codec/name_table.h"
#include "frontend/core/messaging/messages.h"
#include "frontend/redis/pubsub/message_output.h"

struct resp;
struct resp_subscriber;

/* One subscriber of one topic. */
struct hearing {
	struct resp_subscriber *subscriber;
	struct topic *topic;
	struct message_time since; /* zeroed: it gets every message */
	TAILQ_ENTRY(hearing) of_topic;
	TAILQ_ENTRY(hearing) of_subscriber;
};

TAILQ_HEAD(hearings, hearing);

/* A channel or a pattern that has subscribers, the oldest one first. */
struct topic {
	struct named named; /* its space is an enum subscription */
	struct hearings hearings;
	uint32_t count;
	TAILQ_ENTRY(topic) link; /* patterns */
};

TAILQ_HEAD(topics, topic);

struct resp_subscriber {
	struct resp *resp;
	struct hearings hearings[SUBSCRIPTION_KINDS];
	uint32_t counts[SUBSCRIPTION_KINDS];
	/*
	 * Messages from the client to itself, held until its reply is written.
	 */
	struct message_output owed;
	uint64_t judged_ms; /* when its ACL was last checked */
	uint32_t rights; /* identity.changes at that check */
	TAILQ_ENTRY(resp_subscriber) link;
};

struct subscribers {
	struct name_table topics;
	struct topics patterns;
	TAILQ_HEAD(, resp_subscriber) all;
};

void subscribers_init(struct subscribers *subscribers);
/* Call after all subscribers are closed. */
void subscribers_deinit(struct subscribers *subscribers);

struct resp_subscriber *
resp_subscriber_create(struct subscribers *subscribers, struct resp *resp);
/* The subscriber must have no subscriptions left. Accepts NULL. */
void resp_subscriber_close(
    struct subscribers *subscribers, struct resp_subscriber *subscriber);

/* Returns NULL if the name has no subscribers. */
struct topic *subscribers_find(const struct subscribers *subscribers,
    enum subscription kind, struct slice name);

bool subscribers_have(const struct subscribers *subscribers,
    const struct resp_subscriber *subscriber, enum subscription kind,
    struct slice name);

/* Returns the new subscription, or NULL if it already exists. */
struct hearing *subscribers_add(struct subscribers *subscribers,
    struct resp_subscriber *subscriber, enum subscription kind,
    struct slice name);

/* Returns false if there is no such subscription. */
bool subscribers_remove(struct subscribers *subscribers,
    struct resp_subscriber *subscriber, enum subscription kind,
    struct slice name);

#endif
