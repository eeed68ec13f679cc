/*
 * lock_waiter - waits until a key may be gone: a lock, or a waiter's key.
 *
 * The waiter watches the key, and sends no request while its owner renews it.
 * It also wakes when the key's TTL runs out, so it needs no report of the
 * expiry. While no node grants the watch, it wakes a second after each refusal.
 *
 * Ownership  `kvctl` is borrowed, and must be connected.
 */
#ifndef KVCTL_LOCK_LOCK_WAITER_H
#define KVCTL_LOCK_LOCK_WAITER_H

#include "common/client/event_reader.h"
#include "common/client/failover.h"

struct kvctl;

struct lock_waiter {
	const struct kvctl *kvctl;
	struct failover nodes;
	struct event_reader reader; /* `nodes` is NULL before the first key */
	uint64_t free_ms; /* when the key may be gone */
	uint64_t first_event_ms; /* by when a new watch must have begun */
	bool is_loading; /* between a reset and the key's present state */
	bool is_refused; /* the watch, since lock_waiter_follow() */
	bool has_failed; /* a watch has, and that was reported */
};

void lock_waiter_init(struct lock_waiter *waiter, const struct kvctl *kvctl);
void lock_waiter_deinit(struct lock_waiter *waiter);

/* `remaining_ms` is the key's TTL until an event corrects it; 0 if none. */
void lock_waiter_follow(
    struct lock_waiter *waiter, struct slice key, uint64_t remaining_ms);

/* Returns true when that key may be gone, or false at `until_ms`. */
bool lock_waiter_wait(struct lock_waiter *waiter, uint64_t until_ms);

#endif
