#include "frontend/http/bridge/bridge.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/base/memory_budget.h"
#include "common/base/text.h"
#include "common/base/limits.h"
#include "common/loop/loop.h"
#include "common/net/spool_file.h"
#include "common/net/stream.h"
#include "common/net/stream_read_ahead.h"
#include "common/worker/settings.h"
#include "frontend/core/bridge_port.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_stop.h"
#include "frontend/http/bridge/reply_scanner.h"
#include "common/protocols/resp/bridge_format.h"

/* How often a request looks for a worker, or a large reply for memory. */
#define RETRY_MS 5U

/* A link that was idle for one to two such periods is closed. */
#define IDLE_MS 5000U

/* After this much silence, a link checks its client and gives way to others. */
#define SILENCE_MS 100U

/* Other large replies wait while a link discards, so that must end too. */
#define DISCARDED_BYTES_MAX (512U << 20)

#define RECEIVE_BYTES_MIN 4096U
#define RECEIVE_BYTES_MAX (1U << 20)

/*
 * Writes can wait for long: in a pause, for scripts, or for pacing. Reads can
 * wait for a majority or an index, which is when the status is wanted.
 */
enum lane_kind {
	LANE_STATUS,
	LANE_READS,
	LANE_WRITES,
	LANE_COUNT
};

static const unsigned links_max[LANE_COUNT] = {
    [LANE_STATUS] = 8, [LANE_READS] = 128, [LANE_WRITES] = 128};

struct lane {
	TAILQ_HEAD(, bridge_exchange) queue;
	unsigned busy_count;
	bool has_large_link; /* one with over LARGE_REPLY_BYTES of replies */
};

struct bridge_link {
	struct bridge *bridge;
	int fd;
	struct loop_watch *watch;
	unsigned interest;
	bool was_used; /* since the last check for idle links */
	bool is_half_closed; /* its client has left, or the node stops */
	TAILQ_ENTRY(bridge_link) list_link; /* in `idle` or in `paused` */
	TAILQ_ENTRY(bridge_link) busy_link;
	/* Of its exchange, which is NULL while the link is idle: */
	struct bridge_exchange *exchange;
	size_t sent_bytes;
	struct reply_scanner scanner;
	bool is_accepted;
	bool is_large;
	bool is_paused; /* until it may be large */
	uint64_t received_ms;
	struct spool_buffer *spooled; /* in place of its replies; or NULL */
};

TAILQ_HEAD(link_list, bridge_link);

struct bridge {
	struct front *front;
	unsigned worker; /* the TCP worker for new links */
	unsigned link_count;
	int fd_end; /* the descriptors from here on are kept for files */
	struct link_list idle; /* the last one used is first */
	struct link_list busy;
	struct link_list paused;
	struct lane lanes[LANE_COUNT];
	struct loop_task dispatch;
	struct loop_timer *retry_timer;
	struct loop_timer *idle_timer;
	struct loop_timer *silence_timer;
};

static void on_link_ready(void *context, unsigned ready);

size_t
bridge_reply_bytes_max(void)
{
	return memory_budget(BUDGET_BRIDGED_REPLIES, REPLY_BYTES_MAX);
}

static struct lane *
lane_of(struct bridge *bridge, const struct bridge_exchange *exchange)
{
	if (exchange->is_status)
		return &bridge->lanes[LANE_STATUS];
	return &bridge->lanes[exchange->only_reads ? LANE_READS : LANE_WRITES];
}

/* Links */

static void
update_interest(struct bridge_link *link)
{
	unsigned interest = link->is_paused ? 0 : LOOP_READ;

	if (link->exchange != NULL &&
	    link->sent_bytes < buffer_size(&link->exchange->request))
		interest |= LOOP_WRITE;
	if (interest != link->interest)
		loop_watch_set(link->watch, interest);
	link->interest = interest;
}

static void
choose_next_worker(struct bridge *bridge)
{
	bridge->worker = (bridge->worker + 1) %
	    (unsigned)settings_u64(bridge->front->settings, CONFIG_TCP_WORKERS);
}

int
bridge_connect(struct bridge *bridge, bool is_essential)
{
	int fd;

	choose_next_worker(bridge);
	fd = bridge_port_connect(bridge->front, bridge->worker);
	if (fd < bridge->fd_end || is_essential)
		return fd;
	close(fd);
	return -1;
}

