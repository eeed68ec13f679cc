#include "frontend/workers/indexer/query_queue.h"

#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/ipc/ipc_server.h"
#include "common/lsm/view/view_reader.h"
#include "frontend/workers/indexer/query_start.h"

#define QUERY_BYTES_MAX ((size_t)512 << 20)
#define SLICE_NS 2000000U
#define TURN_NS (4 * (uint64_t)SLICE_NS)
/* Most waits are for the last few writes, and end within this time. */
#define HOLD_MS 20U
#define INFO_WAIT_MS_MAX 3000U

struct queued_request {
	struct query_queue *queue;
	struct ipc_request *ipc; /* NULL once it is answered */
	struct arena memory;
	uint64_t begun_ms;
	uint64_t parsed_ms; /* the time that parsing its queries has taken */
	bool is_running;
	struct index_query *queries; /* several for a MULTI */
	size_t count;
	size_t done_count; /* the first queries, which all have their reply */
	size_t reply_bytes; /* theirs */
	struct query_budget replies; /* holds the memory of those */
	struct store_source source; /* on a pinned view, while it runs */
	TAILQ_ENTRY(queued_request) link;
};

void
query_queue_init(struct query_queue *queue, struct follower *follower)
{
	*queue = (struct query_queue){.follower = follower};
	TAILQ_INIT(&queue->queries);
	query_queue_read_budget(queue);
}

void
query_queue_read_budget(struct query_queue *queue)
{
	queue->memory.bytes_max =
	    memory_budget(BUDGET_QUERIES, QUERY_BYTES_MAX);
	queue->cursors.bytes_max = queue->memory.bytes_max / 2;
}

static void
close_request(struct queued_request *request)
{
	for (size_t i = 0; i < request->count; i++)
		index_query_deinit(&request->queries[i]);
	mem_free(request->queries);
	budget_deinit(&request->replies);
	view_reader_close(request->source.reader.view);
	store_source_deinit(&request->source);
	arena_deinit(&request->memory);
	mem_free(request);
}

void
query_queue_deinit(struct query_queue *queue)
{
	struct queued_request *next;

	for (struct queued_request *request = TAILQ_FIRST(&queue->queries);
	     request != NULL; request = next) {
		next = TAILQ_NEXT(request, link);
		close_request(request);
	}
	cursors_expire(&queue->cursors, UINT64_MAX);
	mem_free(queue->scratch);
}

static void
answer(struct queued_request *request, enum status status, struct slice payload)
{
	ipc_request_reply(request->ipc, status, payload);
	request->ipc = NULL;
}

void
query_queue_add(
    struct query_queue *queue, struct ipc_request *ipc, struct slice payload)
{
	struct queued_request *request = mem_new(sizeof(*request));
	struct search_requests decoded;

	request->queue = queue;
	request->ipc = ipc;
	request->replies.shared = &queue->memory;
	if (!search_requests_decode(payload, &request->memory, &decoded)) {
		answer(request, STATUS_INVALID,
		    slice_of_string("a malformed query"));
		close_request(request);
		return;
	}
	request->count = decoded.count;
	request->queries =
	    mem_new_array(decoded.count, sizeof(*request->queries));
	for (size_t i = 0; i < decoded.count; i++) {
		struct index_query *query = &request->queries[i];

		query->request = &decoded.all[i];
		query->has_reply = query->request->verb == SEARCH_REFUSED;
		if (query->has_reply)
			buffer_append_slice(
			    &query->reply, query->request->words[0]);
	}
	request->begun_ms =
	    clock_monotonic_ms(&clock_system) - decoded.all[0].waited_ms;
	TAILQ_INSERT_TAIL(&queue->queries, request, link);
}

static uint64_t
waited_ms(const struct queued_request *request)
{
	return clock_monotonic_ms(&clock_system) - request->begun_ms;
}

/* A MULTI would wait in vain for the memory that its own replies hold. */
static void
finish_query(struct queued_request *request, struct index_query *query)
{
	if (!index_query_finish(query,
		query->command.budget.bytes <= budget_room(&request->replies)))
		answer(request, STATUS_BUSY, SLICE_EMPTY);
}

