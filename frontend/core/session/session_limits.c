#include "frontend/core/session/session_limits.h"

#include "common/base/arithmetic.h"
#include "common/codec/checksum.h"
#include "common/loop/loop.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/session_stop.h"

/* A delayed request checks its client and its worker's stop this often. */
#define POLL_MS 100U

static void charge_prelude(struct session *session);

void
session_limits_enter(struct session *session)
{
	struct client_limits *limits = &session->front->client_limits;

	/* A bridge counts only while it acts for a client. */
	if (client_limits_apply(limits) && !session->identity.is_operator &&
	    (!session->is_bridge || stream_has_client(session->stream)))
		session->address = client_limits_enter(
		    limits, stream_network(session->stream));
}

void
session_limits_leave(struct session *session)
{
	if (session->prelude_requests > 0)
		charge_prelude(session);
	client_limits_leave(session->address);
	client_limits_leave(session->user);
	session->address = session->user = NULL;
	session->allowance_due_ns = 0;
	session->has_allowance = false;
}

void
session_limits_skip_past(struct session *session)
{
	session->counted_bytes = stream_received_bytes(session->stream) -
	    stream_input(session->stream).size;
	session->counted_output_bytes = stream_output_end(session->stream);
}

void
session_limits_renew(struct session *session)
{
	session_limits_leave(session);
	session_limits_enter(session);
	session_limits_skip_past(session);
}

bool
session_is_surplus(const struct session *session, struct error *err)
{
	return session->address != NULL &&
	    client_limits_check_connections(&session->front->client_limits,
		session->address, err) != STATUS_OK;
}

static struct client_use *
use_of(struct session *session)
{
	struct client_limits *limits = &session->front->client_limits;
	struct slice name = slice_of_string(identity_name(&session->identity));
	uint64_t who;

	if (!session->protocol->logs_in_once ||
	    slice_equal(name, slice_of_string("default")))
		return session->address;
	who = hash64(name);
	if (session->user == NULL || session->user->who != who) {
		client_limits_leave(session->user);
		session->user = client_limits_enter(limits, who);
	}
	return session->user;
}

static void
wake_session(void *session)
{
	session_wake(session);
}

/*
 * A client repeats a refused transaction from its WATCH, and the reads would
 * use up the allowance before each EXEC.
 */
static bool
may_delay(const struct session *session)
{
	return session->protocol->is_watching != NULL &&
	    session->protocol->is_watching(session) &&
	    !session_stop_interrupts(session) &&
	    !stream_peer_has_ended(session->stream);
}

enum limits_verdict
session_limits_check(struct session *session, struct error *err)
{
	struct front *front = session->front;
	struct client_use *use = use_of(session);
	uint64_t now_ns = loop_now_ns(front->loop);

	if (session->has_allowance ||
	    client_limits_check(&front->client_limits, use, now_ns, err) ==
		STATUS_OK) {
		/* A client retries a pipeline over HTTP as a whole. */
		session->has_allowance = session->is_bridge;
		return LIMITS_ALLOW;
	}
	/* The time is fixed, so that other connections cannot delay it. */
	if (session->allowance_due_ns == 0)
		session->allowance_due_ns = client_limits_due_ns(use);
	if (now_ns >= session->allowance_due_ns)
		return LIMITS_ALLOW;
	if (!may_delay(session))
		return LIMITS_REFUSE;
	if (session->allowance_timer == NULL)
		session->allowance_timer =
		    loop_timer_create(front->loop, wake_session, session);
	loop_timer_start(session->allowance_timer,
	    u64_min(
		(session->allowance_due_ns - now_ns) / 1000000 + 1, POLL_MS));
	return LIMITS_DELAY;
}

static void
charge_prelude(struct session *session)
{
	struct front *front = session->front;

	client_limits_charge(&front->client_limits, use_of(session),
	    session->prelude_requests, session->prelude_bytes,
	    loop_now_ns(front->loop));
	session->prelude_requests = session->prelude_bytes = 0;
}

/* Returns the output since the last call. */
static uint64_t
take_output(struct session *session)
{
	uint64_t bytes = u64_excess(
	    stream_output_end(session->stream), session->counted_output_bytes);

	session->counted_output_bytes += bytes;
	return bytes;
}

void
session_limits_charge_output(struct session *session)
{
	struct front *front = session->front;
	uint64_t bytes = take_output(session);

	if (!session->is_uncharged && session->rest != SESSION_LISTENING)
		client_limits_charge(&front->client_limits, use_of(session), 0,
		    bytes, loop_now_ns(front->loop));
}

void
session_limits_charge(struct session *session, const struct request *request)
{
	uint64_t taken_bytes = stream_received_bytes(session->stream) -
	    stream_input(session->stream).size;
	uint64_t reply_bytes = buffer_size(request->out) - request->mark;
	uint64_t output_bytes = take_output(session);
	uint64_t bytes = taken_bytes - session->counted_bytes + reply_bytes;

	/* A queued read pays in advance, for the reply of its trial. */
	session->counted_output_bytes += u64_excess(reply_bytes, output_bytes);
	/* Messages to a subscriber are not replies. */
	if (session->rest != SESSION_LISTENING)
		bytes += u64_excess(output_bytes, reply_bytes);
	session->counted_bytes = taken_bytes;
	session->is_uncharged = request->is_uncharged;
	session->allowance_due_ns = 0;
	/* Otherwise each retry of a transaction would prolong the refusals. */
	if (request->is_excess) {
		session->prelude_requests = session->prelude_bytes = 0;
	} else if (!request->is_uncharged) {
		session->prelude_requests++;
		session->prelude_bytes += bytes;
		if (!request->is_certain)
			charge_prelude(session);
	}
}
