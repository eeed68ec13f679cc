/*
 * resp_exec - runs MULTI and EXEC on a connection.
 *
 * resp_transaction.h holds the queued commands. This module gives them memory,
 * and at EXEC a snapshot, a batch or a script worker, depending on the route.
 *
 * Private to frontend/redis.
 */
#ifndef FRONTEND_REDIS_RESP_EXEC_H
#define FRONTEND_REDIS_RESP_EXEC_H

#include <stdbool.h>

#include "frontend/core/worker/request.h"

struct resp;
struct resp_call;
struct resp_pending;
struct write_result;

/* After MULTI: returns true if this module queues or executes the command. */
bool resp_exec_takes(const struct resp_call *call);

/* Returns what such a command needs from the session. */
enum request_class resp_exec_class(const struct resp_call *call);

/* Queues a command other than EXEC. */
enum answer resp_exec_queue(struct resp *resp, struct request *request);

/*
 * Runs EXEC on the route that multi_route.h chooses. `is_among_scripts` is the
 * fact of that name.
 */
enum answer resp_exec_run(
    struct resp *resp, struct request *request, bool is_among_scripts);

/*
 * The protocol's resubmit(): passes a transaction that the store has refused as
 * too large on to a worker. Returns false for any other write.
 */
bool resp_exec_resubmit(struct session *session, struct pending_write *write);

/* Call when EXEC will not be retried. The client may start the next MULTI. */
void resp_exec_end(struct resp *resp);

/* Writes the reply to an EXEC that has its result, and closes the MULTI. */
void resp_exec_reply(struct resp *resp, const struct resp_pending *pending,
    const struct write_result *result, struct buffer *out);

/* Returns true if the queued commands only read keys, and so can run again. */
bool resp_exec_is_repeatable(const struct resp *resp);

#endif
