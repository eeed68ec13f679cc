/*
 * loading_port - answers Redis clients with LOADING while data is imported.
 *
 * INFO reports `loading:1`, for which some clients wait. All other commands get
 * the error.
 *
 * Limits  256 connections, and requests of 64 KiB. Beyond them a client gets
 *         the error too, and is disconnected.
 */
#ifndef WORKERS_LAUNCHER_LOADING_PORT_H
#define WORKERS_LAUNCHER_LOADING_PORT_H

#include <sys/types.h>

#include "config/config.h"

/*
 * Serves the port in a child process, until that is killed. Sets *out to 0 if
 * there is no plain TCP port for clients.
 */
enum status loading_port_start(
    const struct config *config, pid_t *out, struct error *err) MUST_CHECK;

#endif
