#include "frontend/redis/search/indexer_link.h"

#include <limits.h>
#include <sys/queue.h>

#include "common/base/arithmetic.h"
#include "common/base/backoff.h"
#include "common/base/check.h"
#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/base/mem_release.h"
#include "common/base/text.h"
#include "common/base/word.h"
#include "common/codec/decimal.h"
#include "common/ipc/ipc_client.h"
#include "common/loop/loop.h"
#include "common/net/stream_read_ahead.h"
#include "common/os/path.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/core/worker/front.h"
#include "common/os/clock.h"

/* When no more connections can be opened, this share is for new queries. */
#define EXPRESS_DIVISOR 4U
/* A query may keep such a connection for this long while others wait. */
#define EXPRESS_MS 500U

/* A generous estimate of a frontend's descriptors that are not connections. */
#define OTHER_DESCRIPTORS 64U
/* Connections but the first are closed if they were not used for this long. */
#define IDLE_MS 10000U

#define PAUSE_MS_MIN 2U
#define PAUSE_MS_MAX 50U

/* A query checks its deadline, its client and its worker's stop this often. */
#define POLL_MS 100U

#define DEFAULT_TIMEOUT_MS 5000U

/*
 * A client that has only closed its sending side, like `nc -N`, looks like one
 * that has left. So a query ends with its client, or with a stopping node,
 * only after this time.
 */
#define HALF_CLOSE_MS 1000U

/* The indexer may be down for this long, or late with a reply. */
#define GRACE_MS failure_timeout(SILENCE_OF_WORKER, 5000)

enum query_state {
	QUERY_QUEUED, /* for a connection */
	QUERY_SENT,
	QUERY_PAUSED,
	QUERY_ENDED,
};

struct connection {
	struct indexer_link *link;
	struct ipc_client *client;
	bool is_up;
	uint64_t incarnation; /* of the indexer */
	uint64_t used_ms;
	struct indexer_query *query; /* in flight, or NULL */
};

struct indexer_link {
	struct front *front;
	struct connection connections[SEARCH_CONNECTIONS_MAX];
	unsigned connection_count;
	unsigned up_count;
	uint64_t lost_ms; /* when a connection was last lost */
	struct loop_timer *idle_timer;
	TAILQ_HEAD(query_list, indexer_query) queue;
	unsigned queued_count;
};

struct indexer_query {
	struct indexer_link *link;
	const struct session *session;
	void (*on_done)(void *context);
	void *context;
	struct search_requests requests;
	struct arena memory; /* of the requests */
	enum query_state state;
	TAILQ_ENTRY(indexer_query) queue_link; /* while QUEUED */
	struct connection *connection; /* while SENT */
	struct loop_timer *timer;
	uint64_t begun_ms;
	uint64_t fresh_ns;
	uint64_t timeout_ms;
	uint64_t pause_ms;
	bool was_sent;
	bool is_displaced; /* it may use no express connection */
	bool is_unanswered; /* the indexer was down or silent for too long */
	uint64_t lost_incarnation; /* the indexer that died with it; or 0 */
	struct indexer_result result;
};

static void dispatch_queries(struct indexer_link *link);

static uint64_t
waited_ms(const struct indexer_query *query)
{
	return loop_now_ms(query->link->front->loop) - query->begun_ms;
}

static void
move_query(struct indexer_query *query, enum query_state state)
{
	struct indexer_link *link = query->link;

	if (query->state == QUERY_QUEUED) {
		TAILQ_REMOVE(&link->queue, query, queue_link);
		link->queued_count--;
	} else if (query->state == QUERY_SENT) {
		query->connection->query = NULL;
	}
	query->state = state;
	if (state == QUERY_QUEUED) {
		TAILQ_INSERT_TAIL(&link->queue, query, queue_link);
		link->queued_count++;
	}
}

