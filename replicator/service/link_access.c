#include "replicator/service/link_access.h"

#include "common/base/mem.h"
#include "common/ipc/password_state.h"
#include "common/loop/loop.h"
#include "common/worker/worker.h"
#include "replicator/node/replicator.h"
#include "replicator/writes/writes.h"

struct link_access {
	struct worker *worker;
	struct replicator *replicator;
	const struct writes *writes;
	const struct node_status *status;
	struct loop_timer *timer;
};

static void
update(void *context)
{
	struct link_access *access = context;

	if ((writes_features(access->writes) & FEATURE_APPLY_V5) != 0)
		replicator_require_key(access->replicator);
	loop_timer_start(access->timer, PASSWORD_STATE_PERIOD_MS);
}

struct link_access *
link_access_create(struct worker *worker, struct replicator *replicator,
    const struct writes *writes, const struct node_status *status)
{
	struct link_access *access = mem_new(sizeof(*access));

	*access = (struct link_access){.worker = worker,
	    .replicator = replicator,
	    .writes = writes,
	    .status = status,
	    .timer = loop_timer_create(worker_loop(worker), update, access)};
	update(access);
	return access;
}

void
link_access_close(struct link_access *access)
{
	if (access == NULL)
		return;
	loop_timer_close(access->timer);
	mem_free(access);
}
