/*
 * cold_reads - makes requests wait for the disk without blocking the event
 * loop.
 *
 * A lookup of data that is not in memory records the pages that it needs, and
 * returns STATUS_COLD (common/engine/lsm/table/table_misses.h). A scan stops
 * before such a page. The request stays in its session's input, like any that
 * waits. At the end of the loop iteration a thread reads the pages for all of
 * them, and then they run again.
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

#include "common/engine/command/batch.h"

#define COLD_THREADS 32u
/* After this many waits without progress, a request's lookups may block. */
#define COLD_WAITS_MAX 16u
/* The limits of cold_reads_await_window(): its waits, and their size. */
#define COLD_WINDOWS_MAX 32U
#define COLD_WINDOW_BYTES_MAX (4U << 20U)

/*
 * Without a recent miss, only one in COLD_ASK_EVERY writes has its old values
 * checked for prefetching. After a miss, each of the next COLD_ASKS has.
 */
#define COLD_ASK_EVERY 128u
#define COLD_ASKS 1024u

struct cold_reads;
struct loop;
struct view_reader;

/* Part of a session. All zeroes except for on_read: it is not waiting. */
struct cold_wait {
	void (*on_read)(struct cold_wait *wait); /* the request may run again */
	LIST_ENTRY(cold_wait) link; /* in its group's list */
	uint64_t place; /* the request's offset in the input stream */
	unsigned count; /* its waits without progress */
	unsigned window_count; /* its further waits, for windows */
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

/* Waits for reads in flight. Call after all sessions close. Accepts NULL. */
void cold_reads_close(struct cold_reads *cold);

/*
 * Returns true if a lookup has missed since the last request started to wait.
 * Accepts NULL, for a worker without a store.
 */
bool cold_reads_miss(const struct cold_reads *cold);

/*
 * After a miss, makes the request at input offset `place` wait: on_read is
 * called when the pages are read. Returns false if it has waited too often, and
 * must run with blocking lookups.
 */
bool cold_reads_await(
    struct cold_reads *cold, struct cold_wait *wait, uint64_t place);

/*
 * After cold_reads_await() has returned false, lets the request wait for a
 * window around the missing page, which doubles each time. The parts of a large
 * value are adjacent, so few windows cover it. Returns false at the limit.
 */
bool cold_reads_await_window(struct cold_reads *cold, struct cold_wait *wait);

/* Returns true if pages are being read. *progress changes when some are. */
bool cold_reads_are_pending(const struct cold_reads *cold, uint64_t *progress);

/* Discards the recorded misses: the request finished without those pages. */
void cold_reads_pass(struct cold_reads *cold);

/* Returns true if the next write's old values should be prefetched. */
bool cold_reads_ask_now(struct cold_reads *cold);

/* Likewise, true if the next query should first be tried in this process. */
bool cold_reads_try_now(struct cold_reads *cold);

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