/* Starting */

static void
prepare_query(struct queued_request *request, struct index_query *query,
    struct index *index)
{
	uint64_t start_ms = clock_monotonic_ms(&clock_system);
	struct query_queue *queue = request->queue;

	if (queue->scratch == NULL)
		queue->scratch = mem_new(sizeof(*queue->scratch));
	index_query_prepare(query, index,
	    (struct command_setup){.source = &request->source.source,
		.clock = &clock_system,
		.begun_ms = request->begun_ms,
		.parsed_ms = request->parsed_ms,
		.memory = &queue->memory,
		.scratch = queue->scratch,
		.cursors = &queue->cursors});
	request->parsed_ms += clock_monotonic_ms(&clock_system) - start_ms;
}

static void
check_definition(struct queued_request *request, struct index_query *query)
{
	const struct follower *follower = request->queue->follower;
	const struct search_request *wanted = query->request;
	struct index *index = index_catalog_find(follower->catalog,
	    wanted->database, wanted->index, wanted->definition_hash);

	if (query->index == NULL && index != NULL)
		prepare_query(request, query, index);
	query->is_ready = false;
	if (!budget_is_ok(&query->command.budget))
		finish_query(request, query);
	else if (index == NULL && follower->failure.code == STATUS_OK)
		answer(request, STATUS_CONFLICT, SLICE_EMPTY);
	else if (index != NULL)
		index_query_choose_index(query);
}

static uint64_t
find_timeout_ms(const struct index_query *query)
{
	return query->index != NULL && index_query_needs_snapshot(query)
	    ? query->command.budget.timeout_ms
	    : QUERY_TIMEOUT_DEFAULT_MS;
}

/* When the query that all wait for has failed, the others get one more turn. */
static void
keep_waiting(struct queued_request *request)
{
	bool is_each_ready = true; /* but at different views */
	bool has_failed = false;

	for (size_t i = 0; i < request->count; i++)
		is_each_ready &= request->queries[i].has_reply ||
		    request->queries[i].is_ready;
	for (size_t i = 0; i < request->count; i++) {
		struct index_query *query = &request->queries[i];

		if (query->has_reply || (query->is_ready && !is_each_ready) ||
		    waited_ms(request) <= find_timeout_ms(query))
			continue;
		index_query_fail_loading(
		    query, &request->queue->follower->failure);
		has_failed = true;
	}
	if (!has_failed && waited_ms(request) >= HOLD_MS)
		answer(request, STATUS_BUSY, SLICE_EMPTY);
}

/* Returns false if waiting would not bring the index up to date. */
static bool
is_catching_up(const struct queued_request *request, struct index *index)
{
	enum index_state state = query_start_catch_up(
	    index, request->queries[0].request->fresh_ns, request->queue->turn);

	if (state == INDEX_CURRENT || state == INDEX_FAILED)
		return false;
	query_start_set_target(index, waited_ms(request));
	return true;
}

/*
 * LangChain numbers new keys by `num_docs`, so a stale count would overwrite
 * documents. FT.INFO therefore lets an index catch up, but does not wait for a
 * build, and never fails. After FT.ALTER the count is that of the stand-in.
 */
static void
start_info(struct queued_request *request, const struct index_query *query)
{
	bool is_behind = is_catching_up(request, query->index);
	struct index *stand_in = index_stand_in(query->index);
	bool lacks_count = stand_in != NULL
	    ? is_catching_up(request, stand_in)
	    : is_behind && !query->index->is_new;
	uint64_t waited = waited_ms(request);

	if ((is_behind || lacks_count) &&
	    waited - query->request->waited_ms < HOLD_MS)
		return;
	if (!lacks_count || waited >= INFO_WAIT_MS_MAX)
		request->is_running = true;
	else
		answer(request, STATUS_BUSY, SLICE_EMPTY);
}

