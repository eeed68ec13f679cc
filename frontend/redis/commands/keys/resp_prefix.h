/*
 * resp_prefix - the arguments of the commands on a prefix, for routing.
 */
#ifndef FRONTEND_REDIS_COMMANDS_KEYS_RESP_PREFIX_H
#define FRONTEND_REDIS_COMMANDS_KEYS_RESP_PREFIX_H

#include "frontend/redis/commands/resp_commands.h"

/* Returns false after writing the error. */
bool resp_prefix_check_deletion(struct resp_call *call);

bool resp_prefix_is_dry_run(const struct resp_call *call);

/* Returns true if the command has the option LOCAL: only this shard's keys. */
bool resp_prefix_is_local(const struct resp_call *call);

/* Returns true for a KV.WATCH whose first argument is a key, not a prefix. */
bool resp_prefix_is_key(const struct resp_call *call);

#endif
