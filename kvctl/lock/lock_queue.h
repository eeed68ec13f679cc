/*
 * lock_queue - the order in which the waiters of a lock may try to take it.
 *
 * Each waiter has a key NAME/queue{TAG}/TICKET-IDENTITY with a time to live.
 * TAG is the hash tag of NAME, or else NAME, so the queue is on the lock's
 * shard. A new ticket is one above the last. The queue excludes no one: only
 * the lock's key does.
 *
 * Failure    A waiter that may not use these keys ignores the queue.
 * Ownership  The lease is borrowed.
 */
#ifndef KVCTL_LOCK_LOCK_QUEUE_H
#define KVCTL_LOCK_LOCK_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct lease;

struct lock_queue {
	const struct lease *lease;
	struct buffer prefix;
	struct buffer key; /* this waiter's; empty until it has joined */
	uint64_t renew_ms; /* when that key must be written again */
	/* The key before it, as it was last read; empty if there is none. */
	struct buffer predecessor;
	uint64_t predecessor_ttl_ms;
	struct error refusal; /* OK unless the queue is ignored */
};

void lock_queue_init(struct lock_queue *queue, const struct lease *lease);
void lock_queue_deinit(struct lock_queue *queue);

/* Reads the predecessor, within --timeout. CONFLICT: there is one. */
enum status
lock_queue_check_turn(struct lock_queue *queue, struct error *err) MUST_CHECK;

/*
 * Joins the queue, or renews the waiter's key if that is due. A key that has
 * expired returns to its position. A later call repeats a failed write.
 */
void lock_queue_stay(struct lock_queue *queue);

/* Deletes the waiter's key, or else leaves it to expire. */
void lock_queue_leave(struct lock_queue *queue);

#endif
