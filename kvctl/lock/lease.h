/*
 * lease - the key of a lock, from the view of one contender.
 *
 * Failure    Each call retries until its deadline while the store is
 *            unreachable. CONFLICT: this contender does not hold the lock.
 * Ownership  `kvctl` is borrowed, and must be connected. Its first word is the
 *            key. The calls change the timeout of its client.
 */
#ifndef KVCTL_LOCK_LEASE_H
#define KVCTL_LOCK_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

/* The steps of a lease, in percent of its TTL: see README.md. */
#define LEASE_RENEW_PERCENT 20
#define LEASE_TERMINATE_PERCENT 70
#define LEASE_KILL_PERCENT 85

struct frame_reply;
struct frame_request;
struct kvctl;

struct lease {
	const struct kvctl *kvctl;
	uint64_t ttl_ms;
	struct buffer identity; /* the key's value while the lock is held */
	uint64_t token; /* the fencing token, once it is held */
	/* When the last acknowledged write was sent; the TTL began later. */
	uint64_t renewed_ms;
	uint64_t sequence; /* of this contender's key; 0: it must be read */
	/* The key as it was last read. */
	struct buffer holder;
	uint64_t remaining_ms; /* 0: it never expires */
};

void
lease_init(struct lease *lease, const struct kvctl *kvctl, uint64_t ttl_ms);
void lease_deinit(struct lease *lease);

/* Returns the monotonic time at which that much of the lease is over. */
static inline uint64_t
lease_time_ms(const struct lease *lease, uint64_t percent)
{
	return lease->renewed_ms + lease->ttl_ms * percent / 100;
}

/* Sends a request that may be repeated. */
enum status
lease_call(const struct lease *lease, const struct frame_request *request,
    uint64_t until_ms, struct frame_reply *reply, struct error *err) MUST_CHECK;

/*
 * Takes the lock if it is free, within --timeout. The same write deletes
 * `queue_key`, unless that is empty. After CONFLICT, `holder` and
 * `remaining_ms` describe the other holder's lease.
 */
enum status lease_acquire(
    struct lease *lease, struct slice queue_key, struct error *err) MUST_CHECK;

/*
 * A restore may have lost the lock of a holder whose command is still running.
 * Sets *delay_ms to the time after which that command has ended, if it has the
 * same TTL. The result is 0 unless the store was restored within the TTL.
 */
enum status lease_find_restore_delay(struct lease *lease, uint64_t until_ms,
    uint64_t *delay_ms, struct error *err) MUST_CHECK;

enum status lease_renew(
    struct lease *lease, uint64_t until_ms, struct error *err) MUST_CHECK;
enum status lease_release(
    struct lease *lease, uint64_t until_ms, struct error *err) MUST_CHECK;

#endif
