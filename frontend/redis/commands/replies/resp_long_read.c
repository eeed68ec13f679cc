#include "frontend/redis/commands/replies/resp_long_read.h"

#include "frontend/core/session/session.h"
#include "frontend/redis/commands/replies/resp_deferred.h"
#include "frontend/core/call/task_snapshot.h"

enum answer
resp_long_read_run(struct resp_call *call, enum snapshot_kind kind,
    enum answer (*step)(struct resp_call *call))
{
	struct front *front;

	/* A transaction or a script makes all runs at once, on one state. */
	if (!call->may_move || call->deferred == NULL)
		return step(call);
	front = call->deferred->session->front;
	(void)task_snapshot_enter(call->task, front);
	return task_snapshot_leave(call->task, front, kind, step(call));
}
