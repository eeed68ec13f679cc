#include "frontend/http/bridge/subscribe_route.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/handover/state_coder.h"
#include "common/loop/loop.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/session/session.h"
#include "frontend/http/bridge/bridged_call.h"
#include "frontend/http/bridge/command_path.h"
#include "frontend/http/bridge/error_status.h"
#include "frontend/http/bridge/message_events.h"

/* The pause before another link is opened. */
#define RETRY_MS 50U

/* Proxies and clients close a response that is silent for a minute or so. */
#define HEARTBEAT_MS 15000U

/* The size of a read, of an event that is sent whole, and of unread events. */
#define PIECE_BYTES (32U << 10)

/* What an idle subscription keeps of each buffer. */
#define KEPT_BYTES 1024U

enum link_state {
	LINK_DOWN,
	LINK_SENT, /* awaits BRIDGE_ACCEPTED */
	LINK_ACCEPTED, /* awaits the reply to the command */
	LINK_SUBSCRIBED,
};

struct http_subscription {
	struct session *session;
	struct bridge *bridge;
	struct stream_client client;
	struct buffer command; /* in RESP */
	bool is_chunked;
	bool has_begun; /* the head of the response is written */
	bool is_in_event;
	struct http_problem problem; /* its status is 0 until it fails */
	struct loop_timer *timer; /* for a retry, the deadline or a heartbeat */
	uint64_t deadline_ms; /* for LINK_SUBSCRIBED */
	/* Of the current link: */
	enum link_state state;
	int fd;
	struct loop_watch *watch;
	struct buffer request; /* the part that is not sent yet */
	struct buffer input;
	struct message_events converter;
	struct buffer event; /* the part that the client does not have yet */
};

static void on_link_ready(void *context, unsigned ready);

/* The response */

static bool
has_client(const struct http_subscription *subscription)
{
	const struct stream *stream = subscription->session->stream;

	return stream != NULL && !stream_is_ending(stream);
}

/* Empty bytes end a chunked response. */
static void
send_chunk(struct http_subscription *subscription, struct slice bytes)
{
	struct session *session = subscription->session;
	struct buffer *out = stream_output(session->stream);

	if (subscription->is_chunked)
		buffer_printf(out, "%zx\r\n", bytes.size);
	(void)session_push(session, bytes);
	if (subscription->is_chunked)
		buffer_append(stream_output(session->stream), "\r\n", 2);
}

/* The event has the fields of a message, or Upstash's client would drop it. */
static void
end_response(struct http_subscription *subscription, const char *reason)
{
	struct buffer event = {0};

	/* A client discards the incomplete event at the end of a response. */
	if (subscription->is_in_event)
		return;
	buffer_printf(&event, "data: error,,%s\n\n", reason);
	send_chunk(subscription, buffer_slice(&event));
	send_chunk(subscription, SLICE_EMPTY);
	buffer_deinit(&event);
}

/* The link */

static void
close_link(struct http_subscription *subscription)
{
	if (subscription->state == LINK_DOWN)
		return;
	loop_watch_close(subscription->watch);
	close(subscription->fd);
	buffer_deinit(&subscription->request);
	buffer_deinit(&subscription->input);
	buffer_deinit(&subscription->event);
	subscription->converter = (struct message_events){0};
	subscription->state = LINK_DOWN;
}

/* Ends the subscription with its problem, which has been set. */
static void
fail_subscription(struct http_subscription *subscription)
{
	close_link(subscription);
	loop_timer_stop(subscription->timer);
	if (!subscription->has_begun) {
		session_wake(subscription->session);
		return;
	}
	end_response(subscription, subscription->problem.detail);
	stream_finish(subscription->session->stream);
}

static void
start_deadline(struct http_subscription *subscription)
{
	const struct front *front = subscription->session->front;

	subscription->deadline_ms =
	    loop_now_ms(front->loop) + front->limits.park_ms;
}

static void
open_link(struct http_subscription *subscription)
{
	struct bridge_head head =
	    bridged_head(subscription->session, &subscription->client);

	subscription->fd = bridge_connect(subscription->bridge, false);
	if (subscription->fd < 0)
		return;
	bridge_head_encode(&subscription->request, &head);
	buffer_append_slice(
	    &subscription->request, buffer_slice(&subscription->command));
	subscription->state = LINK_SENT;
	subscription->watch =
	    loop_watch_create(subscription->session->front->loop,
		subscription->fd, on_link_ready, subscription);
	loop_watch_set(subscription->watch, LOOP_WRITE);
}

