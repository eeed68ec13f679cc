/*
 * move_meter - shows the progress of a plan on standard error: in the current
 * line of a terminal, or else in a line for each stage and every few seconds.
 */
#ifndef KVCTL_SHARD_MOVE_METER_H
#define KVCTL_SHARD_MOVE_METER_H

#include "common/engine/move/move_status.h"
#include "kvctl/shard/move_plan.h"

/* Zeroed but for the plan: nothing has been shown. */
struct move_meter {
	const struct move_plan *plan;
	/* The last sample: */
	const struct planned_move *move;
	struct move_progress progress;
	uint64_t sampled_ms;
	/* Of the first rounds, while they were watched: */
	uint64_t copied_count;
	uint64_t copied_bytes;
	uint64_t copying_ms;
	uint64_t next_line_ms;
};

/* `move` is one of the plan's. `now_ms` is monotonic. */
void move_meter_show(struct move_meter *meter, const struct planned_move *move,
    const struct move_progress *progress, uint64_t now_ms);

#endif