/* Reports the result from the timer, when no caller is using the queue. */
static void
end_query(struct indexer_query *query)
{
	move_query(query, QUERY_ENDED);
	query->result.waited_ms = waited_ms(query);
	if (query->result.error.code != STATUS_CONFLICT)
		tally_query(&query->link->front->tally, query->is_unanswered);
	loop_timer_start(query->timer, 0);
}

static void
fail_query(struct indexer_query *query, enum status status, const char *reason)
{
	error_set(&query->result.error, status, "%s", reason);
	end_query(query);
}

static void
pause_query(struct indexer_query *query)
{
	move_query(query, QUERY_PAUSED);
	loop_timer_start(query->timer, query->pause_ms);
	query->pause_ms =
	    backoff_next(query->pause_ms, PAUSE_MS_MIN, PAUSE_MS_MAX);
}

static bool
is_overdue(const struct indexer_query *query)
{
	return waited_ms(query) > query->timeout_ms + GRACE_MS;
}

/* Connections */

static void
on_ready(void *context, uint64_t incarnation)
{
	struct connection *connection = context;

	connection->is_up = true;
	connection->incarnation = incarnation;
	connection->link->up_count++;
	dispatch_queries(connection->link);
}

static void
take_reply(
    struct indexer_query *query, enum status status, struct slice payload)
{
	struct indexer_result *result = &query->result;

	if (status == STATUS_BUSY) {
		pause_query(query);
		return;
	}
	if (status == STATUS_OK)
		mem_release_move(&result->reply, payload);
	else if (status == STATUS_CONFLICT && is_overdue(query))
		error_set(&result->error, STATUS_BUSY,
		    "the definition of the index keeps changing");
	else
		error_set(&result->error, status,
		    "the indexer refused the query: %.*s",
		    TEXT_SHOWN(payload, sizeof(result->error.text)));
	end_query(query);
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct connection *connection = context;

	take_reply(connection->query, status, payload);
	dispatch_queries(connection->link);
}

static void
on_lost(void *context)
{
	struct connection *connection = context;
	struct indexer_link *link = connection->link;
	struct indexer_query *query = connection->query;

	connection->is_up = false;
	link->up_count--;
	link->lost_ms = loop_now_ms(link->front->loop);
	if (query == NULL)
		return;
	/* The query may be the cause, so clients must not retry it either. */
	if (query->lost_incarnation != 0 &&
	    query->lost_incarnation != connection->incarnation) {
		fail_query(query, STATUS_IO,
		    "the indexer exited twice during this query; see the "
		    "node's log");
		return;
	}
	query->lost_incarnation = connection->incarnation;
	pause_query(query);
}

static enum status
open_connection(
    struct indexer_link *link, struct connection *connection, struct error *err)
{
	char path[PATH_BYTES_MAX];
	const struct ipc_client_options options = {.path = path,
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = connection};

	path_join(path,
	    settings_string(link->front->settings, CONFIG_RUNTIME_DIR),
	    SEARCH_SOCKET_NAME);
	*connection = (struct connection){
	    .link = link, .used_ms = loop_now_ms(link->front->loop)};
	return ipc_client_create(
	    link->front->loop, &options, &connection->client, err);
}

/* The indexer ends a query whose connection is closed. */
static void
cancel_query(struct indexer_query *query)
{
	struct connection *connection = query->connection;
	struct indexer_link *link = query->link;
	bool is_sent = query->state == QUERY_SENT;
	struct error err;

	move_query(query, QUERY_ENDED);
	if (!is_sent)
		return;
	ipc_client_close(connection->client);
	link->up_count--;
	link->lost_ms = loop_now_ms(link->front->loop);
	/* Only a bad path fails, and this one has worked. */
	CHECK(open_connection(link, connection, &err) == STATUS_OK);
}

static enum status
add_connection(struct indexer_link *link, struct error *err)
{
	if (open_connection(link, &link->connections[link->connection_count],
		err) != STATUS_OK)
		return err->code;
	if (++link->connection_count == 2)
		loop_timer_start(link->idle_timer, IDLE_MS);
	return STATUS_OK;
}

