/*
 * watch_quorum - proves that this node's feed is current, by read barriers
 * (frontend/core/store/reads.h) that all watchers of the worker share.
 *
 * A granted barrier shows that a leader with a quorum has answered, and that
 * the store has applied all that was committed before. So the proof fails alike
 * if the node is cut off, if its replicator or store hangs, and if it lags. A
 * standalone node is always current.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_WATCH_WATCH_QUORUM_H
#define FRONTEND_CORE_WATCH_WATCH_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

#include "frontend/core/store/reads.h"

/* The interval of watch_quorum_tick(). */
#define WATCH_TICK_MS 500u

struct front;

struct watch_quorum {
	struct read_permit permit; /* first */
	struct front *front;
	void (*on_granted)(void *context); /* a requested barrier */
	void *context;
	/* Barriers are numbered from 1. */
	uint64_t started;
	uint64_t granted;
	uint64_t requested;
	uint64_t ticked_ms;
	uint64_t unconfirmed_ms; /* while this process was running */
};

void watch_quorum_init(struct watch_quorum *quorum, struct front *front,
    void (*on_granted)(void *context), void *context);
void watch_quorum_deinit(struct watch_quorum *quorum);

/* Starts a barrier, unless one is pending. */
void watch_quorum_tick(struct watch_quorum *quorum);

/*
 * Returns the number of a barrier that starts now, or after the pending one.
 * on_granted is not called from within this call.
 */
uint64_t watch_quorum_request(struct watch_quorum *quorum);

static inline bool
watch_quorum_has_granted(const struct watch_quorum *quorum, uint64_t barrier)
{
	return quorum->granted >= barrier;
}

/* Forgets earlier failures, after other proof or a time without ticks. */
static inline void
watch_quorum_reset(struct watch_quorum *quorum)
{
	quorum->unconfirmed_ms = 0;
}

/* Returns true if barriers have failed for longer than a failover takes. */
bool watch_quorum_is_lost(const struct watch_quorum *quorum);

#endif
