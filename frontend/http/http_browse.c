#include "frontend/http/http_browse.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/shard/slot.h"
#include "frontend/core/store/element_walk.h"
#include "frontend/http/http_call.h"
#include "frontend/http/reads/http_elements.h"
#include "frontend/http/reads/http_groups.h"
#include "frontend/http/reads/http_index_routes.h"
#include "frontend/http/message/http_page.h"
#include "frontend/http/reads/http_search.h"
#include "frontend/http/reads/http_shards.h"

struct http_browse {
	struct http_page_query query;
	struct http_search *search; /* NULL if the route reads one key */
	struct indexer_query *pending;
};

const struct http_index_routes *http_index_routes;

void
http_browse_close(struct http_browse *browse)
{
	if (browse == NULL)
		return;
	http_search_close(browse->search);
	http_index_routes->cancel(browse->pending);
	arena_deinit(&browse->query.memory);
	mem_free(browse);
}

bool
http_browse_find(struct http_call *call, struct request *request)
{
	enum http_page_route route = http_page_route_of(call->target.key);
	struct http_page_query *query;

	request->class = REQUEST_READ;
	request->operation = METRIC_OPERATION_SCAN;
	/* A search continues where its last turn has ended. */
	if (request->is_long)
		return true;
	if (call->is_repeated && call->browse != NULL &&
	    call->browse->pending != NULL) {
		request->consistency = call->browse->query.consistency;
		return true;
	}
	http_browse_close(call->browse);
	call->browse = mem_new(sizeof(*call->browse));
	query = &call->browse->query;
	query->route = route;
	query->database = call->target.database;
	if (!http_page_parse(call->target.query, &call->tools->scratch, query,
		&call->problem))
		return false;
	request->consistency = query->consistency;
	if (http_page_has_range(route))
		call->browse->search = http_search_create(query);
	return true;
}

enum access
http_browse_check(const struct http_browse *browse, const struct user *user,
    struct slice *object)
{
	static const char *const commands[HTTP_PAGE_ROUTES] = {
	    [HTTP_PAGE_GROUPS] = "xinfo|groups",
	    [HTTP_PAGE_CONSUMERS] = "xinfo|consumers",
	    [HTTP_PAGE_PENDING] = "xpending",
	};
	const struct http_page_query *query = &browse->query;
	struct key_range range;

	*object = query->key;
	if (query->route == HTTP_PAGE_SHARDS ||
	    query->route >= HTTP_PAGE_INDEXES)
		return ACCESS_GRANTED;
	if (query->route == HTTP_PAGE_ELEMENTS)
		return rights_read(user, query->database, query->key);
	if (browse->search == NULL)
		return rights_read_by(
		    user, commands[query->route], query->database, query->key);
	range = http_search_range(browse->search);
	*object = range.start;
	return rights_scan(user, query->database, range.start, range.end);
}

int
http_browse_slot(const struct http_call *call)
{
	const struct http_browse *browse = call->browse;

	if (browse->search != NULL)
		return http_target_prefix_slot(
		    &call->target, http_search_prefix(browse->search));
	if (browse->query.route >= HTTP_PAGE_INDEXES &&
	    browse->query.database == 0)
		return SLOT_NONE;
	return browse->query.route == HTTP_PAGE_SHARDS
	    ? SLOT_NONE
	    : slot_of_key(browse->query.database, browse->query.key);
}

/* Refuses the request, or lets it wait for the disk. */
static enum answer
fail_read(
    struct http_call *call, struct request *request, const struct error *err)
{
	if (call->types.missing != NULL)
		return ANSWER_DENIED;
	if (err->code == STATUS_COLD)
		return ANSWER_WAITS;
	if (err->code != STATUS_INVALID)
		return http_call_fail(call, request, err);
	http_problem_set_field(&call->problem, 400, "cursor", "%s", err->text);
	return http_call_refuse(call, request);
}

/* Opens a copy of the key's value, which stays valid across lookups. */
static enum status
open_value(struct http_call *call, struct tcp_entry *entry,
    struct value_tree *value, bool *found, struct error *err)
{
	const struct http_page_query *query = &call->browse->query;
	struct http_tools *tools = call->tools;