/* Each lane gets one link, even if descriptors are short. May return NULL. */
static struct bridge_link *
open_link(struct bridge *bridge, const struct lane *lane)
{
	int fd = bridge_connect(bridge, lane->busy_count == 0);
	struct bridge_link *link;

	if (fd < 0)
		return NULL;
	link = mem_new(sizeof(*link));
	link->bridge = bridge;
	link->fd = fd;
	link->watch =
	    loop_watch_create(bridge->front->loop, fd, on_link_ready, link);
	bridge->link_count++;
	if (!loop_timer_is_running(bridge->idle_timer))
		loop_timer_start(bridge->idle_timer, IDLE_MS);
	return link;
}

/* Makes a link idle, and returns its exchange. */
static struct bridge_exchange *
release_link(struct bridge_link *link)
{
	struct bridge_exchange *exchange = link->exchange;
	struct bridge *bridge = link->bridge;
	struct lane *lane = lane_of(bridge, exchange);

	if (link->is_paused)
		TAILQ_REMOVE(&bridge->paused, link, list_link);
	if (link->is_large || !TAILQ_EMPTY(&lane->queue))
		loop_defer(bridge->front->loop, &bridge->dispatch);
	if (link->is_large)
		lane->has_large_link = false;
	spool_buffer_close(link->spooled);
	link->spooled = NULL;
	lane->busy_count--;
	TAILQ_REMOVE(&bridge->busy, link, busy_link);
	link->is_large = link->is_paused = false;
	link->exchange = NULL;
	exchange->link = NULL;
	TAILQ_INSERT_HEAD(&bridge->idle, link, list_link);
	return exchange;
}

static void
close_idle_link(struct bridge_link *link)
{
	TAILQ_REMOVE(&link->bridge->idle, link, list_link);
	link->bridge->link_count--;
	loop_watch_close(link->watch);
	close(link->fd);
	mem_free(link);
}

/* Closes a busy link, and returns its exchange. */
static struct bridge_exchange *
abort_link(struct bridge_link *link)
{
	struct bridge_exchange *exchange = release_link(link);

	close_idle_link(link);
	return exchange;
}

static void
on_idle_check(void *context)
{
	struct bridge *bridge = context;
	struct bridge_link *next = TAILQ_FIRST(&bridge->idle);

	while (next != NULL) {
		struct bridge_link *link = next;

		next = TAILQ_NEXT(link, list_link);
		if (link->was_used)
			link->was_used = false;
		else
			close_idle_link(link);
	}
	if (bridge->link_count > 0)
		loop_timer_start(bridge->idle_timer, IDLE_MS);
}

/* Exchanges */

static uint8_t *
start_byte(struct bridge_exchange *exchange)
{
	return exchange->request.data + exchange->request.start;
}

static void
fail_exchange(
    struct bridge_exchange *exchange, enum status status, const char *reason)
{
	(void)error_set(&exchange->error, status, "%s", reason);
	exchange->on_done(exchange);
}

static void
retry_soon(struct bridge *bridge)
{
	if (!loop_timer_is_running(bridge->retry_timer))
		loop_timer_start(bridge->retry_timer, RETRY_MS);
}

/*
 * A stopping worker closes its idle links, perhaps while a request is on its
 * way. Only the absence of a confirmation proves that nothing has run. A read
 * does without one at first, which saves a packet. Its second attempt has one,
 * so a read that crashes the worker is not repeated for ever.
 */
static void
on_link_lost(struct bridge_link *link)
{
	struct bridge *bridge = link->bridge;
	bool is_accepted = link->is_accepted;
	bool is_large = link->is_large;
	struct bridge_exchange *exchange = abort_link(link);

	/* The next link with the turn must not wait for these replies. */
	if (is_large) {
		buffer_deinit(&exchange->replies);
		session_replies_release(exchange->session);
	}
	if (is_accepted && *start_byte(exchange) == BRIDGE_START_CONFIRMED) {
		exchange->may_have_run = true;
		fail_exchange(exchange, STATUS_UNAVAILABLE,
		    "the connection to the worker that ran the command was "
		    "lost");
		return;
	}
	*start_byte(exchange) = BRIDGE_START_CONFIRMED;
	exchange->is_queued = true;
	TAILQ_INSERT_HEAD(
	    &lane_of(bridge, exchange)->queue, exchange, queue_link);
	retry_soon(bridge);
}

