#include "frontend/redis/search/search_queries.h"

#include "common/base/mem_release.h"
#include "common/codec/checksum.h"
#include "common/worker/settings.h"
#include "frontend/core/session/refusals.h"
#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/search/catalog_plan.h"
#include "frontend/redis/search/indexer_link.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

#define NAME_SHOWN_BYTES 256

_Static_assert(MULTI_QUERIES_MAX <= SEARCH_REQUESTS_MAX,
    "the queries of a MULTI fit into one message");

struct index_names {
	struct search_catalog catalog;
	const struct user *user;
	struct buffer items;
	size_t count;
};

/* The queries of a MULTI, as they are resolved. */
struct queued_queries {
	struct resp_call *exec;
	struct search_catalog catalog;
	struct search_request *requests;
	size_t count;
	uint64_t waited_ms;
	bool is_denied; /* one of them */
};

enum answer
search_deny(struct resp_call *call, struct slice name)
{
	refusals_note(call->identity, ACCESS_NO_KEY, REFUSED_ALONE, name,
	    slice_of_string(identity_name(call->identity)));
	resp_write_error(call->out, SEARCH_ERROR_NO_RIGHTS);
	return ANSWER_DENIED;
}

const char *
search_missing_note(const struct resp *resp)
{
	/* mem0's store for Valkey creates its index only after these words. */
	return settings_is(
		   resp->tcp->front->settings, CONFIG_TCP_VALKEY_VERSION, "yes")
	    ? " (not found)"
	    : "";
}

bool
search_query_is_repeatable(const struct resp *resp)
{
	return resp->query != NULL && !resp_is_called(&resp->call, "ft.cursor");
}

static void
wake_session(void *session)
{
	session_wake(session);
}

/* `position` is that of the argument with the index's name. */
static struct search_request
make_request(
    const struct resp_call *call, enum search_verb verb, uint32_t position)
{
	return (struct search_request){.verb = verb,
	    .protocol = (uint8_t)resp_protocol(call),
	    .database = call->database,
	    .index = call->arguments[position],
	    .words = call->arguments + position + 1,
	    .word_count = call->count - position - 1};
}

/*
 * Replaces request->index, which may be an alias. Returns WAITS if the query is
 * for the indexer, and otherwise writes its error.
 */
static enum answer
resolve_index(struct resp_call *call, struct search_catalog *catalog,
    struct search_request *request)
{
	const char *note = search_missing_note(resp_of(call));
	struct catalog_entry index;
	struct error err;
	const struct user *user = identity_rights(call->identity, &err);

	if (user == NULL ||
	    search_catalog_check_whole(catalog, &err) != STATUS_OK ||
	    search_catalog_resolve(catalog, request->index, &index, &err) !=
		STATUS_OK)
		return resp_reply_failure(call, &err);
	/* Client libraries match both texts. */
	if (index.sequence == 0 && request->verb == SEARCH_INFO)
		return resp_refuse(call, "Unknown index name%s", note);
	if (index.sequence == 0)
		return resp_refuse(call, "%.*s: no such index%s",
		    TEXT_SHOWN(request->index, NAME_SHOWN_BYTES), note);
	if (!search_catalog_allows(catalog, user, index.value, KEY_READ))
		return search_deny(call, request->index);
	request->index = index.name;
	request->definition_hash = hash64(index.value);
	return ANSWER_WAITS;
}

static void
send_requests(
    struct resp *resp, const struct search_request *requests, size_t count)
{
	/* The end of the task closes the query. */
	resp->task.is_started = true;
	resp->query = indexer_query_start_all(resp->tcp->resp->indexer,
	    requests, count, resp->session, wake_session, resp->session);
}

/*
 * Returns true if nothing is with the indexer: this is the command's first run,
 * or a definition has changed, and the command has already waited.
 */
static bool
must_send(struct resp *resp, uint64_t *waited_ms)
{
	const struct indexer_result *result;

	*waited_ms = 0;
	if (resp->query == NULL)
		return true;
	result = indexer_query_result(resp->query);
	if (result == NULL || result->error.code != STATUS_CONFLICT)
		return false;
	*waited_ms = result->waited_ms;
	indexer_query_close(resp->query);
	resp->query = NULL;
	return true;
}

static enum answer
write_result(struct resp *resp)
{
	const struct indexer_result *result = indexer_query_result(resp->query);

	if (result == NULL)
		return ANSWER_WAITS;
	if (result->error.code != STATUS_OK)
		return resp_reply_failure(&resp->call, &result->error);
	if (resp->is_in_multi)
		resp_write_array(resp->call.out,
		    resp_transaction_count(resp->client.transaction));
	mem_release_move(resp->call.out, buffer_slice(&result->reply));
	/* Without memory for another reply, the session repeats the query. */
	return search_query_is_repeatable(resp) ? ANSWER_REPLIED : ANSWER_DONE;
}

/* Returns false if the index or its alias is not in memory. */
static bool
prefetch_index(struct search_catalog *catalog, struct slice name)
{
	struct catalog_entry index;
	struct error ignored;
	enum status status;

	catalog->never_blocks = true;
	status = search_catalog_resolve(catalog, name, &index, &ignored);
	catalog->never_blocks = false;
	return status != STATUS_COLD;
}

