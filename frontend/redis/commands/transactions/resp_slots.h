/*
 * resp_slots - finds the Redis Cluster hash slot of a command (key_slot.h).
 *
 * Several shards require that the keys of a command share a slot, and a single
 * store does not. But clients in Redis Cluster mode get the CROSSSLOT error
 * that Redis would give, and so do all clients if the settings say so.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_SLOTS_H
#define FRONTEND_REDIS_COMMANDS_TRANSACTIONS_RESP_SLOTS_H

#include <stdbool.h>

#include "common/engine/shard/slot.h"
#include "frontend/redis/commands/resp_commands.h"
#include "frontend/redis/commands/resp_table.h"

#define RESP_ERROR_CROSS_SLOT \
	"CROSSSLOT Keys in request don't hash to the same slot"
#define RESP_ERROR_EVERY_SHARD                                            \
	"CROSSSLOT the prefix has no whole {tag}, so its keys may be on " \
	"every "                                                          \
	"shard; add the option LOCAL, and send the command to each shard"

struct slot_table;

/* Returns true if the command has one key, which is at keys[0].index. */
static inline bool
resp_has_one_key(const struct resp_command *command)
{
	return command->keys[0].form == SPEC_RANGE &&
	    command->keys[0].last == (int8_t)command->keys[0].index &&
	    command->keys[1].form == SPEC_NONE &&
	    (command->keys[0].uses & USE_NOT_KEY) == 0;
}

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

/* Returns the slot table if the store is one of several shards, or NULL. */
const struct slot_table *resp_slots_if_spread(const struct tcp_store *store);

/*
 * Returns the value of slot.h by which a sharded deployment routes the call.
 * Channels have no slot, because every shard receives every message.
 */
int resp_shard_slot(const struct resp_call *call);

/*
 * Returns the error for options that reach beyond that slot, or NULL: the
 * patterns of SORT, and the target database of MOVE and COPY.
 */
const char *resp_slots_check_options(const struct resp_call *call);

/* Returns MOVED unless the table has every slot that the call names. */
enum status resp_slots_check_owner(const struct resp_call *call,
    const struct slot_table *table, struct error *err) MUST_CHECK;

#endif
