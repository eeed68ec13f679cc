#include "frontend/redis/resp_stop.h"

#include <string.h>

#include "frontend/redis/server/resp_state.h"

/* Libraries send these commands before they hand a connection to their user. */
bool
resp_stop_is_new(const struct session *session)
{
	const struct resp *resp = session->protocol_state;
	const struct resp_command *command = resp->call.command;

	if (session->is_bridge)
		return !resp->bridge.has_served && !resp->client.is_subscriber;
	if (command == NULL)
		return resp->stat == NULL;
	return (command->flags & CMD_LOGS_IN) != 0 ||
	    command->kind == KIND_SELECT ||
	    strcmp(command->name, "setinfo") == 0 ||
	    strcmp(command->name, "setname") == 0;
}

bool
resp_stop_is_in_transaction(const struct session *session)
{
	const struct resp *resp = session->protocol_state;

	/* The request of a bridge's subscriber has no end to wait for. */
	return resp->client.is_watching || resp->client.transaction != NULL ||
	    (resp->bridge.has_client && !resp->client.is_subscriber);
}

bool
resp_stop_is_watching(const struct session *session)
{
	const struct resp *resp = session->protocol_state;

	return resp->client.is_watching && !resp->bridge.has_client;
}