static void
take_snapshots(struct queued_request *request)
{
	for (size_t i = 0; i < request->count; i++) {
		struct index_query *query = &request->queries[i];

		if (query->has_reply)
			continue;
		if (request->source.reader.view == NULL)
			store_source_init(&request->source,
			    view_reader_pin(
				index_source(query->answering)->reader.view));
		index_query_take_snapshot(query, waited_ms(request));
	}
	request->is_running = true;
}

static void
try_start(struct queued_request *request)
{
	const struct query_queue *queue = request->queue;
	const struct index_query *open = NULL;
	bool is_following = queue->follower->failure.code == STATUS_OK;

	for (size_t i = 0; i < request->count; i++) {
		struct index_query *query = &request->queries[i];

		if (!query->has_reply)
			check_definition(request, query);
		if (request->ipc == NULL)
			return;
		if (!query->has_reply)
			open = query;
	}
	/* A command that needs no snapshot is alone in its request. */
	if (open != NULL && is_following && open->request->verb == SEARCH_INFO)
		start_info(request, open);
	else if (open == NULL ||
	    (is_following && !index_query_needs_snapshot(open)))
		request->is_running = true;
	else if (is_following &&
	    query_start_align(request->queries, request->count, queue->turn,
		waited_ms(request)))
		take_snapshots(request);
	else
		keep_waiting(request);
}

/* Running */

static void
send_replies(struct queued_request *request)
{
	struct buffer *all = &request->queries[0].reply;

	for (size_t i = 1; i < request->count; i++) {
		buffer_append_slice(
		    all, buffer_slice(&request->queries[i].reply));
		buffer_deinit(&request->queries[i].reply);
	}
	answer(request, STATUS_OK, buffer_slice(all));
}

/* If the memory is exceeded here, the next query that needs any notices. */
static void
count_reply(struct queued_request *request)
{
	size_t size =
	    buffer_size(&request->queries[request->done_count++].reply);

	request->reply_bytes += size;
	(void)budget_charge(&request->replies, size);
	if (request->count > 1 && request->reply_bytes > SEARCH_REPLY_BYTES_MAX)
		answer(request, STATUS_INVALID,
		    slice_of_string("the replies of a MULTI have at most 64 "
				    "MiB; ask for less"));
	else if (request->done_count == request->count)
		send_replies(request);
}

static void
run_slice(struct queued_request *request)
{
	uint64_t until_ns = clock_monotonic_ns(&clock_system) + SLICE_NS;

	while (request->ipc != NULL) {
		struct index_query *query =
		    &request->queries[request->done_count];

		if (query->has_reply) {
			count_reply(request);
		} else if (clock_monotonic_ns(&clock_system) >= until_ns) {
			if (ipc_request_is_orphan(request->ipc))
				answer(request, STATUS_SHUTDOWN, SLICE_EMPTY);
			return;
		} else {
			(void)index_aim(query->index, &request->source);
			if (search_command_step(&query->command))
				finish_query(request, query);
		}
	}
}

/*
 * A new request gets its first slice at once. The others take turns across
 * calls, so that their number delays neither new queries nor indexing.
 */
bool
query_queue_run(struct query_queue *queue)
{
	uint64_t until_ns = clock_monotonic_ns(&clock_system) + TURN_NS;
	struct request_list served = TAILQ_HEAD_INITIALIZER(served);
	struct queued_request *next;
	bool is_running = false;

	queue->turn++;
	for (struct queued_request *request = TAILQ_FIRST(&queue->queries);
	     request != NULL; request = next) {
		next = TAILQ_NEXT(request, link);
		if (!request->is_running)
			try_start(request);
		else if (is_running &&
		    clock_monotonic_ns(&clock_system) >= until_ns)
			continue;
		if (request->is_running)
			run_slice(request);
		TAILQ_REMOVE(&queue->queries, request, link);
		if (request->ipc == NULL) {
			close_request(request);
			continue;
		}
		is_running |= request->is_running;
		TAILQ_INSERT_TAIL(&served, request, link);
	}
	TAILQ_CONCAT(&queue->queries, &served, link);
	return is_running;
}
