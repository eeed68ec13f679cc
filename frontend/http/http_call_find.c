/* Parses a request's target, method and body, before the request runs. */
#include "common/base/text.h"
#include "common/base/word.h"
#include "frontend/core/session/session.h"
#include "frontend/http/http_browse.h"
#include "frontend/http/http_call.h"
#include "frontend/http/message/http_conditions.h"
#include "frontend/http/message/http_consistency.h"
#include "frontend/http/writes/http_edit.h"
#include "frontend/http/reads/http_list.h"
#include "frontend/http/message/http_page.h"
#include "frontend/http/message/http_route_table.h"
#include "frontend/http/writes/http_sweep.h"
#include "frontend/http/http_trace.h"
#include "frontend/http/writes/http_value.h"
#include "frontend/http/reads/http_watch.h"

static bool
is_query(const struct http_target *target)
{
	return target->resource == HTTP_RESOURCE_BROWSE &&
	    http_page_route_of(target->key) == HTTP_PAGE_QUERY;
}

static bool
refuse_method(struct http_call *call)
{
	const char *allow = http_route_table_methods(&call->target);

	http_problem_set(&call->problem, 405,
	    "the allowed methods for this target are %s", allow);
	call->problem.allow = allow;
	return false;
}

static bool
is_read(const struct http_request *http)
{
	return http->verb == HTTP_VERB_GET || http->verb == HTTP_VERB_HEAD;
}

/* Of a request that reads and takes no other parameter. */
static bool
take_consistency(struct http_call *call, struct request *request)
{
	return call->target.query.size == 0 ||
	    http_consistency_take(call->target.query, &call->tools->scratch,
		&request->consistency, &call->problem);
}

/* False, and the problem is set, if there is a query. */
static bool
check_no_query(struct http_call *call)
{
	return call->target.query.size == 0 ||
	    http_problem_set_field(&call->problem, 400, "query",
		"this request takes no parameters");
}

/* Refuses a write that a browser sends for a page of another site. */
static bool
check_origin(struct http_call *call)
{
	return !http_request_is_foreign(call->http) ||
	    http_problem_set_field(&call->problem, 403, "Origin",
		"cross-origin writes are not allowed");
}

/* A part of a body, or one that is compressed, is not what it would store. */
static bool
check_body(struct http_call *call)
{
	struct slice encoding = call->http->fields[HTTP_FIELD_CONTENT_ENCODING];

	if (call->http->fields[HTTP_FIELD_CONTENT_RANGE].data != NULL)
		return http_problem_set_field(&call->problem, 400,
		    "Content-Range",
		    "partial writes are not supported: send the whole value, "
		    "without Content-Range");
	return encoding.size == 0 || slice_is_word(encoding, "identity") ||
	    http_problem_set_field(&call->problem, 415, "Content-Encoding",
		"the body would be stored compressed: send it uncompressed, "
		"without Content-Encoding");
}

/* Builds the command for a PUT or DELETE of a key or a field. */
static bool
find_write(struct http_call *call)
{
	struct http_tools *tools = call->tools;
	struct command *command = &call->put.command;

	/* Frees the memory of an earlier write that never ran. */
	arena_deinit(&tools->arena);
	call->put.parts.size = 0;
	*command = (struct command){.op = COMMAND_DELETE,
	    .database = call->target.database,
	    .key = call->target.key};
	if (!check_origin(call) || !check_body(call) ||
	    !http_conditions_take(call->http, command, &call->problem))
		return false;
	if (call->http->verb == HTTP_VERB_PUT
		? !http_put_parse(call->http, call->target.query,
		      &tools->limits, &tools->scratch, &tools->arena,
		      &call->put, &call->problem)
		: !check_no_query(call))
		return false;
	return call->target.field.data == NULL ||
	    http_field_take(
		call->target.field, &tools->arena, command, &call->problem);
}

/*
 * The TCP worker waits for the store, applies the client's limits, and counts
 * the commands. This worker reads only the definition of a query's index, and
 * the shard of the other databases.
 */
