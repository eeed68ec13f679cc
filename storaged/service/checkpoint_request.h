/*
 * checkpoint_request - a CHECKPOINT request, from its arrival to its reply.
 *
 * The sandbox allows no write outside the data directory, so kvctl asks for a
 * path inside it, and then moves the checkpoint.
 *
 * Threads  The loop's.
 */
#ifndef STORAGED_SERVICE_CHECKPOINT_REQUEST_H
#define STORAGED_SERVICE_CHECKPOINT_REQUEST_H

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/os/path.h"

struct engine;
struct ipc_request;

/* Starts zeroed. Its fields are private. */
struct checkpoint_request {
	struct ipc_request *request; /* NULL: none is in progress */
	char target[PATH_BYTES_MAX];
};

/* Starts a checkpoint, or replies with the reason why not. */
void checkpoint_request_begin(struct checkpoint_request *checkpoint,
    struct engine *engine, struct ipc_request *request, struct slice path);

/* Replies if the engine has finished the checkpoint. */
void checkpoint_request_poll(
    struct checkpoint_request *checkpoint, struct engine *engine);

/* Fails the request if it depends on an engine that is about to close. */
void checkpoint_request_abort(
    struct checkpoint_request *checkpoint, const struct error *reason);

#endif
