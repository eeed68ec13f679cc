#include "workers/indexer/query_queue.h"

#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/ipc/ipc_server.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/fiber.h"
#include "workers/indexer/query_start.h"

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
	bool is_parsing; /* its last slice has not sufficed for that */
	bool is_running;
	enum status abandoned; /* unless OK, the status of its reply */
	uint64_t slice_end_ns;
	struct command_turn turn; /* has a fiber in a slice, and in a pause */
	struct index_query *current; /* the query that the fiber works on */
	size_t bytes; /* of all its budgets */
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

/* Returns false if the request has paused in the middle of a step. */
static bool
run_fiber(struct queued_request *request, void (*run)(void *request))
{
	struct query_queue *queue = request->queue;
	struct command_turn *turn = &request->turn;

	/* A step that is shorter than a slice need not pause. */
	request->slice_end_ns = clock_monotonic_ns(&clock_system) + SLICE_NS;
	turn->pause_ns = request->slice_end_ns + SLICE_NS;
	if (turn->fiber != NULL) {
		if (!fiber_resume(turn->fiber))
			return false;
	} else {
		turn->fiber = queue->spare_fiber;
		queue->spare_fiber = NULL;
		if (!fiber_start(turn->fiber, run, request))
			return false;
	}
	fiber_close(queue->spare_fiber);
	queue->spare_fiber = turn->fiber;
	turn->fiber = NULL;
	return true;
}

/* A paused request must still return from its step, which frees its memory. */
static void
abandon(struct queued_request *request, enum status status)
{
	request->abandoned = status;
	if (request->turn.fiber != NULL)
		budget_fail(&request->current->command.budget,
		    "ERR the query was abandoned");
}

static void
close_request(struct queued_request *request)
{
	abandon(request, STATUS_SHUTDOWN);
	while (request->turn.fiber != NULL)
		(void)run_fiber(request, NULL);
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
	fiber_close(queue->spare_fiber);
}

static void
answer(struct queued_request *request, enum status status, struct slice payload)
{
	if (request->abandoned == STATUS_OK)
		ipc_request_reply(request->ipc, status, payload);
	else
		ipc_request_reply(
		    request->ipc, request->abandoned, SLICE_EMPTY);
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
	request->replies.request_bytes = &request->bytes;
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

static void
finish_query(struct queued_request *request, struct index_query *query)
{
	if (!index_query_finish(query))
		answer(request, STATUS_BUSY, SLICE_EMPTY);
}

static bool
is_slice_over(const struct queued_request *request)
{
	return request->abandoned != STATUS_OK ||
	    clock_monotonic_ns(&clock_system) >= request->slice_end_ns;
}

/* Parsing */

static struct index *
find_index(
    const struct queued_request *request, const struct index_query *query)
{
	const struct search_request *wanted = query->request;

	return index_catalog_find(request->queue->follower->catalog,
	    wanted->database, wanted->index, wanted->definition_hash);
}

static void
prepare_query(struct queued_request *request, struct index_query *query,
    struct index *index)
{
	struct query_queue *queue = request->queue;

	if (queue->scratch == NULL)
		queue->scratch = mem_new(sizeof(*queue->scratch));
	request->current = query;
	index_query_prepare(query, index,
	    (struct command_setup){.source = &request->source.source,
		.clock = &clock_system,
		.begun_ms = request->begun_ms,
		.parsed_ms = request->parsed_ms,
		.memory = &queue->memory,
		.request_bytes = &request->bytes,
		.turn = &request->turn,
		.scratch = queue->scratch,
		.cursors = &queue->cursors});
	request->parsed_ms += query->command.parse_ms;
	if (!budget_is_ok(&query->command.budget))
		finish_query(request, query);
}

/* Runs on the fiber. `is_parsing` stays set unless it gets to the end. */
static void
parse_queries(void *context)
{
	struct queued_request *request = context;
	bool has_parsed = false;

	request->is_parsing = true;
	for (size_t i = 0; i < request->count && request->ipc != NULL; i++) {
		struct index_query *query = &request->queries[i];
		struct index *index = query->has_reply || query->index != NULL
		    ? NULL
		    : find_index(request, query);

		if (index == NULL)
			continue;
		if (has_parsed && is_slice_over(request))
			return;
		prepare_query(request, query, index);
		has_parsed = true;
	}
	request->is_parsing = false;
}

/* Starting */

/* The index may have been created or replaced while a query was parsed. */
static void
check_definition(struct queued_request *request, struct index_query *query)
{
	struct index *index = find_index(request, query);

	query->is_ready = false;
	if (index != NULL && index == query->index)
		index_query_choose_index(query);
	else if (request->queue->follower->failure.code == STATUS_OK)
		answer(request, STATUS_CONFLICT, SLICE_EMPTY);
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

/* Runs on the fiber. */
static void
run_steps(void *context)
{
	struct queued_request *request = context;

	while (request->ipc != NULL) {
		struct index_query *query =
		    &request->queries[request->done_count];

		if (query->has_reply) {
			count_reply(request);
		} else if (is_slice_over(request)) {
			return;
		} else {
			request->current = query;
			(void)index_aim(query->index, &request->source);
			if (search_command_step(&query->command))
				finish_query(request, query);
		}
	}
}

static bool
has_work(const struct queued_request *request)
{
	return request->is_parsing || request->is_running;
}

static bool
has_dropped_index(const struct queued_request *request)
{
	for (size_t i = request->done_count; i < request->count; i++)
		if (request->queries[i].index != NULL &&
		    index_catalog_has_dropped(request->queue->follower->catalog,
			request->queries[i].index))
			return true;
	return false;
}

static void
serve_request(struct queued_request *request)
{
	struct query_queue *queue = request->queue;

	if (request->turn.fiber == NULL && queue->spare_fiber == NULL &&
	    (queue->spare_fiber = fiber_create()) == NULL) {
		answer(request, STATUS_BUSY, SLICE_EMPTY);
		return;
	}
	if (!request->is_running && run_fiber(request, parse_queries) &&
	    !request->is_parsing && request->ipc != NULL)
		try_start(request);
	if (request->is_running)
		(void)run_fiber(request, run_steps);
	if (request->ipc == NULL)
		return;
	if (has_work(request) && ipc_request_is_orphan(request->ipc))
		abandon(request, STATUS_SHUTDOWN);
	else if (has_work(request) && has_dropped_index(request))
		abandon(request, STATUS_CONFLICT);
	if (request->abandoned != STATUS_OK && request->turn.fiber == NULL)
		answer(request, request->abandoned, SLICE_EMPTY);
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
	bool is_busy = false;

	queue->turn++;
	for (struct queued_request *request = TAILQ_FIRST(&queue->queries);
	     request != NULL; request = next) {
		next = TAILQ_NEXT(request, link);
		if (has_work(request) && is_busy &&
		    clock_monotonic_ns(&clock_system) >= until_ns)
			continue;
		serve_request(request);
		TAILQ_REMOVE(&queue->queries, request, link);
		if (request->ipc == NULL) {
			close_request(request);
			continue;
		}
		is_busy |= has_work(request);
		TAILQ_INSERT_TAIL(&served, request, link);
	}
	TAILQ_CONCAT(&queue->queries, &served, link);
	return is_busy;
}
