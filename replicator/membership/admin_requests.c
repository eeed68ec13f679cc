#include "replicator/membership/admin_requests.h"

#include <string.h>

#include "common/base/mem.h"
#include "common/ipc/ipc_server.h"
#include "common/log/log.h"
#include "common/loop/loop.h"
#include "common/os/host.h"
#include "common/os/random.h"
#include "replicator/node/replicator.h"
#include "replicator/protocol/manage.h"

#define TICK_MS 50
/* An answer that takes longer was lost, or what it answers. */
#define ANSWER_MS 1000
/* How long a leader is waited for that could say more than this node. */
#define STATUS_MS 2000

struct admin_request {
	struct ipc_request *client; /* NULL: a free place */
	struct slice payload; /* the request's own */
	struct cluster_request wanted;
	unsigned uid; /* of the client */
	uint64_t deadline_ms;
	uint64_t due_ms; /* when to ask next */
	uint64_t number; /* of the MANAGE that is unanswered; 0: none */
	uint64_t asked; /* whom */
	bool is_begun; /* something may come of it, whatever is said now */
	struct error reason; /* why it is not so yet */
};

struct admin_requests {
	struct loop *loop;
	struct admin_actions actions;
	struct loop_timer *timer;
	uint64_t number; /* of the last MANAGE */
	uint64_t node_ms; /* when the supervisor answered last */
	bool is_draining;
	struct admin_request requests[ADMIN_REQUESTS_MAX];
};

static void
log_change(const struct admin_request *request, enum status status)
{
	static const char *const actions[] = {[CLUSTER_TRANSFER] = "transfer",
	    [CLUSTER_ADD] = "add",
	    [CLUSTER_PROMOTE] = "promote",
	    [CLUSTER_REMOVE] = "remove",
	    [CLUSTER_RESTART] = "restart",
	    [CLUSTER_DEMOTE] = "demote",
	    [CLUSTER_DROP_PRIORITY] = NULL};
	const char *action = actions[request->wanted.verb];

	if (action != NULL && (status == STATUS_OK || status == STATUS_UNKNOWN))
		log_event(LOG_INFO, "member_change",
		    "action=%s node=%s outcome=%s peer=" HOST_UID_FORMAT,
		    action, request->wanted.name,
		    status == STATUS_OK ? "done" : "unknown", request->uid);
}

static void
answer(struct admin_request *request, enum status status, struct slice content)
{
	struct ipc_request *client = request->client;

	log_change(request, status);
	if (status != STATUS_OK && content.size > IPC_ERROR_BYTES_MAX)
		content.size = IPC_ERROR_BYTES_MAX;
	*request = (struct admin_request){.client = NULL};
	ipc_request_reply(client, status, content);
}

/* What came of asking once; the request may be over then. */
static void
conclude(struct admin_requests *requests, struct admin_request *request,
    enum status status, struct slice content)
{
	request->number = 0;
	request->due_ms = loop_now_ms(requests->loop) + TICK_MS;
	switch (status) {
	case STATUS_UNKNOWN:
		request->is_begun = true;
		break;
	case STATUS_BUSY:
	case STATUS_NOT_LEADER:
		break;
	default:
		answer(request, status, content);
		return;
	}
	(void)error_set(&request->reason, status, "%.*s", (int)content.size,
	    (const char *)content.data);
}

/* Does it on this node; `content` gets the reply, or why it is not so. */
static enum status
act(struct admin_requests *requests, struct slice payload,
    struct buffer *content)
{
	struct cluster_request wanted;
	struct error err;

	/* Who had asked for it has gone: what it says may be true no more. */
	if (loop_now_ms(requests->loop) > requests->node_ms + ANSWER_MS)
		buffer_clear(&requests->actions.node, SIZE_MAX);
	if (cluster_request_decode(payload, &wanted, &err) == STATUS_OK &&
	    admin_actions_do(&requests->actions, &wanted, content, &err) ==
		STATUS_OK)
		return STATUS_OK;
	buffer_append_slice(content, slice_of_string(err.text));
	return err.code;
}

