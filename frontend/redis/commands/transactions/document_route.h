/*
 * document_route - which JSON commands a frontend can always finish quickly.
 * The commands are in frontend/redis/json.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TRANSACTIONS_DOCUMENT_ROUTE_H
#define FRONTEND_REDIS_COMMANDS_TRANSACTIONS_DOCUMENT_ROUTE_H

#include "frontend/redis/commands/resp_commands.h"

/* A script worker parses or scans a larger document. */
#define DOCUMENT_FRONTEND_BYTES_MAX (256U << 10)

/* Returns true for a JSON.GET of the whole document, without options. */
bool document_route_gets_root(const struct resp_call *call);

/*
 * Returns true for a JSON command other than that, or than a JSON.SET of a
 * small root. Outside a MULTI, such a read begins in the frontend all the same,
 * because it can move to a script worker later.
 */
bool document_route_needs_worker(const struct resp_call *call);

#endif
