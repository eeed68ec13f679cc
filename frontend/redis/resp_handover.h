/*
 * resp_handover - the state of the Redis protocol in a handover: that of each
 * connection, and that which the connections of a worker share.
 */
#ifndef FRONTEND_REDIS_RESP_HANDOVER_H
#define FRONTEND_REDIS_RESP_HANDOVER_H

#include <stdint.h>

#include "frontend/core/session/session_progress.h"

struct session;
struct state_coder;

/* For struct session_protocol. */
struct session_progress resp_progress(const struct session *session);
void resp_code(struct session *session, struct state_coder *coder);
uint64_t *resp_push_credit(struct session *session);

/* For struct front_role. The context is a struct tcp_shared. */
void resp_code_worker(void *context, struct state_coder *coder);
bool resp_worker_is_settled(void *context);

#endif
