#include "frontend/http/bridge/search_routes.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/text.h"
#include "common/codec/checksum.h"
#include "common/engine/types/json/value_json.h"
#include "common/protocols/access/user.h"
#include "frontend/core/session/refusals.h"
#include "frontend/core/session/session.h"
#include "frontend/http/http_call.h"
#include "frontend/redis/search/search_catalog.h"
#include "common/protocols/resp/resp_reply.h"
#include "frontend/http/bridge/hits_json.h"
#include "frontend/redis/search/indexer_link.h"

#define NUMBER_BYTES sizeof("18446744073709551615")

/* One run of a request. */
struct route {
	struct http_call *call;
	struct request *request;
	const struct http_page_query *query;
	struct indexer_query **pending;
	const struct user *user;
	struct search_catalog catalog;
	struct buffer body;
};

static enum answer
refuse_request(struct route *route, unsigned status, struct slice detail)
{
	http_problem_set(&route->call->problem, status, "%.*s",
	    TEXT_SHOWN(detail, HTTP_DETAIL_BYTES_MAX));
	return http_call_refuse(route->call, route->request);
}

static enum answer
deny_request(struct route *route, enum access access, struct slice object)
{
	struct identity *identity = &route->call->session->identity;

	refusals_note(identity, access, REFUSED_ALONE, object,
	    slice_of_string(identity_name(identity)));
	http_problem_set(&route->call->problem, 403, "user %s %s",
	    identity_name(identity), access_text(access));
	return http_call_refuse(route->call, route->request);
}

static enum answer
reply_body(struct route *route)
{
	http_reply_body(&route->call->reply, buffer_slice(&route->body));
	return ANSWER_REPLIED;
}

static void
append_index(void *context, const struct catalog_entry *index)
{
	struct route *route = context;
	struct buffer *body = &route->body;

	if (!search_catalog_allows(
		&route->catalog, route->user, index->value, KEY_READ))
		return;
	buffer_printf(body, "%s{", body->data[body->end - 1] == '[' ? "" : ",");
	value_json_append_text(body, "name", index->name);
	buffer_append_byte(body, '}');
}

static enum answer
list_indexes(struct route *route)
{
	struct error err;

	buffer_printf(&route->body, "{\"indexes\":[");
	if (search_catalog_list(&route->catalog, CATALOG_INDEX, append_index,
		route, &err) != STATUS_OK)
		return http_call_fail(route->call, route->request, &err);
	buffer_printf(&route->body, "]}\n");
	return reply_body(route);
}

static void
wake_session(void *session)
{
	session_wake(session);
}

static struct slice
format_number(char out[NUMBER_BYTES], uint64_t number)
{
	snprintf(out, NUMBER_BYTES, "%" PRIu64, number);
	return slice_of_string(out);
}

static void
send_query(
    struct route *route, const struct catalog_entry *index, uint64_t waited_ms)
{
	const struct http_page_query *query = route->query;
	struct session *session = route->call->session;
	char position[NUMBER_BYTES];
	char limit[NUMBER_BYTES];
	const struct slice words[] = {
	    query->text.size > 0 ? query->text : slice_of_string("*"),
	    slice_of_string("LIMIT"), format_number(position, query->position),
	    format_number(limit, query->limit), slice_of_string("DIALECT"),
	    slice_of_string("2")};
	const struct search_request request = {.verb = SEARCH_SEARCH,
	    .protocol = 2,
	    .database = query->database,
	    .index = index->name,
	    .definition_hash = hash64(index->value),
	    .waited_ms = waited_ms,
	    .words = words,
	    .word_count = sizeof(words) / sizeof(words[0])};

	*route->pending = indexer_query_start(route->call->tools->indexer,
	    &request, session, wake_session, session);
}

static enum answer
start_query(struct route *route, uint64_t waited_ms)
{
	struct slice name = route->query->index;
	struct catalog_entry index;
	struct error err;

	if (search_catalog_check_whole(&route->catalog, &err) != STATUS_OK)
		return refuse_request(route, 409, slice_of_string(err.text));
	if (search_catalog_resolve(&route->catalog, name, &index, &err) !=
	    STATUS_OK)
		return http_call_fail(route->call, route->request, &err);
	if (index.sequence == 0)
		return refuse_request(route, 404,
		    slice_of_string("this database has no such index"));
	if (!search_catalog_allows(
		&route->catalog, route->user, index.value, KEY_READ))
		return deny_request(route, ACCESS_NO_KEY, name);
	send_query(route, &index, waited_ms);
	return ANSWER_WAITS;
}

/* The indexer gives no prefix to an error in the query itself. */
static unsigned
find_error_status(struct slice text)
{
	static const char *const temporary[] = {
	    "LOADING ", "Timeout ", "ERR ", NULL};

	return text_starts_with_any(text, temporary) ? 503 : 400;
}

static enum answer
reply_result(struct route *route, const struct indexer_result *result)
{
	struct slice reply = buffer_slice(&result->reply);
	struct resp_token error;

	if (result->error.code == STATUS_CONFLICT)
		return start_query(route, result->waited_ms);
	if (result->error.code != STATUS_OK)
		return http_call_fail(
		    route->call, route->request, &result->error);
	if (resp_reply_expect(&reply, '-', &error))
		return refuse_request(
		    route, find_error_status(error.text), error.text);
	if (!hits_json_append(&route->body, reply, route->query->cut))
		return refuse_request(route, 500,
		    slice_of_string("the indexer's reply is malformed"));
	return reply_body(route);
}

static enum answer
advance_query(struct route *route)
{
	struct indexer_query *query = *route->pending;
	enum answer answer;

	if (query == NULL)
		return start_query(route, 0);
	if (indexer_query_result(query) == NULL)
		return ANSWER_WAITS;
	*route->pending = NULL;
	answer = reply_result(route, indexer_query_result(query));
	indexer_query_close(query);
	return answer;
}

static enum answer
run_route(struct http_call *call, struct request *request,
    const struct http_page_query *query, struct indexer_query **pending)
{
	bool is_list = query->route == HTTP_PAGE_INDEXES;
	const char *command = is_list ? "ft._list" : "ft.search";
	struct error err;
	struct route route = {.call = call,
	    .request = request,
	    .query = query,
	    .pending = pending,
	    .user = identity_rights(&call->session->identity, &err),
	    .catalog = {&call->tools->keys, query->database}};
	enum access access;
	enum answer answer;

	if (route.user == NULL)
		return http_call_fail(call, request, &err);
	/* The keys to check are those of an index, which is found later. */
	access =
	    rights_read_by(route.user, command, query->database, SLICE_EMPTY);
	if (access != ACCESS_GRANTED && access != ACCESS_NO_KEY)
		return deny_request(&route, access, slice_of_string(command));
	answer = is_list ? list_indexes(&route) : advance_query(&route);
	search_catalog_deinit(&route.catalog);
	buffer_deinit(&route.body);
	return answer;
}

const struct http_index_routes search_routes = {
    .open = indexer_link_create,
    .close = indexer_link_close,
    .run = run_route,
    .cancel = indexer_query_close,
};
