#include "frontend/http/bridge/bridged_routes.h"

#include "frontend/http/bridge/command_routes.h"
#include "frontend/http/bridge/document_routes.h"
#include "frontend/http/bridge/index_routes.h"
#include "frontend/http/bridge/status_route.h"
#include "frontend/http/bridge/subscribe_route.h"

static enum answer
run_route(struct http_call *call, struct request *request)
{
	static const struct bridged_route *const routes[HTTP_BRIDGED_ROUTES] = {
	    [HTTP_BRIDGED_COMMAND] = &command_route,
	    [HTTP_BRIDGED_PIPELINE] = &pipeline_route,
	    [HTTP_BRIDGED_TRANSACTION] = &transaction_route,
	    [HTTP_BRIDGED_PATH] = &command_route,
	    [HTTP_BRIDGED_DOCUMENT] = &document_route,
	    [HTTP_BRIDGED_INDEX] = &index_route,
	    [HTTP_BRIDGED_QUERY] = &query_route,
	    [HTTP_BRIDGED_STATUS] = &status_route,
	};

	if (call->target.route == HTTP_BRIDGED_SUBSCRIBE)
		return subscribe_route_run(call, request);
	return bridged_call_run(routes[call->target.route], call, request);
}

const struct http_bridged_routes bridged_routes = {
    .open = bridge_create,
    .close = bridge_close,
    .run = run_route,
    .reply = bridged_call_reply,
    .close_call = bridged_call_close,
    .subscription = {.on_room = subscribe_route_on_room,
	.finish = subscribe_route_finish,
	.is_in_event = subscribe_route_is_in_event,
	.code = subscribe_route_code,
	.close = subscribe_route_close},
};