static void
on_link_lost(struct http_subscription *subscription)
{
	if (subscription->is_in_event) {
		http_problem_set(&subscription->problem, 503,
		    "the rest of a message was lost");
		fail_subscription(subscription);
		return;
	}
	if (subscription->state == LINK_SUBSCRIBED)
		start_deadline(subscription);
	close_link(subscription);
	loop_timer_start(subscription->timer, RETRY_MS);
}

static void
on_timer(void *context)
{
	struct http_subscription *subscription = context;
	struct session *session = subscription->session;

	if (!has_client(subscription))
		return;
	if (subscription->state == LINK_SUBSCRIBED) {
		if (subscription->has_begun && !subscription->is_in_event &&
		    stream_output_waiting(session->stream) == 0)
			send_chunk(subscription, slice_of_string(":\n\n"));
		loop_timer_start(subscription->timer, HEARTBEAT_MS);
	} else if (loop_now_ms(session->front->loop) >=
	    subscription->deadline_ms) {
		http_problem_set(&subscription->problem, 503,
		    "no TCP worker has accepted the subscription in time");
		fail_subscription(subscription);
	} else {
		if (subscription->state == LINK_DOWN)
			open_link(subscription);
		loop_timer_start(subscription->timer, RETRY_MS);
	}
}

static void
send_request(struct http_subscription *subscription)
{
	struct slice rest = buffer_slice(&subscription->request);
	ssize_t size =
	    send(subscription->fd, rest.data, rest.size, MSG_NOSIGNAL);

	if (size < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	/* After an error the reading side finds the end of the link. */
	buffer_consume(
	    &subscription->request, size < 0 ? rest.size : (size_t)size);
	if (buffer_size(&subscription->request) == 0)
		loop_watch_set(subscription->watch, LOOP_READ);
}

/* Sends the whole events of the input, and any piece of a large one. */
static void
forward_events(struct http_subscription *subscription)
{
	struct stream *stream = subscription->session->stream;
	struct slice input = buffer_slice(&subscription->input);
	struct buffer *event = &subscription->event;
	enum resp_read read;
	size_t size = 0;

	while ((read = message_events_convert(
		    &subscription->converter, &input, event)) == RESP_READ_OK) {
		size = buffer_size(event);
		subscription->is_in_event = false;
	}
	if (subscription->is_in_event ||
	    buffer_size(event) - size > PIECE_BYTES) {
		size = buffer_size(event);
		subscription->is_in_event = true;
	}
	if (size > 0)
		send_chunk(
		    subscription, slice_of(buffer_slice(event).data, size));
	buffer_consume(event, size);
	buffer_consume(&subscription->input,
	    buffer_size(&subscription->input) - input.size);
	if (buffer_size(event) + input.size == 0 &&
	    !subscription->is_in_event) {
		buffer_clear(event, KEPT_BYTES);
		buffer_clear(&subscription->input, KEPT_BYTES);
	}
	if (read == RESP_READ_MALFORMED) {
		on_link_lost(subscription);
	} else if (stream_output_waiting(stream) > PIECE_BYTES) {
		loop_watch_set(subscription->watch, 0);
		stream_tell_drained(stream);
	} else {
		loop_watch_set(subscription->watch, LOOP_READ);
	}
	session_limit_events(subscription->session->front, NULL);
}

/*
 * Reads the replies before the first message. A refusal is final unless the
 * worker is only busy or stopping, and the response has begun.
 */
static void
confirm_link(struct http_subscription *subscription)
{
	struct slice input = buffer_slice(&subscription->input);
	struct resp_token reply;

	if (subscription->state == LINK_SENT &&
	    text_take(&input, BRIDGE_ACCEPTED)) {
		buffer_consume(&subscription->input, strlen(BRIDGE_ACCEPTED));
		subscription->state = LINK_ACCEPTED;
	}
	if (resp_reply_next(&input, &reply) != RESP_READ_OK)
		return;
	if (subscription->state == LINK_SENT) {
		on_link_lost(subscription);
	} else if (reply.type == '*') {
		subscription->state = LINK_SUBSCRIBED;
		loop_timer_start(subscription->timer, HEARTBEAT_MS);
	} else {
		error_status_set(&subscription->problem, reply.text, STATUS_OK);
		/* The text of the error is freed with the link. */
		subscription->problem.error = SLICE_EMPTY;
		subscription->problem.outcome = HTTP_OUTCOME_NONE;
		if (subscription->has_begun &&
		    subscription->problem.status == 503)
			on_link_lost(subscription);
		else
			fail_subscription(subscription);
	}
}

static void
receive_messages(struct http_subscription *subscription)
{
	uint8_t piece[PIECE_BYTES];
	ssize_t size = recv(subscription->fd, piece, sizeof(piece), 0);

	if (size < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (size <= 0) {
		on_link_lost(subscription);
		return;
	}
	buffer_append(&subscription->input, piece, (size_t)size);
	if (subscription->state != LINK_SUBSCRIBED)
		confirm_link(subscription);
	if (subscription->state != LINK_SUBSCRIBED)
		return;
	if (subscription->has_begun) {
		forward_events(subscription);
	} else {
		loop_watch_set(subscription->watch, 0);
		session_wake(subscription->session);
	}
}

static void
on_link_ready(void *context, unsigned ready)
{
	struct http_subscription *subscription = context;

	if (!has_client(subscription))
		close_link(subscription);
	else if (buffer_size(&subscription->request) > 0)
		send_request(subscription);
	else
		receive_messages(subscription);
}

/* The route */

static struct http_subscription *
create_subscription(const struct http_call *call)
{
	struct http_subscription *subscription = mem_new(sizeof(*subscription));

	subscription->session = call->session;
	subscription->bridge = call->tools->bridge;
	subscription->timer = loop_timer_create(
	    call->session->front->loop, on_timer, subscription);
	start_deadline(subscription);
	loop_timer_start(subscription->timer, 0);
	return subscription;
}

static bool
keep_command(void *command, const struct slice *words, uint32_t count,
    struct http_problem *problem)
{
	resp_write_command(command, words, count);
	return true;
}

enum answer
subscribe_route_run(struct http_call *call, struct request *request)
{
	struct http_subscription *subscription = call->subscription;

	if (subscription == NULL) {
		call->subscription = subscription = create_subscription(call);
		/* Upstash's client sends the body "[]", which is not a word. */
		if (!command_path_decode(&call->target, SLICE_EMPTY,
			keep_command, &subscription->command,
			&subscription->problem))
			loop_timer_stop(subscription->timer);
	}
	if (subscription->problem.status != 0) {
		call->problem = subscription->problem;
		return http_call_refuse(call, request);
	}
	if (subscription->state != LINK_SUBSCRIBED)
		return ANSWER_WAITS;
	/* The connection ends after the events, not after this head. */
	request->is_last = false;
	/* The TCP worker charges the command to its user. */
	request->is_uncharged = true;
	http_reply_events(&call->reply, true, NULL);
	session_listen(call->session, true);
	subscription->is_chunked = !call->reply.is_old;
	subscription->has_begun = true;
	stream_tell_drained(call->session->stream);
	return ANSWER_DONE;
}

void
subscribe_route_on_room(struct http_subscription *subscription)
{
	if (subscription->has_begun && subscription->state == LINK_SUBSCRIBED &&
	    has_client(subscription))
		forward_events(subscription);
}

void
subscribe_route_finish(struct http_subscription *subscription)
{
	if (subscription->has_begun)
		end_response(
		    subscription, "the node has ended the subscription");
}

bool
subscribe_route_is_in_event(const struct http_subscription *subscription)
{
	return subscription->is_in_event;
}

/*
 * Not passed, of struct http_subscription:
 *   set up again        session bridge client has_begun timer deadline_ms
 *   unset once settled  is_in_event problem
 *   of its link         state fd watch request input converter event
 */
void
subscribe_route_code(struct http_call *call, struct state_coder *coder)
{
	struct http_subscription *subscription;

	if (coder->is_decoding)
		call->subscription = create_subscription(call);
	subscription = call->subscription;
	subscription->is_chunked = state_flag(coder, subscription->is_chunked);
	state_buffer(coder, &subscription->command, UINT32_MAX);
	if (!state_require(coder, call->watch == NULL))
		return;
	subscription->has_begun = true;
	session_listen(call->session, true);
}

void
subscribe_route_close(struct http_subscription *subscription)
{
	close_link(subscription);
	loop_timer_close(subscription->timer);
	buffer_deinit(&subscription->command);
	mem_free(subscription);
}
