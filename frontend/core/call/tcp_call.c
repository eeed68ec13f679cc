#include "frontend/core/call/tcp_call.h"

#include "common/engine/lsm/view/view_largest.h"
#include "common/engine/shard/slot_sizes.h"
#include "frontend/core/call/resp_selection.h"
#include "frontend/core/call/task_snapshot.h"

/* Each takes 256 KiB, and any number of clients may request one. */
#define CENSUSES_MAX 8u

static unsigned census_count;

bool
tcp_task_may_sum_slots(const struct tcp_task *task)
{
	return task->has_slot_sizes || census_count < CENSUSES_MAX;
}

struct slot_sizes *
tcp_task_slot_sizes(struct tcp_task *task)
{
	if (!task->is_started) {
		task->is_started = task->has_slot_sizes = true;
		census_count++;
		task->slot_sizes =
		    arena_new(&task->memory, sizeof(*task->slot_sizes));
		memset(task->slot_sizes, 0, sizeof(*task->slot_sizes));
	}
	return task->slot_sizes;
}

void
tcp_task_deinit(struct tcp_task *task)
{
	census_count -= task->has_slot_sizes;
	buffer_deinit(&task->resume);
	buffer_deinit(&task->gathered);
	buffer_deinit(&task->whole);
	arena_deinit(&task->memory);
	resp_selection_close(task->selection);
	view_largest_close(task->largest);
	task_snapshot_close(task->snapshot);
	memset(task, 0, sizeof(*task));
}