static bool
prepare_bridged(struct http_call *call, struct request *request,
    enum http_bridged_route route)
{
	call->target.resource = HTTP_RESOURCE_BRIDGED;
	call->target.route = route;
	request->class = route == HTTP_BRIDGED_QUERY ||
		(call->target.database != 0 && call->session->front->is_sharded)
	    ? REQUEST_READ
	    : REQUEST_LOCAL;
	request->operation = METRIC_OPERATION_OTHER;
	return is_read(call->http) || (check_origin(call) && check_body(call));
}

static bool
is_read_put_or_delete(const struct http_request *http)
{
	return is_read(http) || http->verb == HTTP_VERB_PUT ||
	    http->verb == HTTP_VERB_DELETE;
}

/* The other parameters are words of the command. */
static bool
parse_command_parameter(void *consistency,
    const struct http_parameter *parameter, struct http_problem *problem)
{
	return !slice_is_word(parameter->name, "consistency") ||
	    http_consistency_parse(parameter->value, consistency, problem);
}

/* Refuses a request that a link, an image or a form may have caused. */
static bool
check_sender(struct http_call *call)
{
	const struct http_request *http = call->http;

	if (http_request_is_cross_site(http))
		return http_problem_set_field(&call->problem, 403, "Origin",
		    "commands from other sites are not allowed");
	return http->verb != HTTP_VERB_GET ||
	    http_request_is_from_program(http) ||
	    (call->target.route == HTTP_BRIDGED_SUBSCRIBE &&
		http_request_wants_events(http)) ||
	    http_problem_set_field(&call->problem, 403, "Authorization",
		"a link must not run a command: use POST, or send the header "
		"Authorization: Bearer TOKEN");
}

static bool
find_path_command(struct http_call *call, struct request *request)
{
	bool subscribes = call->target.route == HTTP_BRIDGED_SUBSCRIBE;
	enum http_verb verb = call->http->verb;

	if (verb != HTTP_VERB_GET && verb != HTTP_VERB_POST &&
	    (verb != HTTP_VERB_PUT || subscribes))
		return refuse_method(call);
	if (!check_sender(call) ||
	    !prepare_bridged(call, request, call->target.route))
		return false;
	if (!subscribes)
		return http_query_take(call->target.query,
		    &call->tools->scratch, parse_command_parameter,
		    &request->consistency, &call->problem);
	/* Any response ends the connection, so a call subscribes only once. */
	request->is_last = call->reply.closes = true;
	return check_no_query(call);
}

static bool
find_bridged(struct http_call *call, struct request *request,
    enum http_bridged_route route)
{
	if (route == HTTP_BRIDGED_PATH || route == HTTP_BRIDGED_SUBSCRIBE)
		return find_path_command(call, request);
	if (route == HTTP_BRIDGED_STATUS)
		return is_read(call->http) ? check_no_query(call) &&
			prepare_bridged(call, request, route)
					   : refuse_method(call);
	if (route == HTTP_BRIDGED_INDEX ? !is_read_put_or_delete(call->http)
					: call->http->verb != HTTP_VERB_POST)
		return refuse_method(call);
	return prepare_bridged(call, request, route) &&
	    take_consistency(call, request);
}

struct document_query {
	struct slice *path;
	enum consistency *consistency;
};

static bool
parse_document_parameter(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	struct document_query *query = context;

	if (slice_is_word(parameter->name, "consistency"))
		return http_consistency_parse(
		    parameter->value, query->consistency, problem);
	if (!slice_is_word(parameter->name, "path"))
		return http_problem_set_field(problem, 400, "query",
		    "the parameters of this request are path and consistency");
	*query->path = parameter->value;
	return parameter->value.size > 0 ||
	    http_problem_set_field(
		problem, 400, "path", "the path is empty; the root is $");
}