/*
 * The indexer has the same limit on descriptors as this worker. It needs them
 * for the workers of both ports, and for their successors in a handover.
 */
static bool
may_add_connection(const struct indexer_link *link)
{
	unsigned count = link->connection_count;
	const struct front *front = link->front;
	uint64_t limit;
	uint64_t workers;

	if (count < SEARCH_CONNECTIONS_ASSURED)
		return true;
	limit = net_connections_max(UINT_MAX);
	workers = settings_u64_or(front->settings, DERIVED_WORKERS, 1);
	return count < SEARCH_CONNECTIONS_MAX &&
	    count < u64_min(limit / 4, SEARCH_PORT_CONNECTIONS) / workers &&
	    net_stream_count(front->net) + count + OTHER_DESCRIPTORS < limit;
}

/* The express connections are the last ones. */
static bool
is_express(const struct connection *connection)
{
	const struct indexer_link *link = connection->link;
	unsigned count = link->connection_count;

	return connection >=
	    link->connections + count - count / EXPRESS_DIVISOR &&
	    !may_add_connection(link);
}

/* One connection is enough to notice the start of an indexer that is down. */
static bool
needs_connection(const struct indexer_link *link)
{
	unsigned count = link->connection_count;

	if (link->queued_count <= count - link->up_count ||
	    (count > 0 && link->up_count == 0))
		return false;
	return may_add_connection(link);
}

/* Queries take the first free connection, so the idle ones are the last. */
static void
close_idle_connections(void *context)
{
	struct indexer_link *link = context;
	uint64_t now_ms = loop_now_ms(link->front->loop);

	while (link->connection_count > 1) {
		struct connection *last =
		    &link->connections[link->connection_count - 1];

		if (now_ms < last->used_ms + IDLE_MS ||
		    link->queued_count > 0 ||
		    (last->is_up && !ipc_client_is_ready(last->client))) {
			loop_timer_start(link->idle_timer, IDLE_MS);
			return;
		}
		ipc_client_close(last->client);
		link->up_count -= last->is_up;
		link->connection_count--;
	}
}

static void
send_query(struct connection *connection, struct indexer_query *query)
{
	struct buffer payload = {0};

	move_query(query, QUERY_SENT);
	query->connection = connection;
	query->was_sent = true;
	connection->query = query;
	connection->used_ms = loop_now_ms(query->link->front->loop);
	for (size_t i = 0; i < query->requests.count; i++) {
		struct search_request *request = &query->requests.all[i];

		request->waited_ms = waited_ms(query);
		request->fresh_ns = query->fresh_ns;
		search_request_encode(&payload, request);
	}
	ipc_client_send(connection->client, IPC_SEARCH, buffer_slice(&payload));
	buffer_deinit(&payload);
}

/*
 * Prefers the newest query that was never sent, which thus passes a backlog of
 * long ones. The other connections serve the oldest. May return NULL.
 */
static struct indexer_query *
find_express_query(struct indexer_link *link)
{
	struct indexer_query *oldest = NULL;
	struct indexer_query *query;

	TAILQ_FOREACH_REVERSE(query, &link->queue, query_list, queue_link)
	{
		if (!query->was_sent)
			return query;
		if (!query->is_displaced)
			oldest = query;
	}
	return oldest;
}

static void
dispatch_queries(struct indexer_link *link)
{
	struct indexer_query *query = TAILQ_FIRST(&link->queue);

	for (unsigned i = 0; query != NULL && i < link->connection_count; i++) {
		struct connection *connection = &link->connections[i];

		if (!ipc_client_is_ready(connection->client))
			continue;
		if (is_express(connection))
			query = find_express_query(link);
		if (query == NULL)
			return;
		send_query(connection, query);
		query = TAILQ_FIRST(&link->queue);
	}
	/* Each takes several turns of a busy indexer, so they open together. */
	while (query != NULL && needs_connection(link))
		if (add_connection(link, &query->result.error) != STATUS_OK) {
			end_query(query);
			return;
		}
}

