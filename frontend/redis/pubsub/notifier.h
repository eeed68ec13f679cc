/*
 * notifier - Redis keyspace notifications. A subscriber of __keyspace@0__:KEY
 * receives the events of that key, and a subscriber of __keyevent@0__:EVENT
 * receives the keys that had that event.
 *
 * Events are derived from the change feed. Every node applies the whole log, so
 * it notifies its own subscribers of all changes, whichever node received the
 * write. The parameter notify-keyspace-events selects the events. It is kept in
 * the store, so it applies to all nodes and survives restarts.
 *
 * A change of the parameter is in the feed too, so it applies to exactly the
 * writes after it.
 *
 * Failure    A subscriber that is not connected misses events. When changes are
 *            missing in the feed, the subscribers that they may concern are
 *            disconnected.
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_PUBSUB_NOTIFIER_H
#define FRONTEND_REDIS_PUBSUB_NOTIFIER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/slice.h"
#include "frontend/core/messaging/messages.h"

struct front;
struct notifier;
struct state_coder;

typedef bool subscription_filter(enum subscription kind, struct slice name);

/*
 * Events go to on_message(), as messages do (messages.h). on_loss() must
 * disconnect the subscribers that is_affected() selects.
 */
struct notifier *notifier_create(struct front *front,
    void (*on_message)(void *context, const struct message *message),
    void (*on_loss)(void *context, subscription_filter *is_affected),
    void *context);

/* NULL is allowed. */
void notifier_close(struct notifier *notifier);

/* Returns true if one of these channels or patterns may match an event. */
bool notifier_may_match(
    enum subscription kind, const struct slice *names, uint32_t count);

/* Returns false if this node's store has notifications switched off. */
bool notifier_is_enabled(const struct notifier *notifier);

/*
 * Returns true if a subscription to these names would receive all events from
 * now on. Otherwise the client must wait: all sessions are woken when the feed
 * starts, or when waiting for it times out.
 */
bool notifier_is_active(struct notifier *notifier, enum subscription kind,
    const struct slice *names, uint32_t count);

/* Returns true for the channel of an event, and finds the event's database. */
bool notifier_database(struct slice channel, uint8_t *database);

/* Records that a client of this worker has subscribed or unsubscribed. */
void notifier_subscribed(struct notifier *notifier, enum subscription kind,
    struct slice name, bool begins);

/* Returns false while only a part of a group's events has been sent. */
bool notifier_is_settled(const struct notifier *notifier);

/* Encodes or decodes its place in the feed. Decode it before subscribers. */
void notifier_code(struct notifier *notifier, struct state_coder *coder);

#endif
