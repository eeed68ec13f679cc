#include "frontend/redis/cluster/cluster_route.h"

#include <string.h>

#include "common/engine/shard/slot_table.h"
#include "common/worker/settings.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/routing.h"
#include "frontend/core/worker/front_shard.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "frontend/redis/commands/connection/resp_access.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/server/resp_state.h"

bool
resp_reads_locally(const struct resp *resp)
{
	const struct settings *settings = resp->tcp->front->settings;

	if (resp->client.consistency != CONSISTENCY_DEFAULT)
		return resp->client.consistency == CONSISTENCY_LOCAL;
	return settings_is(settings, CONFIG_READ_CONSISTENCY, "local");
}

static bool
is_for_leader(const struct resp *resp)
{
	const struct resp_session *client = &resp->client;
	const struct resp_command *command = resp->call.command;

	if (client->transaction != NULL || client->is_watching ||
	    command->kind == KIND_WATCH || (command->flags & CMD_SCRIPT) != 0)
		return false;
	return (command->flags & CMD_WRITE) != 0 ||
	    (!client->is_readonly && !resp_reads_locally(resp));
}

/* Checks the ACL here, so that a denied command is not redirected first. */
static bool
is_allowed(struct resp *resp)
{
	struct identity *identity = resp->call.identity;
	const struct user *user;
	struct slice object;
	struct error err;

	if (!identity_is_limited(identity))
		return true;
	user = identity_ask_rights(identity, &err);
	return user != NULL &&
	    resp_access_check(&resp->call, user, &object) == ACCESS_GRANTED;
}

bool
cluster_route(struct resp *resp, struct buffer *out)
{
	const struct cluster_map_node *leader =
	    cluster_map_leader(resp->tcp->cluster);
	struct front *front = resp->tcp->front;
	const struct slot_table *table;
	struct error ignored;
	int slot;

	if (leader == NULL || !is_for_leader(resp))
		return false;
	/* The leader of a copy may announce the name of the original. */
	if (front_shard_is_starting(front) ||
	    front_refresh(front, &ignored) != STATUS_OK ||
	    !routing_has_joined(front))
		return false;
	slot = resp_slot_of(&resp->call);
	table = resp_slots_if_spread(resp->call.store);
	if (slot < 0 || (table != NULL && !slot_table_serves(table, slot)) ||
	    !is_allowed(resp))
		return false;
	resp_write_error(
	    out, "MOVED %d %s:%u", slot, leader->host, leader->port);
	return true;
}
