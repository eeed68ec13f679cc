#include "frontend/redis/http/bridged_routes.h"

#include "frontend/redis/http/command_routes.h"
#include "frontend/redis/http/document_routes.h"
#include "frontend/redis/http/index_routes.h"
#include "frontend/redis/http/status_route.h"

static enum answer
run_route(struct http_call *call, struct request *request)
{
	static const struct bridged_route *const routes[HTTP_BRIDGED_ROUTES] = {
	    [HTTP_BRIDGED_COMMAND] = &command_route,
	    [HTTP_BRIDGED_PIPELINE] = &pipeline_route,
	    [HTTP_BRIDGED_TRANSACTION] = &transaction_route,
	    [HTTP_BRIDGED_DOCUMENT] = &document_route,
	    [HTTP_BRIDGED_INDEX] = &index_route,
	    [HTTP_BRIDGED_QUERY] = &query_route,
	    [HTTP_BRIDGED_STATUS] = &status_route,
	};
	const struct slice *fields = call->http->fields;

	/* Only a key has an entity tag. */
	if (call->target.route != HTTP_BRIDGED_DOCUMENT &&
	    (fields[HTTP_FIELD_IF_MATCH].data != NULL ||
		fields[HTTP_FIELD_IF_NONE_MATCH].data != NULL)) {
		http_problem_set(&call->problem, 400,
		    "If-Match and If-None-Match apply only to a key");
		return http_call_refuse(call, request);
	}
	return bridged_call_run(routes[call->target.route], call, request);
}

const struct http_bridged_routes bridged_routes = {
    .open = bridge_create,
    .close = bridge_close,
    .run = run_route,
    .reply = bridged_call_reply,
    .close_call = bridged_call_close,
};