/* After an error the reading side finds the end, and all replies before it. */
static void
send_request(struct bridge_link *link)
{
	struct slice rest = text_behind(
	    buffer_slice(&link->exchange->request), link->sent_bytes);
	ssize_t size = send(link->fd, rest.data, rest.size, MSG_NOSIGNAL);

	if (size >= 0) {
		link->sent_bytes += (size_t)size;
	} else if (errno != EAGAIN && errno != EINTR) {
		link->sent_bytes += rest.size;
		(void)shutdown(link->fd, SHUT_WR);
	}
	update_interest(link);
}

static void
begin_exchange(struct bridge_link *link, struct bridge_exchange *exchange)
{
	link->exchange = exchange;
	lane_of(link->bridge, exchange)->busy_count++;
	TAILQ_INSERT_TAIL(&link->bridge->busy, link, busy_link);
	if (!loop_timer_is_running(link->bridge->silence_timer))
		loop_timer_start(link->bridge->silence_timer, SILENCE_MS);
	link->received_ms = loop_now_ms(link->bridge->front->loop);
	link->was_used = true;
	link->sent_bytes = 0;
	link->scanner =
	    (struct reply_scanner){.bytes_max = bridge_reply_bytes_max(),
		.awaited_replies = exchange->command_count + 1,
		.awaits_exec = exchange->ends_with_exec};
	link->is_accepted = false;
	exchange->link = link;
	buffer_clear(&exchange->replies, LARGE_REPLY_BYTES);
	send_request(link);
}

/* A worker that is full or wants a login sends an error, and closes. */
static enum resp_read
scan_acceptance(struct bridge_link *link)
{
	struct buffer *replies = &link->exchange->replies;
	struct slice accepted = slice_of_string(BRIDGE_ACCEPTED);

	if (!slice_starts_with(buffer_slice(replies), accepted))
		return slice_starts_with(accepted, buffer_slice(replies))
		    ? RESP_READ_INCOMPLETE
		    : RESP_READ_MALFORMED;
	link->is_accepted = true;
	buffer_consume(replies, accepted.size);
	return RESP_READ_OK;
}

static enum resp_read
scan_replies(struct bridge_link *link)
{
	enum resp_read read =
	    link->is_accepted ? RESP_READ_OK : scan_acceptance(link);

	return read == RESP_READ_OK
	    ? reply_scanner_scan(&link->scanner, &link->exchange->replies)
	    : read;
}

/*
 * Returns true if the link may read on. Large replies take turns, and wait
 * while the responses that clients have not read use up their quota.
 */
static bool
claim_memory(struct bridge_link *link)
{
	struct session *session = link->exchange->session;
	struct lane *lane = lane_of(link->bridge, link->exchange);

	/* The turn comes first, or its holder could wait for this claim. */
	if (!link->is_large && lane->has_large_link)
		return false;
	link->is_large = lane->has_large_link = true;
	return session->stream == NULL ||
	    session_reserve_reply(session,
		buffer_size(&link->exchange->replies) +
		    spool_buffer_size(link->spooled));
}

static void
pause_link(struct bridge_link *link)
{
	link->is_paused = true;
	TAILQ_INSERT_TAIL(&link->bridge->paused, link, list_link);
	update_interest(link);
	retry_soon(link->bridge);
}

/* Gives up the link's turn and memory, if the spool has room. */
static void
spool_replies(struct bridge_link *link)
{
	struct bridge_exchange *exchange = link->exchange;
	struct spool_buffer *spooled =
	    spool_buffer_create(link->bridge->front->spool);

	if (spooled == NULL ||
	    !spool_buffer_append(spooled, buffer_slice(&exchange->replies))) {
		spool_buffer_close(spooled);
		return;
	}
	link->spooled = spooled;
	link->is_large = false;
	lane_of(link->bridge, exchange)->has_large_link = false;
	buffer_deinit(&exchange->replies);
	session_replies_release(exchange->session);
}

