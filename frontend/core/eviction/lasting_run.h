/*
 * lasting_run - follows a walk through one database for runs of keys without a
 * deadline. It stores each long run as a lasting range (lasting_ranges.h), and
 * detects when the walk has entered a known one.
 *
 * A run is only looked at every few dozen keys, so short runs cost little.
 *
 * Threads  That of the walk.
 */
#ifndef FRONTEND_CORE_EVICTION_LASTING_RUN_H
#define FRONTEND_CORE_EVICTION_LASTING_RUN_H

#include "common/base/buffer.h"
#include "frontend/core/eviction/lasting_ranges.h"

struct lasting_run {
	struct lasting_ranges *ranges; /* borrowed */
	uint8_t database;
	uint64_t stride; /* keys from one look at the run to the next */
	uint64_t count; /* of the current run's keys; 0: there is none */
	bool can_skip;
	/* Names, as in lasting_ranges.h: */
	struct buffer from; /* the walk has replaced the ranges before it */
	struct buffer start; /* of the run */
	struct buffer end; /* of the run so far; empty while it is short */
	struct buffer name; /* of the current key */
};

/* The walk begins at `key`. `key_count` is that of all that it will walk. */
void lasting_run_init(struct lasting_run *run, struct lasting_ranges *ranges,
    uint64_t key_count, unsigned database, struct slice key);

/* Also ends the current run. */
void lasting_run_deinit(struct lasting_run *run);

/* The next key has no deadline. Returns false if the walk can now skip. */
bool lasting_run_add(struct lasting_run *run, struct slice key);

/* The next key has a deadline. */
void lasting_run_end(struct lasting_run *run);

/* If the walk can skip, sets *key to where it continues, and returns true. */
bool lasting_run_skip(struct lasting_run *run, struct buffer *key);

#endif