static void
act_here(struct admin_requests *requests, struct admin_request *request)
{
	struct buffer content = {0};
	enum status status = act(requests, request->payload, &content);

	conclude(requests, request, status, buffer_slice(&content));
	buffer_deinit(&content);
}

/* Returns the number of the MANAGE. */
static uint64_t
send_manage(struct admin_requests *requests, uint64_t to, struct slice payload)
{
	struct buffer body = {0};

	manage_encode(++requests->number, payload, &body);
	replicator_send(requests->actions.replicator, to, ENVELOPE_MANAGE,
	    buffer_slice(&body));
	buffer_deinit(&body);
	return requests->number;
}

static void
ask(struct admin_requests *requests, struct admin_request *request,
    uint64_t whom)
{
	/* Another one was asked, and may be at it. */
	if (request->number != 0 && request->asked != whom)
		request->is_begun = true;
	request->asked = whom;
	request->number = send_manage(requests, whom, request->payload);
	request->due_ms = loop_now_ms(requests->loop) + ANSWER_MS;
}

static void
end_late(struct admin_requests *requests, struct admin_request *request)
{
	bool is_begun = request->is_begun || request->number != 0;
	struct error err;

	if (request->wanted.verb == CLUSTER_STATUS) {
		act_here(requests, request);
		return;
	}
	(void)error_set(&err, is_begun ? STATUS_UNKNOWN : STATUS_TIMEOUT,
	    "timed out, %s: %s",
	    is_begun ? "but may still complete" : "and was not started",
	    request->reason.code == STATUS_OK ? "there was no answer"
					      : request->reason.text);
	answer(request, err.code, slice_of_string(err.text));
}

/* A node that was removed knows so from those that are left. */
static void
answer_removed(
    struct admin_request *request, const struct replicator_status *status)
{
	bool has_left = status->lost_index == 0 && !status->is_superseded;
	const char *why = "this node was removed from its cluster; send the "
			  "request to a member";

	if (status->is_superseded)
		why = REPLICATOR_SUPERSEDED_TEXT;
	else if (status->lost_index != 0)
		why = "this node restarted with an older copy of its disk, and "
		      "does not participate in the cluster; use another node";
	if (request->wanted.verb == CLUSTER_STATUS)
		request->deadline_ms = 0;
	else if (request->wanted.verb == CLUSTER_REMOVE &&
	    request->wanted.id == status->id && has_left)
		answer(request, STATUS_OK, SLICE_EMPTY);
	else
		answer(request, STATUS_CONFLICT, slice_of_string(why));
}

static void
pursue(struct admin_requests *requests, struct admin_request *request)
{
	struct replicator_status status;
	uint64_t now_ms = loop_now_ms(requests->loop);
	uint64_t whom;

	replicator_status(requests->actions.replicator, &status);
	if (status.is_removed)
		answer_removed(request, &status);
	if (request->client == NULL)
		return;
	if (now_ms >= request->deadline_ms) {
		end_late(requests, request);
		return;
	}
	if (now_ms < request->due_ms)
		return;
	whom = cluster_request_is_local(&request->wanted) ? request->wanted.id
							  : status.leader;
	if (whom == status.id) {
		act_here(requests, request);
	} else if (whom != 0) {
		ask(requests, request, whom);
	} else {
		(void)error_set(
		    &request->reason, STATUS_UNAVAILABLE, "there is no leader");
		request->due_ms = now_ms + TICK_MS;
	}
}

static void
on_tick(void *context)
{
	struct admin_requests *requests = context;
	size_t count = 0;

	for (size_t i = 0; i < ADMIN_REQUESTS_MAX; i++) {
		struct admin_request *request = &requests->requests[i];

		if (request->client != NULL)
			pursue(requests, request);
		count += request->client != NULL;
	}
	if (count > 0)
		loop_timer_start(requests->timer, TICK_MS);
}

