/*
 * Not passed, of struct session:
 *   set up again   waiter front stream protocol_state state rest address user
 *                  link traced has_part kept_bytes replay_end marker_waiter
 *                  prelude_requests prelude_bytes allowance_due_ns
 *                  allowance_timer counted_bytes counted_output_bytes
 *   unset once it is settled, or set again by the next request
 *                  is_paused has_ended writes is_in_trial is_parked
 *                  request_claim parser_bytes copy_claim replies permit cold
 *                  owner_wait_ms owner_wait_end request arrived_ns delayed_ns
 *                  delayed_end held_place held_ns busy_link next_write
 *                  has_yielded output_wait_end_ns spent_turn_ns paced
 *                  is_uncharged
 *   never passed   is_bridge has_allowance
 *   of the stop    spared_since_ms slow_since_ms is_passed
 */
#include "frontend/core/session/session_handover.h"

#include "common/handover/state_coder.h"
#include "common/net/spool_handover.h"
#include "common/net/stream_handover.h"
#include "common/net/stream_read_ahead.h"
#include "frontend/core/session/session_limits.h"
#include "frontend/core/session/session_memory.h"
#include "frontend/core/session/session_private.h"
#include "frontend/core/session/session_requests.h"
#include "frontend/core/session/session_settling.h"
#include "common/protocols/binary/frame_format.h"

/* The fields that precede the stream, and select how it is set up. */
struct session_head {
	enum metric_protocol protocol; /* COUNT: it has none yet */
	bool is_operator;
	uint64_t number;
	uint64_t blocked_order;
};

static void
code_head(struct session_head *head, struct state_coder *coder)
{
	STATE_NUMBER(coder, head->protocol, METRIC_PROTOCOL_COUNT);
	head->is_operator = state_flag(coder, head->is_operator);
	STATE_NUMBER(coder, head->number, UINT64_MAX);
	STATE_NUMBER(coder, head->blocked_order, UINT64_MAX);
}

static void
code_session(struct session *session, struct state_coder *coder)
{
	session->accepted_ms = state_past(coder, session->accepted_ms);
	session->is_admitted = state_flag(coder, session->is_admitted);
	(void)state_require(
	    coder, session->protocol != NULL || !session->is_admitted);
	identity_code(&session->identity, coder);
	if (session->protocol != NULL && !coder->has_failed)
		session->protocol->code(session, coder);
}

void
session_encode(struct session *session, struct state_coder *coder)
{
	struct session_head head = {
	    .protocol = session->protocol != NULL ? session->protocol->metric
						  : METRIC_PROTOCOL_COUNT,
	    .is_operator = session->identity.is_operator,
	    .number = stream_number(session->stream),
	    .blocked_order = session_find_progress(session).blocked_order,
	};
	const struct spool_buffer *spooled = session_spooled_request(session);

	code_head(&head, coder);
	stream_encode(session->stream, coder);
	code_session(session, coder);
	if (spooled != NULL || stream_has_read_ahead(session->stream))
		spool_input_encode(spooled, coder);
	if (stream_has_read_ahead(session->stream))
		stream_code_read_ahead(session->stream, coder);
}

uint64_t *
session_push_credit(struct session *session)
{
	const struct session_protocol *protocol = session->protocol;

	return protocol != NULL && protocol->push_credit != NULL
	    ? protocol->push_credit(session)
	    : NULL;
}

void
session_close_passed(struct session *session)
{
	session->is_passed = true;
	spool_buffer_mark_passed(session_spooled_request(session));
	stream_close_passed(session->stream);
}

/* Returns false if this worker's role lacks the protocol. */
static bool
find_protocol(const struct front_role *role, enum metric_protocol wanted,
    const struct session_protocol **out)
{
	*out = role->protocol;
	if (*out == NULL && wanted == METRIC_PROTOCOL_COUNT)
		return true;
	if (*out == NULL)
		*out = role->protocol_of(wanted == METRIC_PROTOCOL_BINARY
			? FRAME_MAGIC_REQUEST
			: '*');
	return (*out)->metric == wanted;
}

/* CLIENT LIST and session_make_room() rely on the order of acceptance. */
static void
sort_in(struct session *session)
{
	struct session_list *all = &session->front->sessions;
	uint64_t number = stream_number(session->stream);
	struct session *next = session;
	struct session *previous;

	while ((previous = TAILQ_PREV(next, session_list, link)) != NULL &&
	    (previous->stream == NULL ||
		stream_number(previous->stream) > number))
		next = previous;
	if (next == session)
		return;
	TAILQ_REMOVE(all, session, link);
	TAILQ_INSERT_BEFORE(next, session, link);
}

static void
decode_spooled_request(struct session *session, struct state_coder *coder)
{
	const struct session_protocol *protocol = session->protocol;
	struct spool_buffer *request;

	(void)state_require(coder, protocol != NULL);
	if (protocol == NULL)
		return;
	request = spool_input_decode(session->front->spool, coder);
	if (request != NULL &&
	    !state_require(coder,
		protocol->adopt_request != NULL
		    ? protocol->adopt_request(session, request)
		    : stream_adopt_spooled_input(session->stream, request)))
		spool_buffer_close(request);
}

/* The new settings may refuse a host, or require TLS. */
static bool
is_allowed(const struct session *session)
{
	const struct front *front = session->front;

	return !(session->identity.is_operator &&
		   stream_is_public(session->stream)) &&
	    (!session->is_admitted ||
		(!front_refuses(front, session->stream) &&
		    !front_misses_tls(front, session->stream))) &&
	    (front->is_adopting ||
		!session_find_progress(session).needs_messages);
}

struct session *
session_decode(
    struct front *front, struct state_coder *coder, uint64_t *blocked_order)
{
	const struct session_protocol *protocol;
	struct session_head head = {0};
	struct session *session;
	struct stream *stream;

	code_head(&head, coder);
	if (!state_require(
		coder, find_protocol(front->role, head.protocol, &protocol)))
		return NULL;
	stream = stream_decode(front->net, coder, &session_handlers);
	if (stream == NULL)
		return NULL;
	if (head.number <= front->inherited_number_max)
		stream_set_number(stream, head.number);
	session = session_create(front, stream, protocol, head.is_operator);
	stream_set_context(stream, session);
	sort_in(session);
	session_limits_skip_past(session);
	code_session(session, coder);
	if (coder->input.size > 0)
		decode_spooled_request(session, coder);
	if (coder->input.size > 0)
		stream_code_read_ahead(stream, coder);
	if (!state_require(coder, coder->input.size == 0) ||
	    !is_allowed(session)) {
		stream_finish(stream);
		return NULL;
	}
	session_set_silence(session);
	session_reply_count(session);
	*blocked_order = head.blocked_order;
	return session;
}
