/*
 * resp_drain - what the write route does for queues in a full store
 * (frontend/core/session/drain_credit.h): it notes pops, and passes refused
 * writes to a script worker, which finds out what they really change.
 */
#ifndef FRONTEND_REDIS_RESP_DRAIN_H
#define FRONTEND_REDIS_RESP_DRAIN_H

#include "frontend/core/worker/request.h"

struct resp;
struct resp_pending;
struct write_result;

/* The reroute() of struct session_protocol. */
bool resp_drain_reroute(struct session *session, const struct request *request);

/* Returns true if an encoded MULTI needs a worker to pass a short disk. */
bool resp_drain_is_possible(struct resp *resp, const struct request *request);

/* Writes the reply of a pop, blocking or not, and notes what it has found. */
void
resp_drain_reply(const struct resp *resp, const struct resp_pending *pending,
    const struct write_result *result, struct buffer *out);

#endif