static enum answer
run_query(struct resp_call *call, enum search_verb verb, uint32_t position)
{
	struct resp *resp = resp_of(call);
	struct search_catalog catalog = {
	    .reader = &resp->tcp->reader, .database = call->database};
	struct search_request request = make_request(call, verb, position);
	enum answer answer = ANSWER_WAITS;

	if (!must_send(resp, &request.waited_ms))
		return write_result(resp);
	if (prefetch_index(&catalog, request.index)) {
		answer = resolve_index(call, &catalog, &request);
		if (answer == ANSWER_WAITS)
			send_requests(resp, &request, 1);
	}
	search_catalog_deinit(&catalog);
	return answer;
}

static void
add_queued_query(void *context, const struct resp_call *queued)
{
	struct queued_queries *queries = context;
	struct arena *memory = &queries->catalog.memory;
	struct search_request *request = &queries->requests[queries->count++];
	struct resp_call *exec = queries->exec;
	struct buffer *out = exec->out;
	struct buffer error = {0};
	struct slice refusal;
	enum answer answer;

	*request = make_request(queued,
	    resp_is_called(queued, "ft.search")          ? SEARCH_SEARCH
		: resp_is_called(queued, "ft.aggregate") ? SEARCH_AGGREGATE
							 : SEARCH_TAGVALS,
	    1);
	request->waited_ms = queries->waited_ms;
	exec->out = &error;
	answer = resolve_index(exec, &queries->catalog, request);
	exec->out = out;
	queries->is_denied |= answer == ANSWER_DENIED;
	if (answer != ANSWER_WAITS) {
		refusal = arena_dup(memory, buffer_slice(&error));
		request->verb = SEARCH_REFUSED;
		request->index = SLICE_EMPTY;
		request->words = &refusal;
		request->word_count = 1;
	}
	/* The next command's arguments take the place of these. */
	request->words =
	    memcpy(arena_new(memory, request->word_count * sizeof(refusal)),
		request->words, request->word_count * sizeof(refusal));
	buffer_deinit(&error);
}

enum answer
search_run_multi(struct resp *resp)
{
	struct resp_transaction *transaction = resp->client.transaction;
	struct queued_queries queries = {.exec = &resp->call,
	    .catalog = {
		.reader = &resp->tcp->reader, .database = resp->call.database}};
	enum answer answer = ANSWER_WAITS;

	if (!must_send(resp, &queries.waited_ms))
		return write_result(resp);
	queries.requests = arena_new(&queries.catalog.memory,
	    resp_transaction_count(transaction) * sizeof(*queries.requests));
	resp_transaction_show(
	    transaction, &resp->call, add_queued_query, &queries);
	/* Another node may have just granted the right. */
	if (queries.is_denied && !identity_is_current(resp->call.identity))
		answer = ANSWER_DENIED;
	else
		send_requests(resp, queries.requests, queries.count);
	search_catalog_deinit(&queries.catalog);
	return answer;
}

enum answer
resp_run_ft_search(struct resp_call *call)
{
	return run_query(call, SEARCH_SEARCH, 1);
}

enum answer
resp_run_ft_aggregate(struct resp_call *call)
{
	return run_query(call, SEARCH_AGGREGATE, 1);
}

enum answer
resp_run_ft_cursor(struct resp_call *call)
{
	if (resp_is_word(call->arguments[1], "read"))
		return run_query(call, SEARCH_CURSOR_READ, 2);
	if (resp_is_word(call->arguments[1], "del"))
		return run_query(call, SEARCH_CURSOR_DEL, 2);
	return resp_refuse(call, "ERR FT.CURSOR %.*s is not supported",
	    TEXT_SHOWN(call->arguments[1], NAME_SHOWN_BYTES));
}

enum answer
resp_run_ft_info(struct resp_call *call)
{
	return run_query(call, SEARCH_INFO, 1);
}

enum answer
resp_run_ft_tagvals(struct resp_call *call)
{
	return run_query(call, SEARCH_TAGVALS, 1);
}

static void
add_name(void *context, const struct catalog_entry *index)
{
	struct index_names *names = context;

	if (!search_catalog_allows(
		&names->catalog, names->user, index->value, KEY_READ))
		return;
	resp_write_bulk(&names->items, index->name);
	names->count++;
}

enum answer
resp_run_ft_list(struct resp_call *call)
{
	struct error err;
	struct index_names names = {
	    .catalog = {.reader = &resp_of(call)->tcp->reader,
		.database = call->database,
		.never_blocks = true},
	    .user = identity_rights(call->identity, &err)};
	enum answer answer = ANSWER_REPLIED;

	if (names.user != NULL &&
	    search_catalog_list(&names.catalog, CATALOG_INDEX, add_name, &names,
		&err) == STATUS_OK) {
		resp_write_set(call->out, resp_protocol(call), names.count);
		buffer_append_slice(call->out, buffer_slice(&names.items));
	} else if (err.code == STATUS_COLD) {
		answer = ANSWER_WAITS;
	} else {
		resp_read_fail(&err, call->out);
	}
	buffer_deinit(&names.items);
	search_catalog_deinit(&names.catalog);
	return answer;
}
