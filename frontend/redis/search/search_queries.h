/*
 * search_queries - the FT commands that only read.
 *
 * A query stays in its connection's input while the indexer works, and its
 * handler runs again for the reply.
 */
#ifndef FRONTEND_REDIS_SEARCH_SEARCH_QUERIES_H
#define FRONTEND_REDIS_SEARCH_SEARCH_QUERIES_H

#include "frontend/redis/commands/resp_commands.h"

struct resp;

/* Refuses a user who lacks rights on an index, and adds that to ACL LOG. */
enum answer search_deny(struct resp_call *call, struct slice name);

/* Runs the EXEC of a MULTI that has only queries. */
enum answer search_run_multi(struct resp *resp);

/*
 * Returns true if the client waits for a query that may be abandoned and run
 * again, as by the next worker. FT.CURSOR may not, since it consumes rows.
 */
bool search_query_is_repeatable(const struct resp *resp);

/* Returns the text that ends each error about a missing index. */
const char *search_missing_note(const struct resp *resp);

#endif
