#include "frontend/workers/indexer/query_queue.h"

#include <inttypes.h>

#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/ipc/ipc_server.h"
#include "common/lsm/view/view_reader.h"
#include "frontend/redis/protocol/resp_writer.h"
#include "frontend/workers/indexer/index_commands.h"
#include "frontend/workers/indexer/index_work.h"

#define QUERY_BYTES_MAX ((size_t)512 << 20)
#define SLICE_NS 2000000U
#define TURN_NS (4 * (uint64_t)SLICE_NS)
/* Most waits are for the last few writes, and end within this time. */
#define HOLD_MS 20U
/* An index that stays at a target falls behind, so it first tries without. */
#define TARGET_AFTER_MS 100U
#define INFO_WAIT_MS_MAX 3000U

enum query_phase {
	QUERY_ARRIVED,
	QUERY_WAITING,
	QUERY_RUNNING,
};

struct queued_query {
	struct query_queue *queue;
	enum query_phase phase;
	struct ipc_request *ipc; /* NULL once it is answered */
	struct search_request request;
	struct arena memory;
	uint64_t begun_ms;
	uint64_t snapshot_after_ms;
	struct index *index;
	struct search_command command;
	struct store_source source; /* on a pinned view, while it runs */
	TAILQ_ENTRY(queued_query) link;
};

