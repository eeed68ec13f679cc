#include "frontend/redis/sentinel/sentinel_failover.h"

#include <stdio.h>

#include "common/base/check.h"
#include "common/ipc/ipc_client.h"
#include "common/loop/loop.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session.h"
#include "frontend/redis/cluster/cluster_map.h"

#define TRANSFER_MS 10000u

/* The replicator's own timeout explains more, so it has time to arrive. */
#define REPLY_MARGIN_MS 2000u

static void
finish(
    struct sentinel_failover *failover, enum status status, struct slice reason)
{
	if (failover->state != FAILOVER_RUNNING)
		return;
	failover->state = FAILOVER_DONE;
	failover->result.code = STATUS_OK;
	if (status != STATUS_OK)
		(void)error_set(&failover->result, status, "%.*s",
		    (int)reason.size, (const char *)reason.data);
	if (failover->session != NULL)
		session_wake(failover->session);
}

/* The request names the wanted leader, so a repetition does no harm. */
static void
on_ready(void *context, uint64_t incarnation)
{
	struct sentinel_failover *failover = context;
	struct buffer payload = {0};

	if (failover->state != FAILOVER_RUNNING)
		return;
	cluster_request_encode(&failover->request, &payload);
	ipc_client_send(
	    failover->replicator, IPC_CLUSTER, buffer_slice(&payload));
	buffer_deinit(&payload);
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	finish(context, status, payload);
}

/* on_ready() repeats the request. */
static void
on_lost(void *context)
{
}

enum status
sentinel_failover_start(struct sentinel_failover *failover,
    struct session *session, const struct cluster_map_node *target,
    struct error *err)
{
	struct front *front = failover->front;
	const struct ipc_client_options options = {
	    .path = settings_string(front->settings, DERIVED_SINK),
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = failover};

	CHECK(failover->state == FAILOVER_IDLE);
	if (ipc_client_create(
		front->loop, &options, &failover->replicator, err) != STATUS_OK)
		return err->code;
	failover->request = (struct cluster_request){.verb = CLUSTER_TRANSFER,
	    .timeout_ms = TRANSFER_MS,
	    .id = target->server_id};
	snprintf(failover->request.name, sizeof(failover->request.name), "%s",
	    target->name);
	failover->state = FAILOVER_RUNNING;
	failover->session = session;
	failover->deadline_ms =
	    loop_now_ms(front->loop) + TRANSFER_MS + REPLY_MARGIN_MS;
	return STATUS_OK;
}

void
sentinel_failover_poll(struct sentinel_failover *failover)
{
	if (loop_now_ms(failover->front->loop) >= failover->deadline_ms)
		finish(failover, STATUS_TIMEOUT,
		    slice_of_string("the replicator has not replied; the "
				    "transfer may still complete"));
	if (failover->state == FAILOVER_DONE && failover->session == NULL)
		sentinel_failover_deinit(failover);
}

void
sentinel_failover_deinit(struct sentinel_failover *failover)
{
	ipc_client_close(failover->replicator);
	failover->replicator = NULL;
	failover->state = FAILOVER_IDLE;
}
