#include "frontend/core/call/task_snapshot.h"

#include "common/base/mem.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/call/tcp_shared.h"

struct view_reader *
task_snapshot_enter(const struct tcp_task *task, struct front *front)
{
	struct tcp_shared *tcp = front->context;

	if (task->snapshot != NULL) {
		cold_reads_share(front->cold, task->snapshot->reader);
		tcp->reader.view = task->snapshot->reader;
	}
	return tcp->reader.view;
}

enum answer
task_snapshot_leave(struct tcp_task *task, struct front *front,
    enum snapshot_kind kind, enum answer answer)
{
	struct tcp_shared *tcp = front->context;

	tcp->reader.view = front->reader;
	if (answer != ANSWER_AGAIN || task->snapshot != NULL)
		return answer;
	snapshots_update(front->snapshots);
	if (snapshots_are_full(front->snapshots, kind)) {
		tcp_task_deinit(task);
		cold_reads_pass(front->cold);
		front->needs_room = true;
		return ANSWER_WAITS;
	}
	task->snapshot = mem_new(sizeof(*task->snapshot));
	task->snapshot->kind = kind;
	snapshot_init(task->snapshot, front->snapshots, 0, SLICE_EMPTY);
	return ANSWER_AGAIN;
}

void
task_snapshot_close(struct snapshot *snapshot)
{
	if (snapshot == NULL)
		return;
	snapshot_deinit(snapshot);
	mem_free(snapshot);
}
