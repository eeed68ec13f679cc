/*
 * resp_prefix_delete - KV.DELPREFIX outside a transaction. It deletes in steps,
 * as HTTP does (frontend/core/session/prefix_delete.h), so the number of keys
 * is not limited. The client's later commands wait for its reply.
 */
#ifndef FRONTEND_REDIS_RESP_PREFIX_DELETE_H
#define FRONTEND_REDIS_RESP_PREFIX_DELETE_H

#include "frontend/core/worker/request.h"

struct resp;

/* Starts the deletion, once this node has all acknowledged writes. */
enum answer
resp_prefix_delete_start(struct resp *resp, struct request *request);

#endif
