/*
 * waiter_claims - applies the claims of wait_turns.h to this worker's queues of
 * blocked clients.
 *
 * The clients of a queue compete for the same elements. A queue is either a
 * key, with `group` NULL, or one consumer group of that key.
 *
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_BLOCKING_WAITER_CLAIMS_H
#define FRONTEND_REDIS_BLOCKING_WAITER_CLAIMS_H

#include <stdbool.h>
#include <stdint.h>

struct wait_key;
struct waiters;

/*
 * Returns how many of the `pushed` elements in the open batch the queue may pop
 * in the same batch. The others are left to the workers that have claimed them.
 */
uint64_t waiter_claims_share(struct waiters *waiters, struct wait_key *key,
    struct wait_key *group, uint64_t pushed);

/*
 * Call when the store has `available` elements for the queue. Returns true if
 * they are still left to other workers; the key is then checked again later. If
 * there are none and the queue is starving, broadcasts a claim.
 */
bool waiter_claims_defer(struct waiters *waiters, struct wait_key *key,
    struct wait_key *group, uint64_t available);

#endif
