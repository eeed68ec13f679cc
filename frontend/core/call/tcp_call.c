#include "frontend/core/call/tcp_call.h"

#include "common/lsm/view/view_largest.h"
#include "common/shard/slot_sizes.h"
#include "frontend/core/call/resp_selection.h"
#include "frontend/core/call/task_snapshot.h"

struct slot_sizes *
tcp_task_slot_sizes(struct tcp_task *task)
{
	if (!task->is_started) {
		task->is_started = true;
		task->slot_sizes =
		    arena_new(&task->memory, sizeof(*task->slot_sizes));
		memset(task->slot_sizes, 0, sizeof(*task->slot_sizes));
	}
	return task->slot_sizes;
}

void
tcp_task_deinit(struct tcp_task *task)
{
	buffer_deinit(&task->resume);
	buffer_deinit(&task->gathered);
	buffer_deinit(&task->whole);
	arena_deinit(&task->memory);
	resp_selection_close(task->selection);
	view_largest_close(task->largest);
	task_snapshot_close(task->snapshot);
	memset(task, 0, sizeof(*task));
}
