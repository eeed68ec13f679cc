#include "frontend/http/bridge/status_route.h"

#include "common/protocols/resp/resp_reply.h"

static bool
build_status(struct bridged_call *bridged, struct http_call *call)
{
	const struct slice name = slice_of_string("KV.STATUS");

	bridged_begin(bridged, SLICE_EMPTY);
	bridged->exchange.is_status = true;
	return bridged_add(bridged, &name, 1, &call->problem);
}

static bool
respond_with_status(struct bridged_call *bridged, struct slice replies,
    const struct http_reply *reply, struct http_problem *problem)
{
	struct resp_token facts;

	if (!bridged_check(bridged, replies, problem))
		return false;
	if (!resp_reply_expect(&replies, '$', &facts))
		return http_problem_set(
		    problem, 500, "the reply of KV.STATUS is not a string");
	buffer_append(bridged_body(bridged), facts.text.data, facts.text.size);
	return bridged_send_body(bridged, reply);
}

const struct bridged_route status_route = {build_status, respond_with_status};
