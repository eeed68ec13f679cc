#include "frontend/redis/sentinel/sentinel_gate.h"

#include <string.h>

#include "frontend/core/session/session_reads.h"
#include "frontend/redis/server/resp_state.h"

/* Operators can use the others, such as INFO and CKQUORUM, without a leader. */
static bool
is_discovery(const struct resp_command *command)
{
	static const char *const names[] = {"hello", "auth", "ping",
	    "subscribe", "psubscribe", "get-master-addr-by-name", "master",
	    "masters", "replicas", "slaves", "sentinels"};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(command->name, names[i]) == 0)
			return true;
	return false;
}

enum read_verdict
sentinel_gate_confirm_leader(struct resp *resp, struct request *request)
{
	enum read_verdict verdict;
	struct error ignored;

	if (!is_discovery(resp->call.command))
		return READ_GOES;
	request->needs_no_majority = true;
	verdict = session_may_read(resp->session, request, &ignored);
	return verdict == READ_GOES && session_lacks_majority(resp->session)
	    ? READ_FAILS
	    : verdict;
}

bool
sentinel_gate_is_public(const struct resp *resp)
{
	const struct resp_command *command = resp->call.command;

	/* CLIENT NO-EVICT has no effect, and is part of a handshake. */
	return resp->session->identity.may_be_anonymous &&
	    ((command->flags & CMD_ADMIN) == 0 ||
		strcmp(command->name, "no-evict") == 0);
}
