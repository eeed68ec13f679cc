/*
 * wait_turns - fairness between the blocked clients of different workers.
 *
 * The worker that receives a push pops for its own blocked clients in the same
 * batch, so those of other workers could starve. A worker whose client has
 * waited long, while others were served from its key, broadcasts a claim to all
 * workers and nodes. They then leave elements to the claimant, unless one of
 * their own clients has waited about as long.
 *
 * Each consumer group of a stream gets all entries, so a claim for XREADGROUP
 * names its group. For other commands `group` is NULL.
 *
 * A claim is a sharded message on a channel without subscribers: varints for
 * the database, the number of clients and the milliseconds waited, then the
 * key. Claims for groups have their own channel, and the sized name of the
 * group before the key. Claims are repeated, so a lost one does no harm.
 *
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_BLOCKING_WAIT_TURNS_H
#define FRONTEND_REDIS_BLOCKING_WAIT_TURNS_H

#include <stdbool.h>
#include <stdint.h>

struct front;
struct message;
struct wait_key;
struct wait_turns;

/*
 * A client that has waited this long, while others were served, makes a claim.
 */
#define WAIT_LONG_MS 200u

/*
 * A claim expires after this time, and must then be repeated. A claimant
 * repeats it only after the next element, which may come much later. So an
 * expired claim still counts for one push, unless a newer one has replaced it.
 */
#define WAIT_CLAIM_MS 200u

struct wait_turns *wait_turns_create(struct front *front);

/* NULL is allowed. */
void wait_turns_close(struct wait_turns *turns);

/* Claims elements for `count` starving clients, the oldest since `since_ms`. */
void wait_turns_claim(struct wait_turns *turns, const struct wait_key *key,
    const struct wait_key *group, uint32_t count, uint64_t since_ms);

/*
 * Returns how many of `count` new elements to leave to other workers, given
 * that the oldest local client has waited since `since_ms`.
 */
uint64_t wait_turns_leave(struct wait_turns *turns, const struct wait_key *key,
    const struct wait_key *group, uint64_t count, uint64_t since_ms);

/* Handles a claim. Returns false for any other message. */
bool
wait_turns_on_message(struct wait_turns *turns, const struct message *message);

#endif
