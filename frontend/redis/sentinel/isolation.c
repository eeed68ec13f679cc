#include "frontend/redis/sentinel/isolation.h"

#include "common/log/log.h"
#include "common/loop/loop.h"
#include "frontend/redis/cluster/cluster_route.h"
#include "frontend/redis/server/resp_state.h"

/*
 * The time for pending writes to fail. With the default timeouts the replicator
 * gives them up about 3 s after the node is isolated.
 */
#define RESULTS_MS 4000

/* Returns true if the client's last command needed a majority. */
static bool
needs_majority(const struct resp *resp, bool reads_locally)
{
	const struct resp_command *command = resp->call.command;

	if (command == NULL || resp_needs_no_majority(command))
		return false;
	return command->class == REQUEST_WRITE || command->kind == KIND_EXEC ||
	    (command->class == REQUEST_READ && !reads_locally);
}

static bool
should_disconnect(
    const struct isolation *isolation, const struct resp *resp, uint64_t now_ms)
{
	const struct session *session = resp->session;
	bool reads_locally = resp_reads_locally(resp);

	if (resp->client.is_sentinel)
		return resp->client.is_subscriber;
	if (session->identity.is_operator || session->is_bridge ||
	    resp->client.consistency == CONSISTENCY_LOCAL)
		return false;
	if (session->writes.count > 0 && !resp_is_blocked(resp))
		return now_ms >= isolation->since_ms + RESULTS_MS;
	return resp->client.is_subscriber ||
	    needs_majority(resp, reads_locally) ||
	    (!reads_locally && session->accepted_ms < isolation->since_ms);
}

void
isolation_poll(struct isolation *isolation, struct front *front)
{
	uint64_t now_ms = loop_now_ms(front->loop);
	struct session *session;

	if (!reads_is_isolated(front->reads)) {
		isolation->since_ms = 0;
		return;
	}
	if (isolation->since_ms == 0) {
		isolation->since_ms = now_ms;
		log_event(LOG_WARN, "node_isolated",
		    "text=\"this node has no majority, and disconnects its "
		    "Redis clients so that they ask a Sentinel again\"");
	}
	TAILQ_FOREACH(session, &front->sessions, link) {
		const struct resp *resp = resp_state(session);

		if (resp == NULL || session->stream == NULL ||
		    stream_is_ending(session->stream) ||
		    !should_disconnect(isolation, resp, now_ms))
			continue;
		if (session_is_idle(session))
			stream_finish(session->stream);
		else
			stream_close(session->stream);
	}
}
