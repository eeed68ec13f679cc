#include "frontend/redis/sentinel/role_change.h"

#include "common/net/stream_spool.h"
#include "frontend/redis/cluster/node_role.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/server/resp_server.h"
#include "frontend/redis/server/resp_state.h"

static bool
depends_on_role(const struct resp *resp)
{
	const struct session *session = resp->session;

	return session->stream != NULL && !stream_is_ending(session->stream) &&
	    !session->identity.is_operator && !session->is_bridge &&
	    resp->client.consistency != CONSISTENCY_LOCAL;
}

/* A client that reads without a pause may never be seen idle. */
static bool
awaits_only_barrier(const struct session *session)
{
	return session->writes.count == 0 &&
	    session->permit.state == READ_ASKED &&
	    stream_output_waiting(session->stream) == 0 &&
	    stream_output_spooled(session->stream) == 0;
}

void
role_change_poll(const struct sentinel *sentinel)
{
	struct tcp_shared *tcp = sentinel->tcp;
	unsigned stale =
	    tcp->resp->replicas != NULL && sentinel->masters->leader != 0
	    ? REPORTED_MASTER
	    : REPORTED_REPLICA;
	struct session *session;

	/* The role is undecided during an election. */
	if ((tcp->resp->reported_roles & stale) == 0 ||
	    !sentinel->masters->has_leader ||
	    reads_is_isolated(tcp->front->reads))
		return;
	tcp->resp->reported_roles &= ~stale;
	TAILQ_FOREACH(session, &tcp->front->sessions, link) {
		const struct resp *resp = resp_state(session);

		if (resp == NULL || resp->reported_role != stale ||
		    !depends_on_role(resp))
			continue;
		/* It would reconnect, and commit half of its transaction. */
		if (session->protocol->is_in_transaction(session))
			tcp->resp->reported_roles |= stale;
		else if (session_is_idle(session))
			stream_finish(session->stream);
		else if (awaits_only_barrier(session))
			stream_close(session->stream);
		else
			tcp->resp->reported_roles |= stale;
	}
}
