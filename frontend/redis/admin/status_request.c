#include "frontend/redis/admin/status_request.h"

#include <jansson.h>

#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/ipc/cluster_request.h"
#include "common/ipc/ipc_client.h"
#include "common/loop/loop.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session.h"
#include "frontend/core/worker/front.h"
#include "common/protocols/status/node_facts.h"

/* If no leader replies, the replicator sends its own view at its timeout. */
#define REPLY_MARGIN_MS 1000u

/* Each has a connection of its own, so that a silent store hides no cluster. */
struct question {
	struct status_request *request;
	enum ipc_type type;
	struct ipc_client *client;
	bool is_pending;
};

struct status_request {
	struct session *session;
	unsigned *count;
	struct question store;
	struct question cluster;
	struct loop_timer *timer;
	json_t *facts;
	bool is_done;
};

static void
set_failure(struct question *question, struct slice reason)
{
	json_t *facts = question->request->facts;

	if (question->type == IPC_STATUS)
		json_object_set_new(facts, "store_silent", json_true());
	else
		json_object_set_new(facts, "cluster_error",
		    json_stringn(
			reason.size > 0 ? (const char *)reason.data : "",
			reason.size));
}

static void
end_question(struct question *question)
{
	if (question->is_pending)
		set_failure(
		    question, slice_of_string("the replicator does not reply"));
	if (question->is_pending && question->type == IPC_CLUSTER)
		json_object_set_new(
		    question->request->facts, "cluster_silent", json_true());
	question->is_pending = false;
	ipc_client_close(question->client);
	question->client = NULL;
}

/* Wakes the session, which may close the request. */
static void
on_timer(void *context)
{
	struct status_request *request = context;

	end_question(&request->store);
	end_question(&request->cluster);
	request->is_done = true;
	session_wake(request->session);
}

static void
on_ready(void *context, uint64_t incarnation)
{
	const struct cluster_request status = {.verb = CLUSTER_STATUS,
	    .timeout_ms = (uint32_t)NODE_FACTS_TIMEOUT_MS};
	struct question *question = context;
	struct buffer payload = {0};

	if (!question->is_pending)
		return;
	if (question->type == IPC_CLUSTER)
		cluster_request_encode(&status, &payload);
	ipc_client_send(
	    question->client, question->type, buffer_slice(&payload));
	buffer_deinit(&payload);
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct question *question = context;
	struct status_request *request = question->request;

	/* Outside a cluster the sink is storaged, which refuses this. */
	if (status == STATUS_INVALID)
		set_failure(
		    question, slice_of_string("the node is standalone"));
	else if (status != STATUS_OK)
		set_failure(question, payload);
	else
		json_object_set_new(request->facts,
		    question->type == IPC_STATUS ? "store" : "cluster",
		    json_loadb(
			(const char *)payload.data, payload.size, 0, NULL));
	question->is_pending = false;
	if (!request->store.is_pending && !request->cluster.is_pending)
		loop_timer_start(request->timer, 0);
}

/* on_ready() repeats the question. */
static void
on_lost(void *context)
{
}

static void
ask_sink(struct status_request *request, struct question *question,
    enum ipc_type type)
{
	struct front *front = request->session->front;
	const struct ipc_client_options options = {
	    .path = settings_string(front->settings, DERIVED_SINK),
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = question};
	struct error err;

	*question = (struct question){request, type, .is_pending = true};
	/* The write client has accepted the same path. */
	CHECK(ipc_client_create(
		  front->loop, &options, &question->client, &err) == STATUS_OK);
}

struct status_request *
status_request_start(struct session *session, unsigned *count)
{
	struct status_request *request = mem_new(sizeof(*request));

	request->session = session;
	request->count = count;
	++*count;
	request->facts = json_object();
	request->timer =
	    loop_timer_create(session->front->loop, on_timer, request);
	loop_timer_start(
	    request->timer, NODE_FACTS_TIMEOUT_MS + REPLY_MARGIN_MS);
	ask_sink(request, &request->store, IPC_STATUS);
	ask_sink(request, &request->cluster, IPC_CLUSTER);
	return request;
}

json_t *
status_request_facts(const struct status_request *request)
{
	return request->is_done ? request->facts : NULL;
}

void
status_request_close(struct status_request *request)
{
	if (request == NULL)
		return;
	--*request->count;
	loop_timer_close(request->timer);
	ipc_client_close(request->store.client);
	ipc_client_close(request->cluster.client);
	json_decref(request->facts);
	mem_free(request);
}
