/*
 * save_request - asks the saver to write the RDB file, or the launcher to save
 * the users or stop the node, and waits for the reply.
 *
 * A process that is starting is waited for briefly. If it stays away or exits,
 * the reply is an error. A request is never resent.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_ADMIN_SAVE_REQUEST_H
#define FRONTEND_REDIS_ADMIN_SAVE_REQUEST_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/ipc/launcher.h"
#include "common/protocols/workers/save_state.h"

struct save_request;
struct session;

/* These two wake the session when the reply has arrived. */
struct save_request *
save_request_start(struct session *session, enum save_kind kind);
struct save_request *
save_request_ask_launcher(struct session *session, enum launcher_request kind);

bool save_request_is_for_launcher(const struct save_request *request);

/* Returns the reply in the Redis protocol; empty while it is pending. */
struct slice save_request_reply(const struct save_request *request);

/* A save that has started continues. Accepts NULL. */
void save_request_close(struct save_request *request);

/* Sends SAVE_SCHEDULED without waiting. Returns false if the saver is down. */
bool save_request_schedule(struct session *session);

#define SAVE_DOWN_REPLY "-ERR the worker that saves is down; try again\r\n"

#endif
