/*
 * reservations - short advisory locks on keys and ranges, which let a script or
 * an edit (edit_commit.h) commit after it has conflicted with other writers.
 *
 * Correctness does not depend on them: a script's conditions alone ensure that.
 * Writes to a reserved key wait in their frontends, and all other writes
 * continue. Of two reservations of a key, the older has priority.
 *
 * Reservations are broadcast as pub/sub messages (messages.h) to the workers of
 * every node.
 *
 * Failure    A reservation is a lease, which its worker renews. If that worker
 *            dies or hangs, or the release message is lost, the reservation
 *            expires after RESERVATION_LEASE_MS.
 * Threads    All on the loop's thread.
 * Limits     RESERVATION_KEYS_MAX; further keys are not reserved.
 */
#ifndef FRONTEND_CORE_SESSION_RESERVATIONS_H
#define FRONTEND_CORE_SESSION_RESERVATIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/batch.h"

#define RESERVATION_LEASE_MS 500U
#define RESERVATION_KEYS_MAX 16384U

/* The ticket of a writer without a reservation: all others are older. */
#define TICKET_NONE UINT64_MAX

struct front;
struct message;
struct reservations; /* front->reservations, made by the role */

/* on_end comes when one or more have ended, never from inside a call. */
struct reservations *reservations_create(
    struct front *front, void (*on_end)(void *context), void *context);

/* NULL is allowed. */
void reservations_close(struct reservations *reservations);

/* Appends one key, as a hash, unless `keys` is full. */
void
reservation_key_add(struct buffer *keys, uint8_t database, struct slice key);

/*
 * Appends the keys on whose versions the commands depend, as hashes, and then
 * the ranges of their range check. No key may be added after ranges.
 */
void reservation_keys_add(struct buffer *keys, struct batch_cursor commands);

/* If `keys` has any range, extends it to all keys of all databases. */
void reservation_keys_widen(struct buffer *keys);

/*
 * Reserves such keys for `ms` at most, in place of those that the ticket had.
 * Returns the ticket: a new one for TICKET_NONE.
 */
uint64_t reservations_make(struct reservations *reservations, uint64_t ticket,
    struct slice keys, uint64_t ms);

/* Accepts TICKET_NONE, and a ticket that has expired. */
void reservations_end(struct reservations *reservations, uint64_t ticket);

/*
 * Whether the commands write a key that is reserved by an older ticket. None is
 * while front->has_reservations is false.
 */
bool reservations_hold(const struct reservations *reservations,
    struct batch_cursor commands, uint64_t ticket);

/* Handles a reservation message. Returns false for any other message. */
bool reservations_on_message(
    struct reservations *reservations, const struct message *message);

#endif
