/*
 * count_thread - counts large databases for the DBSIZE calls of one worker, on
 * a thread of its own, so that no other client waits.
 *
 * A round counts one database (frontend/core/store/exact_counts.h). It answers
 * all calls that were waiting when it began, so its state is never older than a
 * call. Between calls the counts are kept current each second, and INFO finds
 * them in the count cache.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_COMMANDS_KEYS_COUNT_THREAD_H
#define FRONTEND_REDIS_COMMANDS_KEYS_COUNT_THREAD_H

#include <stdint.h>

struct count_cache;
struct count_thread;
struct front;

enum count_progress {
	COUNT_PENDING, /* session_on_room() follows */
	COUNT_DONE,
	COUNT_FAILED, /* the thread could not read the database */
};

/* Borrows both. The thread starts with the first round. */
struct count_thread *
count_thread_create(struct front *front, struct count_cache *cache);

/* Ends a scan that is running. */
void count_thread_close(struct count_thread *thread);

/* Requests a count of the current state or a later one. The ticket is not 0. */
uint64_t count_thread_request(struct count_thread *thread, unsigned database);

enum count_progress count_thread_poll(struct count_thread *thread,
    unsigned database, uint64_t ticket, uint64_t *keys);

#endif
