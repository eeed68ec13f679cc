/*
 * cold_reads - makes requests wait for the disk without blocking the event
 * loop.
 *
 * A lookup of data that is not in memory records the pages that it needs, and
 * returns STATUS_COLD (common/lsm/table/table_misses.h). A scan stops before
 * such a page. The request stays in its session's input, like any that waits.
 * At the end of the loop iteration a thread reads the pages for all of them,
 * and then they run again.
 *
 * Failure    If a page cannot be read, the lookup reads it again itself,
 *            blocking, and reports the error. The same fallback applies to a
 *            page that keeps being evicted.
 * Threads    All on the loop's thread, except the reading.
 * Limits     COLD_THREADS read at a time. While all are busy, misses accumulate
 *            for the first that becomes free.
 */
#ifndef FRONTEND_CORE_STORE_COLD_READS_H
#define FRONTEND_CORE_STORE_COLD_READS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/command/batch.h"

#define COLD_THREADS 32u
/* After this many waits, a request reads on the loop's thread, blocking. */
#define COLD_WAITS_MAX 16u

/*
 * Without a recent miss, only one in COLD_ASK_EVERY writes has its old values
 * checked for prefetching. After a miss, each of the next COLD_ASKS has.
 */
#define COLD_ASK_EVERY 128u
#define COLD_ASKS 1024u

struct cold_reads;
struct loop;
struct view_reader;

/* The part of a session. All zeroes but for on_read: it waits for nothing. */
struct cold_wait {
	void (*on_read)(struct cold_wait *wait); /* the request may run again */
	LIST_ENTRY(cold_wait) link; /* among those with whom it waits */
	uint64_t place; /* of the request in what has come */
	unsigned count; /* how often that has waited, and got no further */
};

/* Whether it waits for the disk now. */
static inline bool
cold_wait_is_on(const struct cold_wait *wait)
{
	return wait->link.le_prev != NULL;
}

/* From now on no lookup through the reader waits for the disk. */
struct cold_reads *
cold_reads_create(struct loop *loop, struct view_reader *reader);

/* Waits for the reads under way. The sessions have gone. NULL is allowed. */
void cold_reads_close(struct cold_reads *cold);

/*
 * Whether something was missing since the last request that waits for it. NULL
 * is allowed: no store, nothing missing.
 */
bool cold_reads_miss(const struct cold_reads *cold);

/*
 * Then the request at `place` of what has come waits: on_read comes when the
 * disk has read. False: it has waited often enough, and is to run with lookups
 * that wait themselves.
 */
bool cold_reads_await(
    struct cold_reads *cold, struct cold_wait *wait, uint64_t place);

/* Discards the recorded misses: the request finished without those pages. */
void cold_reads_pass(struct cold_reads *cold);

/* Returns true if the next write's old values should be prefetched. */
bool cold_reads_ask_now(struct cold_reads *cold);

/*
 * Prefetches all that storaged looks up to evaluate these commands: its one
 * thread serves all clients, and must not wait for the disk. Returns false if
 * something is missing, as cold_reads_miss() then shows.
 */
bool cold_reads_have(struct cold_reads *cold, struct batch_cursor commands);

/* Whether lookups may wait for the disk from now on. */
void cold_reads_let_wait(struct cold_reads *cold, bool may_wait);

/* Makes the lookups of a pinned reader behave like those of the frontend's. */
void cold_reads_share(struct cold_reads *cold, struct view_reader *pinned);

/* Stops waiting, as when the session closes. */
void cold_reads_release(struct cold_wait *wait);

#endif
