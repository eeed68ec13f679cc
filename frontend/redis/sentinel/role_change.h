/*
 * role_change - disconnects the clients that were sent a role which this node
 * does not have any more.
 *
 * Clients check a node's role once, when they connect, and rely on Redis
 * Sentinel to disconnect them from a node that it promotes or demotes. Here a
 * client that has never asked for the role stays connected, and so does one
 * that has chosen local reads. Pending writes get their results first.
 *
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_REDIS_SENTINEL_ROLE_CHANGE_H
#define FRONTEND_REDIS_SENTINEL_ROLE_CHANGE_H

struct sentinel;

/* Call after the maps of the sentinel were polled. */
void role_change_poll(const struct sentinel *sentinel);

#endif
