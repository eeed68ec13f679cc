/*
 * subscriptions - counts the subscriptions to each channel, pattern, and
 * SPUBLISH channel.
 *
 * Counts are kept separately for this process, the node's other processes, and
 * other nodes. Each peer reports its own current counts. They are kept in a
 * table per peer, so that they can be subtracted when the peer disconnects.
 *
 * Threads  One table belongs to one thread.
 * Limits   None. The code that subscribes must bound them.
 */
#ifndef COMMON_PUBSUB_SUBSCRIPTIONS_H
#define COMMON_PUBSUB_SUBSCRIPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/slice.h"

/* The numbers go over wires. */
enum subscription {
	SUBSCRIPTION_CHANNEL = 0,
	SUBSCRIPTION_PATTERN = 1,
	SUBSCRIPTION_SHARDED = 2,
};
#define SUBSCRIPTION_KINDS 3u

/* The location of a subscriber. */
enum subscriber {
	SUBSCRIBER_OWN,
	SUBSCRIBER_NODE,
	SUBSCRIBER_CLUSTER,
};
#define SUBSCRIBERS 3u

struct subscriptions;

/*
 * `on_change`, which may be NULL, is called immediately for each count that
 * changes. It must not modify the table.
 */
struct subscriptions *subscriptions_create(
    void (*on_change)(void *context, enum subscription kind, struct slice name,
	enum subscriber whose, uint64_t count),
    void *context);

/* NULL is allowed. */
void subscriptions_close(struct subscriptions *subscriptions);

/* There is one more of this name, or one less. */
void subscriptions_change(struct subscriptions *subscriptions,
    enum subscription kind, struct slice name, enum subscriber whose,
    bool begins);

uint64_t subscriptions_count(const struct subscriptions *subscriptions,
    enum subscription kind, struct slice name, enum subscriber whose);

/* Adds up the counts from SUBSCRIBER_OWN to `farthest`, with one lookup. */
uint64_t subscriptions_sum(const struct subscriptions *subscriptions,
    enum subscription kind, struct slice name, enum subscriber farthest);

/*
 * Goes over the names of a kind that have some, from *place 0 on, while nothing
 * is changed. `counts` has one for each enum subscriber; both are borrowed
 * until the next change.
 */
bool subscriptions_next(const struct subscriptions *subscriptions,
    enum subscription kind, size_t *place, struct slice *name,
    const uint64_t **counts);

/* Returns about how much memory the names take. */
size_t subscriptions_bytes(const struct subscriptions *subscriptions);

/* Sets a peer's count for this name, in the totals and in the peer's table. */
void subscriptions_set_peer_count(struct subscriptions *subscriptions,
    enum subscriber whose, struct subscriptions *told, enum subscription kind,
    struct slice name, uint64_t count);

/* Subtracts all subscriptions in a peer's table from the totals. */
void subscriptions_forget(struct subscriptions *subscriptions,
    enum subscriber whose, struct subscriptions *told);

#endif