/* Returns false if the link must wait, or has been closed. */
static bool
restore_replies(struct bridge_link *link)
{
	if (link->is_paused)
		return false;
	if (!claim_memory(link)) {
		pause_link(link);
		return false;
	}
	while (spool_buffer_size(link->spooled) > 0) {
		struct slice bytes = spool_buffer_read(link->spooled);

		if (bytes.size == 0) {
			on_link_lost(link);
			return false;
		}
		buffer_append_slice(&link->exchange->replies, bytes);
		spool_buffer_consume(link->spooled, bytes.size);
	}
	spool_buffer_close(link->spooled);
	link->spooled = NULL;
	return true;
}

/* The TCP worker then ends a query, and still finishes the writes. */
static void
pass_on_client_end(struct bridge_link *link)
{
	const struct bridge_exchange *exchange = link->exchange;
	struct stream *client = exchange->session->stream;

	if (link->is_half_closed ||
	    link->sent_bytes < buffer_size(&exchange->request) ||
	    (client != NULL && !session_stop_is_final(exchange->session) &&
		!stream_seek_peer_end(client)))
		return;
	link->is_half_closed = true;
	(void)shutdown(link->fd, SHUT_WR);
}

/*
 * After a large reply, the next command of a pipeline may wait for long, as in
 * a CLIENT PAUSE. Other large replies must not wait with it.
 */
static void
on_silence_check(void *context)
{
	struct bridge *bridge = context;
	uint64_t now_ms = loop_now_ms(bridge->front->loop);
	bool is_contended = !TAILQ_EMPTY(&bridge->paused) ||
	    memory_quota_has_waiting(&bridge->front->replies);
	struct bridge_link *link;

	TAILQ_FOREACH(link, &bridge->busy, busy_link) {
		if (link->is_paused)
			link->received_ms = now_ms;
		if (now_ms - link->received_ms < SILENCE_MS)
			continue;
		pass_on_client_end(link);
		if (is_contended && link->is_large && link->spooled == NULL)
			spool_replies(link);
	}
	if (!TAILQ_EMPTY(&bridge->busy))
		loop_timer_start(bridge->silence_timer, SILENCE_MS);
}

static void
await_more(struct bridge_link *link)
{
	size_t size = buffer_size(&link->exchange->replies);

	if (link->scanner.discarded_bytes > DISCARDED_BYTES_MAX) {
		link->exchange->may_have_run = true;
		fail_exchange(abort_link(link), STATUS_LIMITED,
		    "the results are far too large, and later commands may not "
		    "have run: request less at a time");
	} else if (size > LARGE_REPLY_BYTES && !link->is_paused &&
	    !claim_memory(link)) {
		pause_link(link);
	}
}

