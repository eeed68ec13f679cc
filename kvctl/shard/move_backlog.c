#include "kvctl/shard/move_backlog.h"

#include "common/base/arithmetic.h"
#include "common/engine/move/move_driver.h"

/* The first round never reaches the end of a queue that grows faster. */
static bool
exceeds_plan(const struct move_backlog *backlog, uint64_t bytes)
{
	return backlog->round == 1 && backlog->planned_bytes > 0 &&
	    bytes > 4 * backlog->planned_bytes + (1u << 20);
}

bool
move_backlog_sample(struct move_backlog *backlog,
    const struct move_progress *progress, uint64_t now_ms)
{
	uint64_t previous = backlog->previous_bytes;
	uint64_t bytes = u64_excess(progress->bytes, backlog->start_bytes);
	bool is_next = progress->round_count == backlog->round + 1;
	bool is_behind = previous > 0 && bytes >= previous - previous / 8;
	/* A shorter round fits into the hold of the handover. */
	bool is_long = now_ms - backlog->start_ms >= MOVE_HOLD_MS;

	if (progress->round_count == 0)
		return false;
	if (progress->round_count == backlog->round)
		return is_behind || (is_long && exceeds_plan(backlog, bytes));
	*backlog = (struct move_backlog){.round = progress->round_count,
	    .start_bytes = progress->round_count > 1 ? progress->bytes : 0,
	    .planned_bytes = backlog->planned_bytes,
	    .start_ms = now_ms,
	    .has_start = is_next,
	    .previous_bytes =
		is_next && backlog->has_start && is_long ? bytes : 0};
	return is_next && is_behind;
}
