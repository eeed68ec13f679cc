/*
 * resp_slots - checks whether the keys of a command are in one Redis Cluster
 * hash slot (key_slot.h).
 *
 * This server does not require that. But clients in Redis Cluster mode get the
 * CROSSSLOT error that Redis would give, and so do all clients if the settings
 * say so.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_SLOTS_H
#define FRONTEND_REDIS_COMMANDS_RESP_SLOTS_H

#include <stdbool.h>

#include "common/shard/slot.h"
#include "frontend/redis/commands/resp_commands.h"

/* The slot of all keys of a found call. */
int resp_slot_of(const struct resp_call *call);

/*
 * Whether they have several tags, which is found out sooner: then only chance
 * has them in one slot.
 */
bool resp_tags_differ(const struct resp_call *call);

/* Whether keys in several slots are refused to the client. */
static inline bool
resp_slots_matter(const struct resp_call *call)
{
	return call->session->is_cluster || call->server->refuses_cross_slot;
}

/* Does so: a MULTI that the call is in will not be executed. */
enum answer resp_slots_refuse(struct resp_call *call);

#endif
