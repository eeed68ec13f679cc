/* ignored_endpoint - warns that a local verb ignores a configured endpoint. */
#ifndef KVCTL_CONNECT_IGNORED_ENDPOINT_H
#define KVCTL_CONNECT_IGNORED_ENDPOINT_H

struct kvctl;

/*
 * Prints nothing if one of the endpoints is a port of the node on this host.
 * Connects to none of them.
 */
void ignored_endpoint_warn(const struct kvctl *kvctl);

#endif
