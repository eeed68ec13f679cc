/*
 * victim_sweep - chooses the keys that a quota evicts (README.md).
 *
 * A cursor walks the quota's keys in laps, and takes those whose rank
 * (key_rank.h) is in the lowest quarter, by size. The threshold comes from a
 * sample: random draws, or a census of all keys if draws do not represent them.
 *
 * Victims are deleted in small groups, each on the condition that its keys are
 * unchanged. So a key that is rewritten meanwhile survives.
 *
 * Threads  One thread at a time. It waits for the disk.
 */
#ifndef FRONTEND_CORE_EVICTION_VICTIM_SWEEP_H
#define FRONTEND_CORE_EVICTION_VICTIM_SWEEP_H

#include "frontend/core/eviction/quota_keys.h"
#include "frontend/core/eviction/rank_sample.h"

struct batch_builder;

enum sample_state {
	SAMPLE_MISSING,
	SAMPLE_DRAWN,
	SAMPLE_IN_CENSUS,
	SAMPLE_FROM_CENSUS,
};

/* The state of one quota. Zeroed: at the start. */
struct victim_sweep {
	struct quota_cursor cursor;
	bool has_evicted; /* in this lap */
	unsigned barren_laps; /* the last laps, in which it found no victim */

	struct rank_sample sample;
	enum sample_state sample_state;
	struct quota_cursor census;
	uint64_t draw_serial;
	uint64_t eligible_bytes; /* of the keys that the sample stands for */
	uint64_t freed_bytes; /* since the sample */
	uint64_t run_ms; /* the store's time at the last run */

	struct rank_rules rules;
	uint64_t tracked_sequence; /* that the rules were made for */
	uint64_t recent_sequence; /* at which the previous turnover began */
	uint64_t turnover_sequence; /* at which the current turnover began */
	uint64_t turnover_bytes; /* freed since then */
};

struct sweep_order {
	struct quota_keys keys;
	unsigned policy;
	uint64_t sequence; /* the store's current one */
	uint64_t tracked_sequence; /* reads are known from here on */
	uint64_t eligible_count; /* of keys.key_count */
	uint64_t bytes; /* of the quota */
	uint64_t excess_bytes; /* to free */
};

/*
 * Does a bounded amount of work, and adds the deletions to `writes`, with
 * COMMAND_IF_CHECKED. Returns false if no key at all can be evicted.
 */
bool
victim_sweep_run(struct victim_sweep *sweep, const struct sweep_order *order,
    struct read_times *reads, struct batch_builder *writes);

void victim_sweep_deinit(struct victim_sweep *sweep);

#endif
