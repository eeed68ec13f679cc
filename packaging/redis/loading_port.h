/*
 * loading_port - answers Redis clients with LOADING while data is imported.
 *
 * INFO reports `loading:1`, for which some clients wait. All other commands get
 * the error.
 *
 * Limits  256 connections, and requests of 64 KiB. Beyond them a client gets
 *         the error too, and is disconnected.
 */
#ifndef PACKAGING_REDIS_LOADING_PORT_H
#define PACKAGING_REDIS_LOADING_PORT_H

#include "supervisor/listen.h"

/* Serves the listening sockets until the process is killed. */
_Noreturn void loading_port_serve(const int listeners[LISTEN_FDS]);

#endif
