/*
 * watch_memory - charges the keys of WATCH (resp_watch.h) to the connection's
 * share of limits.client_memory (client_memory.h).
 */
#ifndef FRONTEND_REDIS_SERVER_WATCH_MEMORY_H
#define FRONTEND_REDIS_SERVER_WATCH_MEMORY_H

#include "frontend/redis/commands/transactions/resp_watch.h"

extern const struct watch_account watch_memory_account;

#endif
