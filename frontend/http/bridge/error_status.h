/*
 * error_status - the HTTP status of a Redis error, by its code.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_HTTP_BRIDGE_ERROR_STATUS_H
#define FRONTEND_HTTP_BRIDGE_ERROR_STATUS_H

#include "frontend/http/message/http_problem.h"

/*
 * Sets the problem, which borrows `error`. `failure` is the status with which
 * the TCP worker could not serve a command, or STATUS_OK.
 */
void error_status_set(
    struct http_problem *problem, struct slice error, enum status failure);

/* Returns the slot of a MOVED error, or -1 for any other error. */
int error_status_moved_slot(struct slice error);

#endif
