/*
 * lock_waiter - waits until another holder's lock may be free.
 *
 * The waiter watches the key, and sends no request while the holder renews it.
 * It also wakes when the key's TTL runs out. While no node grants the watch, it
 * wakes a second after each refusal.
 *
 * Ownership  `kvctl` is borrowed, and must be connected. Its first word is the
 *            key.
 */
#ifndef KVCTL_LOCK_LOCK_WAITER_H
#define KVCTL_LOCK_LOCK_WAITER_H

#include "common/client/event_reader.h"
#include "common/client/failover.h"

struct kvctl;

struct lock_waiter {
	struct failover nodes;
	struct event_reader reader;
	bool has_failed; /* a watch has, and that was reported */
};

/* Connects only at the first wait. */
void lock_waiter_init(struct lock_waiter *waiter, const struct kvctl *kvctl);
void lock_waiter_deinit(struct lock_waiter *waiter);

/*
 * Returns when the caller should try again, at the latest at `until_ms`.
 * `remaining_ms` is the key's TTL until an event corrects it; 0 if it has none.
 * The result is true if the watch has reported that the key is gone.
 */
bool lock_waiter_wait(
    struct lock_waiter *waiter, uint64_t remaining_ms, uint64_t until_ms);

#endif
