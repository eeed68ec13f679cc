/*
 * copy_search - finds out whether this store is a copy: whether another store
 * with the same ids serves at an address that is recorded for this shard.
 *
 * Each address is probed by a short-lived thread, and again later until it has
 * led to this store. A *recorder* is the number of the shard whose row has the
 * address.
 *
 * Ownership  The state and the settings are borrowed.
 * Threads    One caller. Only closing and forgetting wait for the probes.
 */
#ifndef WORKERS_SHARDER_COPY_SEARCH_H
#define WORKERS_SHARDER_COPY_SEARCH_H

#include "common/engine/shard/shard_info.h"

struct copy_search;
struct settings;
struct sharder_state;

struct copy_search *copy_search_create(
    struct sharder_state *state, const struct settings *settings);

void copy_search_close(struct copy_search *search);

/* Replaces the recorder's addresses by those of `row`, which may be NULL. */
void copy_search_record(struct copy_search *search, unsigned recorder,
    const struct shard_info *row);

/* Discards all addresses and results. */
void copy_search_forget(struct copy_search *search);

/* Collects results, and starts the probes that are due. */
void copy_search_run(struct copy_search *search, const struct slot_table *own);

/* Returns true if one of the recorder's addresses has no result yet. */
bool
copy_search_is_pending(const struct copy_search *search, unsigned recorder);

/* Returns the address of the original, or NULL. Borrowed until the next run. */
const char *copy_search_original(const struct copy_search *search);

#endif
