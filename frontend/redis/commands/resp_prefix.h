/*
 * resp_prefix - the arguments of KV.DELPREFIX, for both of its routes.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_PREFIX_H
#define FRONTEND_REDIS_COMMANDS_RESP_PREFIX_H

#include "frontend/redis/commands/resp_commands.h"

/* Returns false after writing the error. */
bool resp_prefix_check_deletion(struct resp_call *call);

/* DRYRUN is the only option. */
static inline bool
resp_prefix_is_dry_run(const struct resp_call *call)
{
	return call->count > 2;
}

#endif
