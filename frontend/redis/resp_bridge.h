/*
 * resp_bridge - the Redis protocol for the requests of an HTTP worker
 * (protocol/bridge_format.h).
 *
 * The session has no rights until a head names a client. At the end of the
 * request it loses them, and gets the state of a new connection.
 */
#ifndef FRONTEND_REDIS_RESP_BRIDGE_H
#define FRONTEND_REDIS_RESP_BRIDGE_H

#include "frontend/core/worker/request.h"

/* These are the functions of struct session_protocol. */
bool resp_bridge_parse(struct session *session, struct request *request);
enum answer
resp_bridge_answer(struct session *session, struct request *request);

#endif
