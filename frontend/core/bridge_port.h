/*
 * bridge_port - the socket NAME.bridge of a TCP worker, on which the HTTP
 * workers send their clients' commands (frontend/http/bridge/README.md).
 *
 * In an upgrade all frontends stop together, and no successor runs yet. The
 * socket then stays open until the HTTP workers have exited, so that they can
 * finish the requests that they have begun.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_BRIDGE_PORT_H
#define FRONTEND_CORE_BRIDGE_PORT_H

#include <stdbool.h>

struct bridge_port;
struct front;
struct listener_options;

/* Returns a connection to the worker tcp-`number`, or -1 and errno. */
int bridge_port_connect(const struct front *front, unsigned number);

/* Returns NULL if the role has no such socket, or after logging a failure. */
struct bridge_port *
bridge_port_open(struct front *front, const struct listener_options *options);

/* The remaining functions accept NULL. */
void bridge_port_start(struct bridge_port *port);

/* Returns true if a worker that has got STOP must keep the socket open. */
bool bridge_port_is_needed(const struct bridge_port *port);

void bridge_port_close(struct bridge_port *port);

#endif
