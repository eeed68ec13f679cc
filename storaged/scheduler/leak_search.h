/*
 * leak_search - finds leaked buckets (compaction/leaks.h), and marks the tables
 * that hold them for a rewrite.
 *
 * The search reads the first entry of each large value. It runs after the store
 * is opened, in a replica as soon as the log of release 0.4.0 is applied.
 *
 * It is a migration. Once it finds nothing in a store with FEATURE_APPLY_V2,
 * which leaks no more, it creates the file STORE_NO_LEAKS_NAME and never runs
 * again. Whatever brings other tables into the store removes that file first.
 *
 * Failure  A search that cannot read the store ends with what it has found. It
 *          runs again at the next start, as it does if the file is missing.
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
 * Continues the search. Returns 0, or if it has found leaks, the last sequence
 * that it has seen. Until tables hold that write, recovery may apply commands
 * that read the buckets.
 */
uint64_t leak_search_step(struct leak_search *search);

/* Marks the tables. Returns the leaks, which are borrowed until the close. */
const struct leaks *leak_search_publish(struct leak_search *search);

#endif