static __attribute__((noinline)) bool
find_document(struct http_call *call, struct request *request)
{
	struct document_query query = {
	    &call->target.path, &request->consistency};
	bool is_patch = call->http->verb == HTTP_VERB_PATCH;

	if (!is_patch && !is_read_put_or_delete(call->http))
		return refuse_method(call);
	if (is_patch && !http_request_is_merge_patch(call->http))
		return http_problem_set_field(&call->problem, 415,
		    "Content-Type", "PATCH takes application/merge-patch+json");
	if (call->target.field.data != NULL)
		return http_problem_set_field(&call->problem, 400, "field",
		    "a JSON document has paths, and no fields");
	call->target.path = slice_of_string("$");
	return prepare_bridged(call, request, HTTP_BRIDGED_DOCUMENT) &&
	    http_query_take(call->target.query, &call->tools->scratch,
		parse_document_parameter, &query, &call->problem);
}

static bool
has_path(struct slice query)
{
	struct slice pair;

	while (UNLIKELY(query.size > 0)) {
		(void)text_cut(&query, '&', &pair);
		if (text_take(&pair, "path="))
			return true;
	}
	return false;
}

static bool
find_key(struct http_call *call, struct request *request)
{
	if (UNLIKELY(call->target.is_raw)) {
		if (!is_read_put_or_delete(call->http))
			return refuse_method(call);
	} else if (has_path(call->target.query)) {
		return find_document(call, request);
	}
	switch (call->http->verb) {
	case HTTP_VERB_GET:
	case HTTP_VERB_HEAD:
		request->class = REQUEST_READ;
		request->operation = METRIC_OPERATION_GET;
		return take_consistency(call, request);
	case HTTP_VERB_PUT:
		request->operation = METRIC_OPERATION_PUT;
		break;
	case HTTP_VERB_DELETE:
		request->operation = METRIC_OPERATION_DELETE;
		break;
	case HTTP_VERB_PATCH:
		return find_document(call, request);
	default:
		return refuse_method(call);
	}
	request->class = REQUEST_WRITE;
	return find_write(call);
}

/* First it is found out what there is, of all that was acknowledged. */
static bool
find_sweep(struct http_call *call, struct request *request)
{
	request->class = REQUEST_READ;
	request->consistency = CONSISTENCY_QUORUM;
	request->operation = METRIC_OPERATION_DELETE_RANGE;
	if (request->is_long)
		return true;
	http_sweep_close(call->sweep);
	call->sweep = check_origin(call) && check_body(call)
	    ? http_sweep_create(
		  &call->target, &call->tools->scratch, &call->problem)
	    : NULL;
	return call->sweep != NULL;
}

static bool
find_keys(struct http_call *call, struct request *request)
{
	if (call->http->verb == HTTP_VERB_DELETE)
		return find_sweep(call, request);
	if (!is_read(call->http))
		return refuse_method(call);
	request->class = REQUEST_READ;
	request->operation = METRIC_OPERATION_SCAN;
	/* A long request continues its current list. */
	if (request->is_long)
		return true;
	http_list_close(call->list);
	call->list = http_list_create(&call->target, &call->tools->scratch,
	    &request->consistency, &call->problem);
	return call->list != NULL;
}

static bool
find_batch(struct http_call *call, struct request *request)
{
	if (call->http->verb != HTTP_VERB_POST)
		return refuse_method(call);
	request->operation = METRIC_OPERATION_BATCH;
	http_batch_deinit(&call->batch);
	if (!check_origin(call) || !check_body(call) ||
	    !take_consistency(call, request) ||
	    !http_batch_parse(call->http->body, call->target.database,
		&call->tools->limits, &call->batch, &call->problem))
		return false;
	if (call->batch.commands == NULL) {
		request->class = REQUEST_READ;
		return true;
	}
	request->class = REQUEST_WRITE;
	return check_no_query(call);
}

static bool
find_edit(struct http_call *call, struct request *request)
{
	if (call->http->verb != HTTP_VERB_POST)
		return refuse_method(call);
	if (!check_origin(call) || !check_body(call) || !check_no_query(call))
		return false;
	/* A refusal must not rest on a state that lacks acknowledged writes. */
	request->class = REQUEST_READ;
	request->consistency = CONSISTENCY_QUORUM;
	request->operation = METRIC_OPERATION_BATCH;
	http_edit_close(call->edit);
	call->edit = http_edit_create(call->http->body, call->target.database,
	    call->tools->limits.key_bytes_max, &call->problem);
	return call->edit != NULL;
}

