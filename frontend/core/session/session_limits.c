#include "frontend/core/session/session_limits.h"

#include "common/codec/checksum.h"
#include "common/loop/loop.h"
#include "frontend/core/session/session.h"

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
	client_limits_leave(session->address);
	client_limits_leave(session->user);
	session->address = session->user = NULL;
	session->prelude_requests = session->prelude_bytes = 0;
}

void
session_limits_renew(struct session *session)
{
	session_limits_leave(session);
	session_limits_enter(session);
	session->counted_bytes = stream_received_bytes(session->stream) -
	    stream_input(session->stream).size;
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

enum status
session_limits_check(struct session *session, struct error *err)
{
	struct front *front = session->front;

	return client_limits_check(&front->client_limits, use_of(session),
	    loop_now_ns(front->loop), err);
}

void
session_limits_charge(struct session *session, const struct request *request)
{
	struct front *front = session->front;
	uint64_t taken_bytes = stream_received_bytes(session->stream) -
	    stream_input(session->stream).size;
	uint64_t bytes = taken_bytes - session->counted_bytes +
	    buffer_size(request->out) - request->mark;

	session->counted_bytes = taken_bytes;
	if (request->is_uncharged && !request->is_excess)
		return;
	/* Otherwise each retry of a transaction would prolong the refusals. */
	if (request->is_excess)
		client_limits_refund(&front->client_limits, use_of(session),
		    session->prelude_requests, session->prelude_bytes);
	else
		client_limits_charge(&front->client_limits, use_of(session),
		    bytes, loop_now_ns(front->loop));
	if (request->is_certain) {
		session->prelude_requests++;
		session->prelude_bytes += bytes;
	} else {
		session->prelude_requests = session->prelude_bytes = 0;
	}
}
