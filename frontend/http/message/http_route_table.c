#include "frontend/http/message/http_route_table.h"

#include "common/base/text.h"
#include "frontend/http/message/http_page.h"

#define NAME_SHOWN_BYTES 40

struct route {
	const char *methods;
	/* The handler evaluates If-Match and If-None-Match. */
	bool checks_tags;
	/* Otherwise, how to make such a request conditional; may be NULL. */
	const char *advice;
};

#define KEY_METHODS "GET, HEAD, PUT, DELETE, PATCH"

static const struct route resources[HTTP_RESOURCE_COUNT] = {
    [HTTP_RESOURCE_KEY] = {KEY_METHODS, .checks_tags = true},
    [HTTP_RESOURCE_KEYS] = {.methods = "GET, HEAD, DELETE"},
    [HTTP_RESOURCE_BATCH] = {"POST",
	.advice = "; give an item of the batch if_match or if_none_match"},
    [HTTP_RESOURCE_WATCH] = {.methods = "GET"},
    [HTTP_RESOURCE_OPENAPI] = {.methods = "GET, HEAD"},
    [HTTP_RESOURCE_ROOT] = {.methods = "GET, HEAD"},
    [HTTP_RESOURCE_TRACE] = {.methods = "GET"},
    [HTTP_RESOURCE_CONSOLE] = {.methods = "GET, HEAD"},
    [HTTP_RESOURCE_BROWSE] = {.methods = "GET, HEAD"},
    [HTTP_RESOURCE_EDIT] = {"POST",
	.advice = "; the condition of an edit is its member old"},
};

static const struct route bridged[HTTP_BRIDGED_ROUTES] = {
    [HTTP_BRIDGED_COMMAND] = {.methods = "POST"},
    [HTTP_BRIDGED_PIPELINE] = {.methods = "POST"},
    [HTTP_BRIDGED_TRANSACTION] = {.methods = "POST"},
    [HTTP_BRIDGED_PATH] = {.methods = "GET, POST, PUT"},
    [HTTP_BRIDGED_SUBSCRIBE] = {.methods = "GET, POST"},
    [HTTP_BRIDGED_DOCUMENT] = {KEY_METHODS, .checks_tags = true},
    [HTTP_BRIDGED_INDEX] = {.methods = "GET, HEAD, PUT, DELETE"},
    [HTTP_BRIDGED_QUERY] = {.methods = "GET, HEAD, POST"},
    [HTTP_BRIDGED_STATUS] = {.methods = "GET, HEAD"},
};

static const struct route raw_value = {
    "GET, HEAD, PUT, DELETE", .checks_tags = true};

static const struct route *
find_route(const struct http_target *target)
{
	if (target->is_raw)
		return &raw_value;
	if (target->resource == HTTP_RESOURCE_BRIDGED)
		return &bridged[target->route];
	if (target->resource == HTTP_RESOURCE_BROWSE &&
	    http_page_route_of(target->key) == HTTP_PAGE_QUERY)
		return &bridged[HTTP_BRIDGED_QUERY];
	return &resources[target->resource];
}

const char *
http_route_table_methods(const struct http_target *target)
{
	return find_route(target)->methods;
}

static bool
refuse_tag(
    const struct route *route, const char *name, struct http_problem *problem)
{
	return http_problem_set_field(problem, 400, name,
	    "%s applies only to the URL of a key%s", name,
	    route->advice != NULL ? route->advice : "");
}

bool
http_route_table_accepts_conditions(const struct http_target *target,
    const struct http_request *request, struct http_problem *problem)
{
	const struct route *route = find_route(target);
	struct slice other = request->fields[HTTP_FIELD_OTHER_CONDITION];

	/* RFC 9110, section 13.2.1: OPTIONS has no preconditions. */
	if (request->verb == HTTP_VERB_OPTIONS)
		return true;
	if (!route->checks_tags &&
	    request->fields[HTTP_FIELD_IF_MATCH].data != NULL)
		return refuse_tag(route, "If-Match", problem);
	/* Caches revalidate with the others; a full response is correct. */
	if (request->verb == HTTP_VERB_GET || request->verb == HTTP_VERB_HEAD)
		return true;
	if (!route->checks_tags &&
	    request->fields[HTTP_FIELD_IF_NONE_MATCH].data != NULL)
		return refuse_tag(route, "If-None-Match", problem);
	return other.data == NULL ||
	    http_problem_set(problem, 400,
		"the condition %.*s is not supported; a write to a key takes "
		"If-Match or If-None-Match",
		TEXT_SHOWN(other, NAME_SHOWN_BYTES));
}