static const struct command_type *const types[SEARCH_VERB_COUNT] = {
    [SEARCH_SEARCH] = &ft_search,
    [SEARCH_AGGREGATE] = &ft_aggregate,
    [SEARCH_CURSOR_READ] = &ft_cursor,
    [SEARCH_CURSOR_DEL] = &ft_cursor,
    [SEARCH_INFO] = &ft_info,
    [SEARCH_TAGVALS] = &ft_tagvals,
    [SEARCH_DOCUMENTS] = &list_documents,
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
close_query(struct queued_query *query)
{
	if (query->index != NULL) {
		search_command_deinit(&query->command);
		query->index->command_count--;
	}
	view_reader_close(query->source.reader.view);
	store_source_deinit(&query->source);
	arena_deinit(&query->memory);
	mem_free(query);
}

void
query_queue_deinit(struct query_queue *queue)
{
	struct queued_query *next;

	for (struct queued_query *query = TAILQ_FIRST(&queue->queries);
	     query != NULL; query = next) {
		next = TAILQ_NEXT(query, link);
		close_query(query);
	}
	cursors_expire(&queue->cursors, UINT64_MAX);
	mem_free(queue->scratch);
}

static void
answer(struct queued_query *query, enum status status, struct slice payload)
{
	ipc_request_reply(query->ipc, status, payload);
	query->ipc = NULL;
}

static void
answer_error(struct queued_query *query, const char *prefix, const char *text)
{
	struct buffer reply = {0};

	resp_write_error(&reply, "%s%s", prefix, text);
	answer(query, STATUS_OK, buffer_slice(&reply));
	buffer_deinit(&reply);
}

void
query_queue_add(struct query_queue *queue, struct ipc_request *request,
    struct slice payload)
{
	struct queued_query *query = mem_new(sizeof(*query));

	query->queue = queue;
	query->ipc = request;
	if (!search_request_decode(payload, &query->memory, &query->request)) {
		answer(query, STATUS_INVALID,
		    slice_of_string("a malformed query"));
		close_query(query);
		return;
	}
	query->begun_ms =
	    clock_monotonic_ms(&clock_system) - query->request.waited_ms;
	TAILQ_INSERT_TAIL(&queue->queries, query, link);
}

static uint64_t
waited_ms(const struct queued_query *query)
{
	return clock_monotonic_ms(&clock_system) - query->begun_ms;
}

/* Such a query is not too slow, and its client should retry it. */
static bool
has_mostly_waited(const struct queued_query *query)
{
	return query->snapshot_after_ms >= HOLD_MS &&
	    query->snapshot_after_ms > query->command.budget.timeout_ms / 2;
}

/* A damaged segment, and a lack of memory that other queries hold, pass. */
static void
finish(struct queued_query *query)
{
	const struct query_budget *budget = &query->command.budget;
	enum status code = budget->error.code;
	bool has_own_text = code == STATUS_TIMEOUT || code == STATUS_LIMITED ||
	    code == STATUS_INVALID;
	bool is_damaged = code != STATUS_OK && !has_own_text &&
	    (index_report_damage(query->index, &budget->error) ||
		snapshot_is_damaged(&query->command.snapshot));

	/* The index has missed a change, so it may have missed others too. */
	if (code == STATUS_CONFLICT)
		index_distrust(query->index, &budget->error);
	if (code == STATUS_OK)
		answer(query, STATUS_OK,
		    buffer_slice(&query->command.reply.bytes));
	else if ((is_damaged || code == STATUS_LIMITED) &&
	    !budget_is_late(budget))
		answer(query, STATUS_BUSY, SLICE_EMPTY);
	else if (code == STATUS_TIMEOUT && has_mostly_waited(query))
		answer_error(query, "LOADING ",
		    "the index is 100% done, but the wait used up the TIMEOUT");
	else
		answer_error(
		    query, has_own_text ? "" : "ERR ", budget->error.text);
}

static void
prepare(struct queued_query *query, struct index *index)
{
	struct query_queue *queue = query->queue;

	if (queue->scratch == NULL)
		queue->scratch = mem_new(sizeof(*queue->scratch));
	query->phase = QUERY_WAITING;
	query->index = index;
	index->command_count++;
	search_command_init(&query->command,
	    &(struct command_setup){.type = types[query->request.verb],
		.request = &query->request,
		.definition = &index->definition,
		.analyzer = &index->analyzer,
		.index_hash = index->hash,
		.source = &query->source.source,
		.clock = &clock_system,
		.begun_ms = query->begun_ms,
		.memory = &queue->memory,
		.scratch = queue->scratch,
		.cursors = &queue->cursors,
		.context = index});
}

static void
take_snapshot(struct queued_query *query)
{
	const struct index *index = query->index;

	store_source_init(
	    &query->source, view_reader_pin(index_source(index)->reader.view));
	(void)index_aim(index, &query->source);
	query->snapshot_after_ms = waited_ms(query);
	snapshot_take(
	    &query->command.snapshot, index->segments, index->segment_count);
}

static void
answer_loading(struct queued_query *query)
{
	const struct error *failure = &query->queue->follower->failure;
	struct index_figures figures;
	struct error text;

	if (failure->code != STATUS_OK) {
		answer_error(query,
		    "LOADING the indexer cannot follow the store: ",
		    failure->text);
		return;
	}
	figures = index_get_figures(query->index);
	if (figures.is_reconciling)
		error_set(&text, STATUS_BUSY,
		    "is being built: about %.0f%% done",
		    100 * figures.progress);
	else
		error_set(&text, STATUS_BUSY,
		    "has lagged behind the writes for %" PRIu64 " ms",
		    figures.lag_ms);
	answer_error(query, "LOADING the index ", text.text);
}

static void
keep_waiting(struct queued_query *query)
{
	bool has_timeout =
	    query->index != NULL && types[query->request.verb]->needs_snapshot;

	if (waited_ms(query) > (has_timeout ? query->command.budget.timeout_ms
					    : QUERY_TIMEOUT_DEFAULT_MS))
		answer_loading(query);
	else if (waited_ms(query) >= HOLD_MS)
		answer(query, STATUS_BUSY, SLICE_EMPTY);
}

/* However many queries wait for an index, it gets one slice in a turn. */
static enum index_state
catch_up(const struct queued_query *query)
{
	uint64_t now_ms = clock_monotonic_ms(&clock_system);
	struct index *index = query->index;
	enum index_state state;

	if (index->slow_turn == query->queue->turn)
		return INDEX_BEHIND;
	state =
	    index_catch_up(index, clock_monotonic_ns(&clock_system) + SLICE_NS);
	if (state == INDEX_AT_TARGET)
		return query->request.fresh_ns < index->target->view_ns
		    ? INDEX_CURRENT
		    : INDEX_WAITING;
	if (state != INDEX_BEHIND)
		return state;
	index->slow_turn = query->queue->turn;
	if (index->target == NULL && index->range_count == 0 &&
	    waited_ms(query) >= TARGET_AFTER_MS &&
	    now_ms >= index->target_ended_ms + TARGET_AFTER_MS)
		index_set_target(index);
	return state;
}

/*
 * LangChain numbers new keys by `num_docs`, so a stale count would overwrite
 * documents. FT.INFO therefore lets an index catch up, but does not wait for a
 * build, and never fails.
 */
static void
start_info(struct queued_query *query)
{
	uint64_t waited = waited_ms(query);

	if (waited - query->request.waited_ms < HOLD_MS)
		return;
	if (query->index->is_new || waited >= INFO_WAIT_MS_MAX)
		query->phase = QUERY_RUNNING;
	else
		answer(query, STATUS_BUSY, SLICE_EMPTY);
}

static void
start_when_current(struct queued_query *query)
{
	enum index_state state = catch_up(query);

	if (query->request.verb == SEARCH_INFO &&
	    (state == INDEX_BEHIND || state == INDEX_WAITING)) {
		start_info(query);
	} else if (!types[query->request.verb]->needs_snapshot) {
		query->phase = QUERY_RUNNING;
	} else if (state == INDEX_CURRENT) {
		take_snapshot(query);
		query->phase = QUERY_RUNNING;
	} else if (state == INDEX_FAILED) {
		answer_error(query, "ERR ", query->index->failure.text);
	} else {
		keep_waiting(query);
	}
}

static void
try_start(struct queued_query *query)
{
	const struct follower *follower = query->queue->follower;
	const struct search_request *request = &query->request;
	struct index *index = index_catalog_find(follower->catalog,
	    request->database, request->index, request->definition_hash);

	if (query->phase == QUERY_ARRIVED && index != NULL)
		prepare(query, index);
	if (!budget_is_ok(&query->command.budget))
		finish(query);
	else if (follower->failure.code != STATUS_OK)
		keep_waiting(query);
	else if (index == NULL)
		answer(query, STATUS_CONFLICT, SLICE_EMPTY);
	else
		start_when_current(query);
}

static void
run_slice(struct queued_query *query)
{
	uint64_t until_ns = clock_monotonic_ns(&clock_system) + SLICE_NS;

	while (!search_command_step(&query->command))
		if (clock_monotonic_ns(&clock_system) >= until_ns) {
			if (ipc_request_is_orphan(query->ipc))
				answer(query, STATUS_SHUTDOWN, SLICE_EMPTY);
			return;
		}
	finish(query);
}

/*
 * A new query gets its first slice at once. The others take turns across calls,
 * so that their number delays neither new queries nor indexing.
 */
bool
query_queue_run(struct query_queue *queue)
{
	uint64_t until_ns = clock_monotonic_ns(&clock_system) + TURN_NS;
	struct query_list served = TAILQ_HEAD_INITIALIZER(served);
	struct queued_query *next;
	bool is_running = false;

	queue->turn++;
	for (struct queued_query *query = TAILQ_FIRST(&queue->queries);
	     query != NULL; query = next) {
		next = TAILQ_NEXT(query, link);
		if (query->phase != QUERY_RUNNING)
			try_start(query);
		else if (is_running &&
		    clock_monotonic_ns(&clock_system) >= until_ns)
			continue;
		if (query->phase == QUERY_RUNNING)
			run_slice(query);
		TAILQ_REMOVE(&queue->queries, query, link);
		if (query->ipc == NULL) {
			close_query(query);
			continue;
		}
		is_running |= query->phase == QUERY_RUNNING;
		TAILQ_INSERT_TAIL(&served, query, link);
	}
	TAILQ_CONCAT(&queue->queries, &served, link);
	return is_running;
}
