/*
 * resp_stop - the states of a Redis connection that a stopping worker spares
 * (frontend/core/session/session_stop.h).
 */
#ifndef FRONTEND_REDIS_RESP_STOP_H
#define FRONTEND_REDIS_RESP_STOP_H

#include <stdbool.h>

struct session;

/* As session_protocol.is_new(). */
bool resp_stop_is_new(const struct session *session);

/* As session_protocol.is_in_transaction(). */
bool resp_stop_is_in_transaction(const struct session *session);

/* As session_protocol.is_watching(). */
bool resp_stop_is_watching(const struct session *session);

#endif
