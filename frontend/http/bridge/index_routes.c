/*
 * The notes have the name of the index, with a varint size. Those of a query
 * continue with the format of its hits.
 */
#include "frontend/http/bridge/index_routes.h"

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/protocols/access/rights.h"
#include "common/protocols/access/user.h"
#include "frontend/core/session/session.h"
#include "frontend/http/writes/http_json.h"
#include "frontend/http/bridge/command_body.h"
#include "common/protocols/resp/reply_json.h"
#include "frontend/redis/search/search_catalog.h"
#include "common/protocols/search/json_hits.h"
#include "common/protocols/search/json_query.h"

/* 16 vectors of the largest size, and some more. */
#define QUERY_VALUES_MAX (17 * SEARCH_DIMENSIONS_MAX)

/* Returns the name of the index, and sets *rest to the other notes. */
static struct slice
read_notes(const struct bridged_call *bridged, struct slice *rest)
{
	struct slice name;

	*rest = buffer_slice(&bridged->notes);
	CHECK(varint_sized_take(rest, &name));
	return name;
}

/* The errors of the FT commands have no codes, so this asks the catalog. */
static void
refine_status(struct bridged_call *bridged, struct http_problem *problem)
{
	struct front *front = bridged->exchange.session->front;
	struct search_catalog catalog = {.reader = &bridged->tools->keys,
	    .database = bridged->head.database};
	struct catalog_entry index;
	struct slice rest;
	struct error err;

	front->is_fresh = false;
	if (front_refresh(front, &err) != STATUS_OK)
		return;
	if (search_catalog_check_whole(&catalog, &err) != STATUS_OK) {
		problem->status = 409;
	} else if (search_catalog_resolve(&catalog, read_notes(bridged, &rest),
		       &index, &err) == STATUS_OK) {
		if (bridged->verb == HTTP_VERB_PUT && index.sequence != 0)
			problem->status = 409;
		if (bridged->verb != HTTP_VERB_PUT && index.sequence == 0)
			problem->status = 404;
	}
	search_catalog_deinit(&catalog);
}

static bool
check_reply(struct bridged_call *bridged, struct slice replies,
    struct http_problem *problem)
{
	if (bridged_check(bridged, replies, problem))
		return bridged_check_size(replies, false, problem);
	if (problem->status == 400)
		refine_status(bridged, problem);
	return false;
}

/* Indexes */

static bool
add_creation(void *context, const struct slice *definition, uint32_t count,
    struct http_problem *problem)
{
	struct slice *words = mem_new_array(count + 2, sizeof(*words));
	struct slice rest;
	bool is_added;

	words[0] = slice_of_string("FT.CREATE");
	words[1] = read_notes(context, &rest);
	memcpy(words + 2, definition, count * sizeof(*words));
	is_added = bridged_add(context, words, count + 2, problem);
	mem_free(words);
	return is_added;
}

static bool
build_index(struct bridged_call *bridged, struct http_call *call)
{
	const struct slice words[] = {
	    slice_of_string(
		bridged->verb == HTTP_VERB_DELETE ? "FT.DROPINDEX" : "FT.INFO"),
	    call->target.key};

	varint_sized_append(&bridged->notes, call->target.key);
	/* The maps of FT.INFO become objects. */
	bridged->head.is_resp3 = true;
	bridged_begin(bridged, SLICE_EMPTY);
	return bridged->verb == HTTP_VERB_PUT
	    ? command_body_decode(call->http->body, false, add_creation, NULL,
		  bridged, &call->problem)
	    : bridged_add(bridged, words, 2, &call->problem);
}

static bool
respond_to_index(struct bridged_call *bridged, struct slice replies,
    const struct http_reply *reply, struct http_problem *problem)
{
	if (!check_reply(bridged, replies, problem))
		return false;
	if (bridged->verb == HTTP_VERB_PUT ||
	    bridged->verb == HTTP_VERB_DELETE) {
		http_reply_empty(
		    reply, bridged->verb == HTTP_VERB_PUT ? 201 : 204, 0);
		return true;
	}
	reply_json_append_as(bridged_body(bridged), "info", replies);
	return bridged_send_body(bridged, reply);
}

const struct bridged_route index_route = {build_index, respond_to_index};

/* Queries */

static bool
may_search(struct search_catalog *catalog, const struct user *user,
    const struct catalog_entry *index)
{
	enum access access =
	    rights_read_by(user, "ft.search", catalog->database, SLICE_EMPTY);

	return (access == ACCESS_GRANTED || access == ACCESS_NO_KEY) &&
	    search_catalog_allows(catalog, user, index->value, KEY_READ);
}

/*
 * Leaves the definition zeroed for an index that is missing or forbidden.
 * FT.SEARCH then gives the error.
 */
static bool
read_definition(struct http_call *call, struct search_catalog *catalog,
    struct slice name, struct index_definition *out)
{
	struct error err;
	const struct user *user =
	    identity_rights(&call->session->identity, &err);
	struct catalog_entry index;

	if (user != NULL &&
	    search_catalog_resolve(catalog, name, &index, &err) == STATUS_OK &&
	    (index.sequence == 0 || !may_search(catalog, user, &index) ||
		definition_decode(index.value, &catalog->memory, out, &err) ==
		    STATUS_OK))
		return true;
	http_problem_set_error(&call->problem, &err);
	return false;
}

static bool
add_search(struct bridged_call *bridged, const json_t *object,
    const struct index_definition *definition, struct http_problem *problem)
{
	struct json_query query = {0};
	struct error err;
	bool is_added =
	    json_query_build(object, definition, &query, &err) == STATUS_OK
	    ? bridged_add(bridged, query.words, query.count, problem)
	    : http_problem_set_field(problem, 400, "body", "%s", err.text);

	buffer_append_slice(&bridged->notes, buffer_slice(&query.format));
	json_query_deinit(&query);
	return is_added;
}

static bool
build_query(struct bridged_call *bridged, struct http_call *call)
{
	struct search_catalog catalog = {
	    .reader = &call->tools->keys, .database = call->target.database};
	json_t *object =
	    http_json_load(call->http->body, QUERY_VALUES_MAX, &call->problem);
	struct slice name = http_json_text(json_object_get(object, "index"));
	struct index_definition definition = {0};
	bool is_built;

	varint_sized_append(&bridged->notes, name);
	bridged_begin(bridged, SLICE_EMPTY);
	is_built = object != NULL &&
	    http_json_check_names(object, json_query_members, &call->problem) &&
	    read_definition(call, &catalog, name, &definition) &&
	    add_search(bridged, object, &definition, &call->problem);
	search_catalog_deinit(&catalog);
	json_decref(object);
	return is_built;
}

static bool
respond_to_query(struct bridged_call *bridged, struct slice replies,
    const struct http_reply *reply, struct http_problem *problem)
{
	struct slice format;

	if (!check_reply(bridged, replies, problem))
		return false;
	(void)read_notes(bridged, &format);
	return json_hits_append(bridged_body(bridged), replies, format)
	    ? bridged_send_body(bridged, reply)
	    : http_problem_set(
		  problem, 500, "the indexer's reply is malformed");
}

const struct bridged_route query_route = {build_query, respond_to_query};