struct indexer_link *
indexer_link_create(struct front *front)
{
	struct indexer_link *link = mem_new(sizeof(*link));

	link->front = front;
	link->idle_timer =
	    loop_timer_create(front->loop, close_idle_connections, link);
	TAILQ_INIT(&link->queue);
	return link;
}

void
indexer_link_close(struct indexer_link *link)
{
	if (link == NULL)
		return;
	for (unsigned i = 0; i < link->connection_count; i++)
		ipc_client_close(link->connections[i].client);
	loop_timer_close(link->idle_timer);
	mem_free(link);
}

/* Queries */

static void
queue_query(struct indexer_query *query)
{
	move_query(query, QUERY_QUEUED);
	loop_timer_start(query->timer, POLL_MS);
	dispatch_queries(query->link);
}

static void
give_up(struct indexer_query *query, enum status status, const char *reason)
{
	cancel_query(query);
	fail_query(query, status, reason);
}

static void
give_up_on_indexer(
    struct indexer_query *query, enum status status, const char *reason)
{
	query->is_unanswered = true;
	give_up(query, status, reason);
}

/* A cursor's read consumes rows, so it cannot start again. */
static bool
must_give_way(const struct indexer_query *query)
{
	const struct connection *connection = query->connection;
	enum search_verb verb = query->requests.all[0].verb;

	return query->state == QUERY_SENT && verb != SEARCH_CURSOR_READ &&
	    verb != SEARCH_CURSOR_DEL &&
	    loop_now_ms(query->link->front->loop) - connection->used_ms >=
	    EXPRESS_MS &&
	    is_express(connection) && find_express_query(query->link) != NULL;
}

static void
displace_query(struct indexer_query *query)
{
	cancel_query(query);
	query->is_displaced = true;
	queue_query(query);
}

static bool
is_crowded_out(const struct indexer_query *query)
{
	return query->is_displaced && query->state == QUERY_QUEUED &&
	    waited_ms(query) > query->timeout_ms;
}

/* FT.DROPINDEX DD is a write, and finishes without its client. */
static bool
is_connection_ending(const struct indexer_query *query)
{
	const struct session *session = query->session;

	return query->requests.all[0].verb != SEARCH_DOCUMENTS &&
	    waited_ms(query) >= HALF_CLOSE_MS &&
	    (session->stream == NULL || session_stop_is_final(session) ||
		stream_seek_peer_end(session->stream));
}

static void
on_timer(void *context)
{
	struct indexer_query *query = context;
	const struct indexer_link *link = query->link;
	uint64_t down_ms = loop_now_ms(link->front->loop) -
	    u64_max(link->lost_ms, query->begun_ms);

	if (query->state == QUERY_ENDED)
		query->on_done(query->context);
	else if (session_stop_interrupts(query->session))
		give_up(
		    query, STATUS_SHUTDOWN, "this worker is being restarted");
	else if (is_connection_ending(query))
		give_up(query, STATUS_UNAVAILABLE,
		    "the query was ended because its client has closed the "
		    "connection, or the node stops");
	else if (link->up_count == 0 && down_ms > GRACE_MS)
		give_up_on_indexer(query, STATUS_UNAVAILABLE,
		    "the indexer is down; see the node's log");
	else if (is_crowded_out(query))
		fail_query(query, STATUS_BUSY,
		    "too many long queries are running; this one has waited "
		    "for its whole TIMEOUT");
	else if (is_overdue(query))
		give_up_on_indexer(query, STATUS_TIMEOUT,
		    "the indexer did not answer in time");
	else if (must_give_way(query))
		displace_query(query);
	else if (query->state == QUERY_PAUSED)
		queue_query(query);
	else
		loop_timer_start(query->timer, POLL_MS);
}