static bool
find_watch(struct http_call *call, struct request *request)
{
	if (call->http->verb != HTTP_VERB_GET)
		return refuse_method(call);
	request->class = REQUEST_READ;
	request->operation = METRIC_OPERATION_OTHER;
	http_watch_close(call->watch);
	call->watch = http_watch_create(call->http, &call->target,
	    &call->tools->scratch, &request->consistency, &call->problem);
	return call->watch != NULL;
}

/* Any response ends the connection, so a call has at most one trace. */
static bool
find_trace(struct http_call *call, struct request *request)
{
	if (call->http->verb != HTTP_VERB_GET)
		return refuse_method(call);
	request->class = REQUEST_READ;
	request->consistency = CONSISTENCY_LOCAL;
	request->operation = METRIC_OPERATION_OTHER;
	request->is_last = call->reply.closes = true;
	if (call->trace == NULL)
		call->trace = http_trace_create(call);
	return call->trace != NULL;
}

/* Finds a request that does not need the store. */
static bool
find_local(struct http_call *call, struct request *request)
{
	request->class = REQUEST_LOCAL;
	request->operation = METRIC_OPERATION_OTHER;
	if (call->http->verb == HTTP_VERB_OPTIONS)
		return true;
	return is_read(call->http) ? check_no_query(call) : refuse_method(call);
}

/*
 * A key that is empty by mistake ends up here, and so does the query of a
 * listing's next page, put behind the address of the node.
 */
static bool
find_root(struct http_call *call, struct request *request)
{
	if (call->http->verb == HTTP_VERB_PUT ||
	    call->http->verb == HTTP_VERB_DELETE)
		return http_problem_set_field(&call->problem, 400, "key",
		    "the key is empty: a key follows the slash, as in /mykey "
		    "(/-/openapi.json describes everything)");
	if (!is_read(call->http) || call->target.query.size == 0)
		return find_local(call, request);
	call->target.resource = HTTP_RESOURCE_KEYS;
	return find_keys(call, request);
}

static bool
find_route(struct http_call *call, struct request *request)
{
	struct http_tools *tools = call->tools;
	struct slice target = call->http->target;
	bool is_options = call->http->verb == HTTP_VERB_OPTIONS;

	/* It asks for the node as a whole. */
	if (is_options && slice_equal(target, slice_of("*", 1)))
		target = slice_of("/", 1);
	buffer_clear(&tools->scratch, KEY_BYTES_MAX);
	if (!http_target_parse(target, tools->limits.key_bytes_max,
		&tools->scratch, &call->target, &call->problem) ||
	    !http_target_take_place(&call->target, tools->limits.databases,
		&tools->scratch, &call->problem))
		return false;
	if (is_options)
		return find_local(call, request);
	switch (call->target.resource) {
	case HTTP_RESOURCE_KEY:
		return find_key(call, request);
	case HTTP_RESOURCE_KEYS:
		return find_keys(call, request);
	case HTTP_RESOURCE_BATCH:
		return find_batch(call, request);
	case HTTP_RESOURCE_EDIT:
		return find_edit(call, request);
	case HTTP_RESOURCE_BRIDGED:
		return find_bridged(call, request, call->target.route);
	case HTTP_RESOURCE_WATCH:
		return find_watch(call, request);
	case HTTP_RESOURCE_TRACE:
		return find_trace(call, request);
	case HTTP_RESOURCE_BROWSE:
		if (is_read(call->http))
			return http_browse_find(call, request);
		return is_query(&call->target)
		    ? find_bridged(call, request, HTTP_BRIDGED_QUERY)
		    : refuse_method(call);
	case HTTP_RESOURCE_ROOT:
		return find_root(call, request);
	default:
		return find_local(call, request);
	}
}

bool
http_call_find(struct http_call *call, struct request *request)
{
	return find_route(call, request) &&
	    (LIKELY(!http_route_table_has_condition(call->http)) ||
		http_route_table_accepts_conditions(
		    &call->target, call->http, &call->problem));
}
