/*
 * server_state - finds the sockets of the server on a store, and asks it for
 * its state.
 */
#ifndef WORKERS_LAUNCHER_SERVER_STATE_H
#define WORKERS_LAUNCHER_SERVER_STATE_H

#include <sys/types.h>

#include "common/base/status.h"
#include "common/os/path.h"

enum server_state {
	SERVER_STARTING, /* or it does not answer */
	SERVER_SERVING,
	SERVER_STOPPING,
};

/* Builds the path of `name` in the runtime directory of the store. */
enum status server_state_find_path(const char *store, const char *name,
    char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

/* Ignores any other server that runs on the store. */
enum server_state server_state_ask(const char *store, pid_t server);

#endif