/*
 * Returns an upper bound of the query's TIMEOUT. Only the indexer parses the
 * arguments, so the word may also be the name of a field or a parameter.
 */
static uint64_t
find_timeout_ms(const struct search_request *request)
{
	uint64_t longest = DEFAULT_TIMEOUT_MS;
	int64_t ms;

	for (size_t i = 1; i < request->word_count; i++)
		if (slice_is_word(request->words[i - 1], "TIMEOUT") &&
		    decimal_parse(request->words[i], &ms) && ms >= 0)
			longest = u64_max(longest,
			    ms > 0 ? (uint64_t)ms
				   : request->request_timeout_ms);
	return longest;
}

static void
copy_request(struct indexer_query *query, const struct search_request *request,
    struct search_request *out)
{
	struct slice *words =
	    arena_new(&query->memory, request->word_count * sizeof(*words));

	for (size_t i = 0; i < request->word_count; i++)
		words[i] = arena_dup(&query->memory, request->words[i]);
	*out = *request;
	out->index = arena_dup(&query->memory, request->index);
	out->words = words;
	out->request_timeout_ms = query->link->front->limits.request_ms;
	query->timeout_ms = u64_max(query->timeout_ms, find_timeout_ms(out));
}

static enum status
copy_requests(struct indexer_query *query,
    const struct search_request *requests, size_t count, struct error *err)
{
	size_t size = 0;

	for (size_t i = 0; i < count; i++) {
		/* A message has room for one name beyond the limit. */
		size += i > 0 ? requests[i].index.size : 0;
		for (size_t j = 0; j < requests[i].word_count; j++)
			size +=
			    sizeof(struct slice) + requests[i].words[j].size;
	}
	if (size > SEARCH_REQUEST_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "the arguments of %s have at most %u MiB%s",
		    count > 1 ? "the queries of a MULTI" : "a query",
		    SEARCH_REQUEST_BYTES_MAX >> 20,
		    count > 1 ? "; use a pipeline without it" : "");
	query->requests = (struct search_requests){
	    arena_new(&query->memory, count * sizeof(*requests)), count};
	for (size_t i = 0; i < count; i++)
		copy_request(query, &requests[i], &query->requests.all[i]);
	return STATUS_OK;
}

struct indexer_query *
indexer_query_start(struct indexer_link *link,
    const struct search_request *request, const struct session *session,
    void (*on_done)(void *context), void *context)
{
	return indexer_query_start_all(
	    link, request, 1, session, on_done, context);
}

struct indexer_query *
indexer_query_start_all(struct indexer_link *link,
    const struct search_request *requests, size_t count,
    const struct session *session, void (*on_done)(void *context),
    void *context)
{
	struct indexer_query *query = mem_new(sizeof(*query));
	struct loop *loop = link->front->loop;

	*query = (struct indexer_query){.link = link,
	    .session = session,
	    .on_done = on_done,
	    .context = context,
	    .state = QUERY_PAUSED,
	    .timer = loop_timer_create(loop, on_timer, query),
	    .begun_ms = loop_now_ms(loop) - requests->waited_ms,
	    .fresh_ns = clock_monotonic_ns(&clock_system),
	    .pause_ms = PAUSE_MS_MIN};
	if (copy_requests(query, requests, count, &query->result.error) ==
	    STATUS_OK)
		queue_query(query);
	else
		end_query(query);
	return query;
}

const struct indexer_result *
indexer_query_result(const struct indexer_query *query)
{
	return query->state == QUERY_ENDED ? &query->result : NULL;
}

void
indexer_query_close(struct indexer_query *query)
{
	if (query == NULL)
		return;
	cancel_query(query);
	loop_timer_close(query->timer);
	buffer_deinit(&query->result.reply);
	arena_deinit(&query->memory);
	mem_free(query);
}