struct admin_requests *
admin_requests_create(struct loop *loop, const struct admin_actions *actions)
{
	struct admin_requests *requests = mem_new(sizeof(*requests));

	requests->loop = loop;
	requests->actions = *actions;
	requests->timer = loop_timer_create(loop, on_tick, requests);
	/* No answer to an earlier life is one to this. */
	random_fill(&requests->number, sizeof(requests->number));
	return requests;
}

void
admin_requests_add(struct admin_requests *requests, struct ipc_request *client,
    struct slice payload)
{
	struct admin_request request = {.client = client,
	    .payload = payload,
	    .uid = ipc_request_uid(client)};
	struct replicator_status status;
	struct error err;

	if (cluster_request_decode(payload, &request.wanted, &err) !=
	    STATUS_OK) {
		ipc_request_reply(client, err.code, slice_of_string(err.text));
		return;
	}
	replicator_status(requests->actions.replicator, &status);
	if (request.wanted.verb == CLUSTER_DEMOTE &&
	    request.wanted.id == status.id)
		requests->is_draining = true;
	request.deadline_ms = request.wanted.timeout_ms;
	if (request.wanted.verb == CLUSTER_STATUS &&
	    request.deadline_ms > STATUS_MS)
		request.deadline_ms = STATUS_MS;
	request.deadline_ms += loop_now_ms(requests->loop);
	for (size_t i = 0; i < ADMIN_REQUESTS_MAX; i++) {
		if (requests->requests[i].client != NULL)
			continue;
		requests->requests[i] = request;
		loop_timer_start(requests->timer, 0);
		return;
	}
	ipc_request_reply(client, STATUS_BUSY,
	    slice_of_string("too many requests are pending"));
}

enum status
admin_requests_attempt(struct admin_requests *requests,
    const struct cluster_request *request, struct error *err)
{
	struct replicator_status status;
	struct buffer bytes = {0};
	enum status result;

	replicator_status(requests->actions.replicator, &status);
	if (status.leader == status.id) {
		result =
		    admin_actions_do(&requests->actions, request, &bytes, err);
	} else {
		cluster_request_encode(request, &bytes);
		(void)send_manage(
		    requests, status.leader, buffer_slice(&bytes));
		result = error_set(
		    err, STATUS_NOT_LEADER, "this node is not the leader");
	}
	buffer_deinit(&bytes);
	return result;
}

bool
admin_requests_is_draining(const struct admin_requests *requests)
{
	return requests->is_draining;
}

/* Tells another node what came of its request here. */
static void
serve(struct admin_requests *requests, uint64_t from, struct slice body)
{
	struct managed managed;
	struct buffer content = {0};
	struct buffer bytes = {0};
	struct slice payload;

	/* It was whole when it was sent: another version's, then. */
	if (!manage_decode(body, &managed.number, &payload))
		return;
	managed.status = act(requests, payload, &content);
	managed.content = buffer_slice(&content);
	managed_encode(&managed, &bytes);
	replicator_send(requests->actions.replicator, from, ENVELOPE_MANAGED,
	    buffer_slice(&bytes));
	buffer_deinit(&bytes);
	buffer_deinit(&content);
}

void
admin_requests_receive(struct admin_requests *requests, uint64_t from,
    enum envelope_kind kind, struct slice body)
{
	struct managed managed;

	if (kind == ENVELOPE_MANAGE) {
		serve(requests, from, body);
		return;
	}
	if (!managed_decode(body, &managed))
		return;
	for (size_t i = 0; i < ADMIN_REQUESTS_MAX; i++) {
		struct admin_request *request = &requests->requests[i];

		if (request->client == NULL ||
		    request->number != managed.number || request->asked != from)
			continue;
		conclude(requests, request, managed.status, managed.content);
		return;
	}
}

void
admin_requests_on_node(struct admin_requests *requests, struct slice json)
{
	struct buffer *node = &requests->actions.node;

	buffer_replace(node, json);
	requests->actions.is_asking = false;
	requests->node_ms = loop_now_ms(requests->loop);
}

void
admin_requests_close(struct admin_requests *requests)
{
	if (requests == NULL)
		return;
	loop_timer_close(requests->timer);
	buffer_deinit(&requests->actions.node);
	mem_free(requests);
}
