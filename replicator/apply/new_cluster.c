#include "replicator/apply/new_cluster.h"

#include "common/base/mem.h"
#include "common/command/apply_upgrade.h"
#include "common/command/features.h"
#include "common/loop/loop.h"
#include "common/os/random.h"
#include "replicator/apply/store_requests.h"
#include "replicator/node/replicator.h"

#define RETRY_MS 50

struct new_cluster {
	struct loop *loop;
	struct replicator *replicator;
	const char *sink_path;
	struct store_requests *sink; /* NULL before and after the upgrade */
	struct loop_timer *timer;
	struct store_call call;
	struct buffer batch; /* the payload of the call */
	enum apply_upgrade_step step;
	uint64_t writer;
};

static bool
has_older_member(struct replicator *replicator)
{
	struct replicator_member member;

	for (size_t i = 0; replicator_member(replicator, i, &member); i++) {
		if (hello_lacks_feature(member.hello, FEATURE_APPLY_V2))
			return true;
	}
	return false;
}

static void
on_reply(void *context, enum status status, struct slice reply)
{
	struct new_cluster *cluster = context;

	cluster->step = status == STATUS_OK ? cluster->step + 1
					    : APPLY_UPGRADE_REGISTRATION;
	loop_timer_start(cluster->timer, status == STATUS_OK ? 0 : RETRY_MS);
}

static void
send_step(void *context)
{
	struct new_cluster *cluster = context;
	struct error ignored;

	if (cluster->step == APPLY_UPGRADE_STEP_COUNT ||
	    has_older_member(cluster->replicator)) {
		store_requests_close(cluster->sink);
		cluster->sink = NULL;
		return;
	}
	if (cluster->sink == NULL &&
	    store_requests_create(cluster->loop, cluster->sink_path,
		&cluster->sink, &ignored) != STATUS_OK) {
		loop_timer_start(cluster->timer, RETRY_MS);
		return;
	}
	apply_upgrade_encode(cluster->step, cluster->writer, &cluster->batch);
	cluster->call = (struct store_call){.type = IPC_WRITE,
	    .payload = buffer_slice(&cluster->batch),
	    .waits = true,
	    .on_done = on_reply,
	    .context = cluster};
	store_requests_call(cluster->sink, &cluster->call);
}

struct new_cluster *
new_cluster_create(
    struct loop *loop, struct replicator *replicator, const char *sink)
{
	struct new_cluster *cluster = mem_new(sizeof(*cluster));

	cluster->loop = loop;
	cluster->replicator = replicator;
	cluster->sink_path = sink;
	random_fill(&cluster->writer, sizeof(cluster->writer));
	cluster->timer = loop_timer_create(loop, send_step, cluster);
	loop_timer_start(cluster->timer, 0);
	return cluster;
}

void
new_cluster_close(struct new_cluster *cluster)
{
	if (cluster == NULL)
		return;
	store_requests_close(cluster->sink);
	loop_timer_close(cluster->timer);
	buffer_deinit(&cluster->batch);
	mem_free(cluster);
}