	if (tools->store.ask(&tools->keys, query->database, query->key, entry,
		found, err) != STATUS_OK)
		return err->code;
	if (!*found)
		return STATUS_OK;
	if (query->route == HTTP_PAGE_ELEMENTS &&
	    rights_check_type(&call->types, entry->type, err) != STATUS_OK)
		return err->code;
	if (value_type_has_header(entry->type))
		entry->value = arena_dup(&value->memory, entry->value);
	if (!value_view_open(&tools->store, entry, &value->view))
		return error_set(err, STATUS_CORRUPT,
		    "the value is damaged, or written by a later release");
	return entry->type == VALUE_HASH
	    ? entity_tags_read(
		  &tools->tags, &entry->value, &entry->sequence, err)
	    : STATUS_OK;
}

static enum answer
reply_page(struct http_call *call, struct request *request,
    struct value_tree *value, struct page_bounds *bounds)
{
	const struct http_page_query *query = &call->browse->query;
	uint64_t now_ms = view_reader_shown_ms(call->tools->keys.view);
	struct buffer *body = &call->tools->aside;
	bool is_elements = query->route == HTTP_PAGE_ELEMENTS;
	enum status status;
	struct tcp_entry entry;
	struct error err;
	bool found = false;

	if (open_value(call, &entry, value, &found, &err) != STATUS_OK)
		return fail_read(call, request, &err);
	if (!found) {
		http_problem_set_field(&call->problem, 404, "key",
		    "there is no such key, or it has expired");
		return http_call_refuse(call, request);
	}
	if ((!is_elements || query->has_id) && entry.type != VALUE_STREAM) {
		http_problem_set_field(&call->problem, 409, "key",
		    "the value is a %s, not a stream",
		    value_type_name(entry.type));
		return http_call_refuse(call, request);
	}
	buffer_clear(body, HTTP_PAGE_BYTES);
	http_reply_etag(body, '{', entry.sequence);
	http_reply_ttl(body, entry.ttl_ms);
	status = is_elements
	    ? http_elements_append(body, value, query, bounds, &err)
	    : http_groups_append(&(struct http_groups_page){body,
				     value_tree_open(value), query, now_ms},
		  bounds, &found, &err);
	if (status != STATUS_OK)
		return fail_read(call, request, &err);
	if (!found) {
		http_problem_set_field(&call->problem, 404, "group",
		    "the stream has no such consumer group");
		return http_call_refuse(call, request);
	}
	http_page_finish(body, bounds);
	http_reply_body(&call->reply, buffer_slice(body));
	buffer_clear(body, HTTP_PAGE_BYTES);
	return ANSWER_REPLIED;
}

static enum answer
run_search(struct http_call *call, struct request *request)
{
	struct slice body;
	struct error err;

	if (http_search_run(call->browse->search, &call->tools->keys,
		&call->types, &body, &err) != STATUS_OK)
		return call->types.missing != NULL
		    ? ANSWER_DENIED
		    : http_call_fail(call, request, &err);
	if (body.size == 0)
		return ANSWER_AGAIN;
	http_reply_body(&call->reply, body);
	return ANSWER_REPLIED;
}

static enum answer
reply_shards(struct http_call *call)
{
	struct buffer *body = &call->tools->aside;

	buffer_clear(body, HTTP_PAGE_BYTES);
	http_shards_append(body, call->session);
	http_reply_body(&call->reply, buffer_slice(body));
	return ANSWER_REPLIED;
}

enum answer
http_browse_run(struct http_call *call, struct request *request)
{
	struct page_bounds bounds = {0};
	struct value_tree value = {0};
	enum answer answer;

	if (call->browse->search != NULL)
		return run_search(call, request);
	if (call->browse->query.route == HTTP_PAGE_SHARDS)
		return reply_shards(call);
	if (call->browse->query.route >= HTTP_PAGE_INDEXES)
		return http_index_routes->run(call, request,
		    &call->browse->query, &call->browse->pending);
	answer = reply_page(call, request, &value, &bounds);
	page_bounds_deinit(&bounds);
	value_tree_close(&value);
	return answer;
}
