#include "frontend/core/call/tcp_call.h"

#include "common/lsm/view/view_largest.h"
#include "frontend/core/call/resp_selection.h"
#include "frontend/core/call/task_snapshot.h"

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
