/*
 * memory_quota - bounds the memory that a frontend spends on large requests,
 * and on large replies that their clients have not read yet.
 *
 * A request has to be in memory as a whole before it can run, and a reply until
 * the socket takes it. Thousands of small ones fit, but not any number of large
 * ones. A session therefore claims memory first. If the quota is exhausted, the
 * session stops reading until the claim is granted, and TCP flow control holds
 * the client back.
 *
 * The oldest claim is always granted, whatever its size, so that the worker
 * makes progress. The others wait in the order of their arrival, but a claim
 * that holds nothing goes before one that wants to grow. Small claims can also
 * use a reserve, so they do not wait for large ones.
 *
 * Slow clients cannot keep the quota from others. While it is exhausted, their
 * buffers move to the spool (spool_file.h), and they return their claims.
 * If the spool has no room, stalled clients are disconnected, and later also
 * those that are merely slow.
 *
 * Ownership  A claim belongs to its owner, which releases it before freeing it.
 * Threads    All on the loop's thread.
 * Limits     The quota, its reserve, and the oldest claim.
 */
#ifndef FRONTEND_CORE_WORKER_MEMORY_QUOTA_H
#define FRONTEND_CORE_WORKER_MEMORY_QUOTA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/limits.h"

/* A claim that is zeroed, except for its callbacks, holds nothing. */
struct memory_claim {
	/* A claim that had to wait is granted now. Must not release a claim. */
	void (*on_grant)(struct memory_claim *claim);
	/* The claim has kept others waiting for too long. May be NULL. */
	void (*on_late)(struct memory_claim *claim);
	/* Whether the client has stopped reading or sending. May be NULL. */
	bool (*is_stalled)(struct memory_claim *claim);
	/* Disconnects a stalled client; the claim is released later. */
	void (*evict)(struct memory_claim *claim);
	/* Whether the memory is held at a slow client's pace. May be NULL. */
	bool (*is_slow)(struct memory_claim *claim);
	/* Moves the buffer to the spool. May shrink or release this claim. */
	void (*spool)(struct memory_claim *claim);
	/* Only the quota writes these fields. */
	uint64_t since_ms; /* first seen with something granted; 0: not yet */
	TAILQ_ENTRY(memory_claim) link;
	size_t bytes; /* granted */
	size_t wanted;
	bool is_listed;
	bool waits;
	bool is_in_reserve;
	bool is_evictable;
	bool must_spool;
};

struct memory_quota {
	size_t bytes_max;
	size_t reserve_bytes_max; /* in addition to bytes_max */
	size_t small_bytes_max; /* of a claim that may use the reserve */
	size_t bytes; /* of all claims */
	size_t reserve_bytes; /* the part of `bytes` that is in the reserve */
	/* A claim has to wait, or exceeds the quota. May be NULL. */
	void (*on_exhausted)(void *context);
	void *context;
	TAILQ_HEAD(, memory_claim) claims; /* oldest first */
};

void memory_quota_init(struct memory_quota *quota, size_t bytes_max);

/* Adds a reserve of `bytes` for claims of at most `small_bytes_max`. */
void memory_quota_set_reserve(
    struct memory_quota *quota, size_t bytes, size_t small_bytes_max);

/* Changes the limit. Granted claims keep their memory; may call on_grant. */
void memory_quota_resize(struct memory_quota *quota, size_t bytes_max);

/*
 * Claims `bytes` in total. Returns true if they are granted. Otherwise on_grant
 * is called later, unless the claim is released first. A claim can grow.
 */
bool memory_quota_ask(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes);

/* Grants `bytes` in total, even if that exceeds the quota. */
void memory_quota_take(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes);

/*
 * A waiting claim returns the memory that it holds, and waits for `bytes`
 * instead. It keeps its position. May call its on_grant at once.
 */
void memory_quota_renew(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes);

/* A claim keeps at most `bytes`, and no longer waits for more. */
void memory_quota_shrink(
    struct memory_quota *quota, struct memory_claim *claim, size_t bytes);

bool memory_quota_has_waiting(const struct memory_quota *quota);

/*
 * If the quota is exhausted, calls `spool` of the slow claims, and if there are
 * any, also of the waiting ones. Returns false if it was not exhausted. Call it
 * periodically from on_exhausted until then.
 */
bool memory_quota_spool_slow(struct memory_quota *quota);

/*
 * Evicts stalled claims, largest first, until the waiting claims of the other
 * clients fit. Call it periodically.
 */
void memory_quota_evict_stalled(struct memory_quota *quota);

/*
 * While claims wait, calls on_late, which may release its claim, for those that
 * were granted over `patience_ms` ago. Call it periodically.
 */
void memory_quota_check(
    struct memory_quota *quota, uint64_t now_ms, uint64_t patience_ms);

/* Returns the claim's memory, if it has any. */
void
memory_quota_release(struct memory_quota *quota, struct memory_claim *claim);

#endif
