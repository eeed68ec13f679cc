/*
 * resp_dbsize - DBSIZE, which is exact at any size.
 *
 * A database that one run can scan is counted in place. A larger one is counted
 * by count_thread.h, or by the store of a script worker. If those cannot read
 * it, the call scans it in steps, and so reports the error like any other read.
 */
#ifndef FRONTEND_REDIS_COMMANDS_KEYS_RESP_DBSIZE_H
#define FRONTEND_REDIS_COMMANDS_KEYS_RESP_DBSIZE_H

#include "frontend/redis/commands/resp_commands.h"

/*
 * Returns true for a DBSIZE that would delay other clients if it ran to its end
 * at once, as the commands of a MULTI do.
 */
bool resp_dbsize_is_long(const struct resp_call *call);

#endif
