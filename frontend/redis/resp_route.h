/*
 * resp_route - decides where a Redis command runs, and starts it there.
 *
 * A command that touches data takes one of three routes:
 *
 *   read         The handler runs in this frontend, on a snapshot.
 *   write        The handler encodes a mutation into the open batch, and
 *                storaged applies it. The reply is built from its result.
 *   transaction  The handler runs in a script worker, on a snapshot with an
 *                overlay. Its writes commit if its read set is unchanged;
 *                otherwise it is retried, as in RocksDB's optimistic
 *                transactions.
 *
 * The command's row names the route. The router overrides it in three cases,
 * all towards the transaction route: the work turns out to be unbounded or to
 * wait for the disk many times, the command is pipelined with scripts and can
 * share their commit, or a full store refuses a write that may drain a queue
 * (resp_drain.h). A MULTI takes one route as a whole (commands/multi_route.h).
 * Other commands, such as PING or CLIENT, run in the frontend at once.
 */
#ifndef FRONTEND_REDIS_RESP_ROUTE_H
#define FRONTEND_REDIS_RESP_ROUTE_H

#include "frontend/core/worker/request.h"

struct resp;
struct resp_call;
struct session;

/* Returns true for XREAD or XREADGROUP without BLOCK: it can be pipelined. */
bool resp_lacks_block_option(const struct resp_call *call);

/*
 * Returns true if a request that writes nothing should follow the client's
 * pending transactions to their worker, so that later ones share their sync.
 */
bool
resp_joins_transactions(const struct resp *resp, const struct request *request);

/* Returns true if a script worker can answer the current read instead. */
bool resp_can_offload(struct session *session);

/*
 * Returns true for a SORT or GEORADIUS that stores nothing, and so needs no
 * script worker unless it is large.
 */
bool resp_runs_as_read(const struct resp *resp, const struct request *request);

/* Runs the client's current command, which has passed the permission check. */
enum answer resp_route(struct resp *resp, struct request *request);

#endif
