/*
 * deadlines - the expiry times of the keys and hash fields that recent batches
 * have given a deadline, for ticks.h.
 *
 * Threads  Pure.
 * Limits   The resolution is DEADLINE_PERIOD_MS. Deadlines more than
 *          DEADLINE_PERIODS periods away, nearly a day, matter less and are not
 *          tracked.
 */
#ifndef REPLICATOR_WRITES_DEADLINES_H
#define REPLICATOR_WRITES_DEADLINES_H

#include <stdbool.h>
#include <stdint.h>

#define DEADLINE_PERIOD_MS 10u
#define DEADLINE_PERIODS (1u << 23)

struct batch;

/* Zeroed: none. */
struct deadlines {
	uint64_t passed; /* the last period that is over */
	uint64_t next; /* the first one that is set; 0: none is */
	uint64_t periods[DEADLINE_PERIODS / 64]; /* a bit of each, in turn */
};

/* Returns false if the batch surely sets no deadline. */
bool deadlines_may_be_in(const struct batch *batch);

/*
 * Notes those that `batch` sets, if it is stamped within a period from now.
 * `now_ms` is monotonic, `wall_ms` since 1970.
 */
void deadlines_note(struct deadlines *deadlines, const struct batch *batch,
    uint64_t now_ms, uint64_t wall_ms);

/* When the next one is over for sure; UINT64_MAX: there is none. */
uint64_t deadlines_next_ms(const struct deadlines *deadlines);

/* Forgets those that are over by then. */
void deadlines_pass(struct deadlines *deadlines, uint64_t now_ms);

#endif
