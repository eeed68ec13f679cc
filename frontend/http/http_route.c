#include "frontend/http/http_route.h"

#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/slot_table.h"
#include "frontend/core/session/routing.h"
#include "frontend/core/session/session.h"
#include "frontend/http/http_browse.h"
#include "frontend/http/http_call.h"
#include "frontend/http/writes/http_edit.h"
#include "frontend/http/reads/http_list.h"
#include "frontend/http/writes/http_sweep.h"
#include "frontend/http/reads/http_watch.h"

static int
find_batch_slot(const struct http_batch *batch)
{
	int slot = SLOT_NONE;

	for (size_t i = 0; i < batch->count && slot != SLOT_SEVERAL; i++)
		slot = slot_join(slot,
		    slot_of_key(batch->database,
			batch->commands != NULL ? batch->commands[i].key
						: batch->keys[i]));
	return slot;
}

static int
find_slot(const struct http_call *call)
{
	const struct http_target *target = &call->target;

	switch (target->resource) {
	case HTTP_RESOURCE_KEY:
		return slot_of_key(target->database, target->key);
	case HTTP_RESOURCE_BATCH:
		return find_batch_slot(&call->batch);
	case HTTP_RESOURCE_EDIT:
		return slot_of_key(target->database, http_edit_key(call->edit));
	case HTTP_RESOURCE_KEYS:
		return http_target_prefix_slot(target,
		    call->http->verb == HTTP_VERB_DELETE
			? http_sweep_prefix(call->sweep)
			: http_list_prefix(call->list));
	case HTTP_RESOURCE_WATCH:
		return http_watch_is_key(call->watch) && !target->is_local
		    ? slot_of_key(
			  target->database, http_watch_prefix(call->watch))
		    : http_target_prefix_slot(
			  target, http_watch_prefix(call->watch));
	case HTTP_RESOURCE_BROWSE:
		return http_browse_slot(call);
	case HTTP_RESOURCE_BRIDGED:
		return target->database != 0 ? SLOT_OTHER_DATABASES : SLOT_NONE;
	default:
		return SLOT_NONE;
	}
}

static enum answer
refuse_cross_slot(struct http_call *call, struct request *request)
{
	if (call->target.resource == HTTP_RESOURCE_BATCH)
		http_problem_set_field(&call->problem, 409, "key",
		    "the keys of the batch are in different hash slots: give "
		    "them the same {tag}, or split the batch");
	else
		http_problem_set_field(&call->problem, 409, "local",
		    "the keys may be on several shards: use a prefix that "
		    "contains a whole {tag}, or send the request with "
		    "local=true to each shard (see /-/shards)");
	if (request->class == REQUEST_WRITE ||
	    call->http->verb == HTTP_VERB_DELETE)
		call->problem.outcome = HTTP_OUTCOME_NOT_APPLIED;
	return http_call_refuse(call, request);
}

void
http_route_prepare(const struct http_call *call, struct request *request)
{
	struct front *front = call->session->front;

	if (request->class == REQUEST_READ && routing_is_isolated(front))
		routing_prepare_redirect(front, request, find_slot(call));
}

enum answer
http_route_check(struct http_call *call, struct request *request)
{
	struct error err;

	switch (routing_check(call->session, request, find_slot(call), &err)) {
	case ROUTING_HERE:
		if (!request->needs_no_majority)
			return ANSWER_DONE;
		routing_fail_isolated(&err);
		break;
	case ROUTING_WAITS:
		return ANSWER_WAITS;
	case ROUTING_REFUSED:
		break;
	}
	/* The response would be discarded, and the redirect counted twice. */
	if (call->session->writes.count > 0)
		return ANSWER_WAITS;
	return err.code == STATUS_CROSS_SLOT
	    ? refuse_cross_slot(call, request)
	    : http_call_fail(call, request, &err);
}

bool
http_route_is_foreign_put(struct http_call *call)
{
	struct http_tools *tools = call->tools;
	const struct slot_table *table = view_reader_slots(tools->keys.view);
	struct http_target *target = &call->target;

	if (table == NULL || call->http->verb != HTTP_VERB_PUT)
		return false;
	buffer_clear(&tools->scratch, KEY_BYTES_MAX);
	return http_target_parse(call->http->target,
		   tools->limits.key_bytes_max, &tools->scratch, target,
		   &call->problem) &&
	    target->resource == HTTP_RESOURCE_KEY &&
	    http_target_take_place(target, tools->limits.databases,
		&tools->scratch, &call->problem) &&
	    slot_table_is_foreign(table, target->database, target->key);
}