static void
receive_replies(struct bridge_link *link)
{
	struct bridge_exchange *exchange = link->exchange;
	struct buffer *replies = &exchange->replies;
	size_t expected = buffer_size(replies) + link->scanner.skipped_bytes;
	size_t room = u64_min(u64_max(RECEIVE_BYTES_MIN, expected),
	    link->is_large ? RECEIVE_BYTES_MAX : LARGE_REPLY_BYTES);
	ssize_t size = recv(link->fd, buffer_reserve(replies, room), room, 0);

	if (size < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	link->received_ms = loop_now_ms(link->bridge->front->loop);
	if (size > 0)
		buffer_commit(replies, (size_t)size);
	switch (size > 0 ? scan_replies(link) : RESP_READ_MALFORMED) {
	case RESP_READ_OK:
		(void)release_link(link);
		if (link->is_half_closed)
			close_idle_link(link);
		exchange->on_done(exchange);
		break;
	case RESP_READ_INCOMPLETE:
		await_more(link);
		break;
	case RESP_READ_MALFORMED:
		on_link_lost(link);
	}
}

static void
on_link_ready(void *context, unsigned ready)
{
	struct bridge_link *link = context;

	/* Nothing arrives on an idle link but its end. */
	if (link->exchange == NULL)
		close_idle_link(link);
	else if ((ready & LOOP_READ) == 0)
		send_request(link);
	else if (link->spooled == NULL || restore_replies(link))
		receive_replies(link);
}

/* The queues */

static void
resume_paused(struct bridge *bridge)
{
	struct bridge_link *next = TAILQ_FIRST(&bridge->paused);

	while (next != NULL) {
		struct bridge_link *link = next;

		next = TAILQ_NEXT(link, list_link);
		if (!claim_memory(link))
			continue;
		TAILQ_REMOVE(&bridge->paused, link, list_link);
		link->is_paused = false;
		update_interest(link);
	}
}

static struct bridge_link *
find_link(struct bridge *bridge, enum lane_kind kind)
{
	struct bridge_link *link = TAILQ_FIRST(&bridge->idle);

	if (bridge->lanes[kind].busy_count == links_max[kind])
		return NULL;
	if (link == NULL)
		return open_link(bridge, &bridge->lanes[kind]);
	TAILQ_REMOVE(&bridge->idle, link, list_link);
	return link;
}

static void
dispatch_lane(struct bridge *bridge, enum lane_kind kind)
{
	uint64_t now_ms = loop_now_ms(bridge->front->loop);
	struct lane *lane = &bridge->lanes[kind];
	struct bridge_exchange *exchange;

	while ((exchange = TAILQ_FIRST(&lane->queue)) != NULL) {
		bool is_late = now_ms >= exchange->deadline_ms;
		struct bridge_link *link =
		    is_late ? NULL : find_link(bridge, kind);

		if (link == NULL && !is_late)
			break;
		TAILQ_REMOVE(&lane->queue, exchange, queue_link);
		exchange->is_queued = false;
		if (link != NULL)
			begin_exchange(link, exchange);
		else
			fail_exchange(exchange, STATUS_UNAVAILABLE,
			    "no TCP worker has accepted the command in time");
	}
	if (!TAILQ_EMPTY(&lane->queue))
		retry_soon(bridge);
}

static void
dispatch_queues(void *context)
{
	struct bridge *bridge = context;

	resume_paused(bridge);
	for (enum lane_kind kind = 0; kind < LANE_COUNT; kind++)
		dispatch_lane(bridge, kind);
	if (!TAILQ_EMPTY(&bridge->paused))
		retry_soon(bridge);
}

void
bridge_start(struct bridge *bridge, struct bridge_exchange *exchange)
{
	struct front *front = bridge->front;

	*start_byte(exchange) =
	    exchange->only_reads ? BRIDGE_START : BRIDGE_START_CONFIRMED;
	exchange->error.code = STATUS_OK;
	exchange->may_have_run = false;
	exchange->deadline_ms =
	    loop_now_ms(front->loop) + front->limits.park_ms;
	exchange->is_queued = true;
	TAILQ_INSERT_TAIL(
	    &lane_of(bridge, exchange)->queue, exchange, queue_link);
	loop_defer(front->loop, &bridge->dispatch);
}

void
bridge_cancel(struct bridge *bridge, struct bridge_exchange *exchange)
{
	if (exchange->is_queued)
		TAILQ_REMOVE(
		    &lane_of(bridge, exchange)->queue, exchange, queue_link);
	exchange->is_queued = false;
	if (exchange->link != NULL)
		(void)abort_link(exchange->link);
}

struct bridge *
bridge_create(struct front *front)
{
	struct bridge *bridge = mem_new(sizeof(*bridge));
	const char *name = settings_string(front->settings, DERIVED_NAME);

	bridge->front = front;
	bridge->fd_end = (int)net_connections_max(UINT_MAX);
	bridge->worker = (unsigned)strtoul(strrchr(name, '-') + 1, NULL, 10);
	TAILQ_INIT(&bridge->idle);
	TAILQ_INIT(&bridge->busy);
	TAILQ_INIT(&bridge->paused);
	for (size_t i = 0; i < LANE_COUNT; i++)
		TAILQ_INIT(&bridge->lanes[i].queue);
	bridge->dispatch =
	    (struct loop_task){.run = dispatch_queues, .context = bridge};
	bridge->retry_timer =
	    loop_timer_create(front->loop, dispatch_queues, bridge);
	bridge->idle_timer =
	    loop_timer_create(front->loop, on_idle_check, bridge);
	bridge->silence_timer =
	    loop_timer_create(front->loop, on_silence_check, bridge);
	return bridge;
}

void
bridge_close(struct bridge *bridge)
{
	while (!TAILQ_EMPTY(&bridge->idle))
		close_idle_link(TAILQ_FIRST(&bridge->idle));
	loop_task_cancel(bridge->front->loop, &bridge->dispatch);
	loop_timer_close(bridge->retry_timer);
	loop_timer_close(bridge->idle_timer);
	loop_timer_close(bridge->silence_timer);
	mem_free(bridge);
}
