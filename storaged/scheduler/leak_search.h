/*
 * leak_search - finds leaked buckets (compaction/leaks.h), and marks the tables
 * that hold them for a rewrite.
 *
 * A search reads the first entry of each large value. One runs at the start.
 * Further ones follow at growing intervals, because a leader that runs release
 * 0.4.0 leaks on every replica.
 *
 * Failure  A search that cannot read the store ends with what it has found.
 * Threads  The engine's thread; reading takes place on the side lane.
 */
#ifndef STORAGED_SCHEDULER_LEAK_SEARCH_H
#define STORAGED_SCHEDULER_LEAK_SEARCH_H

#include <stdint.h>

struct executor;
struct leak_search;
struct leaks;
struct shard_config;
struct tree;

/* Borrows all. */
struct leak_search *leak_search_create(const struct shard_config *config,
    struct tree *tree, struct executor *executor);

/* Call after the executor is closed. */
void leak_search_close(struct leak_search *search);

/*
 * Continues the search if that is due; `now_ms` is monotonic. Returns 0, or if
 * a search has found leaks, the last sequence that it has seen. Until tables
 * hold that write, recovery may apply commands that read the buckets.
 */
uint64_t leak_search_step(struct leak_search *search, uint64_t now_ms);

/*
 * Marks the tables, and returns the leaks that were found. They are borrowed
 * until the next call, so no compaction may run during a call.
 */
const struct leaks *leak_search_publish(struct leak_search *search);

#endif
