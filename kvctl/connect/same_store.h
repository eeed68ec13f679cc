/*
 * same_store - decides whether a running local node and an endpoint, or two
 * local nodes, belong to the same store.
 *
 * The members of a cluster are one store, and so are the shards of a
 * deployment. A restored backup is a different store, and so is a file copy of
 * a node or a cluster.
 */
#ifndef KVCTL_CONNECT_SAME_STORE_H
#define KVCTL_CONNECT_SAME_STORE_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/status.h"
#include "common/os/path.h"

struct kvctl;

struct local_node {
	const char *directory; /* the data directory; borrowed */
	char runtime[PATH_BYTES_MAX];
	json_t *status; /* the supervisor's reply; NULL if it timed out */
};

/*
 * Compares the node with the endpoints of chosen_store.h. Connects *kvctl->node
 * to them only if the node does not know all their addresses.
 *
 * Returns STATUS_CONFLICT if they belong to a different store. Any other error
 * is a connection failure, and means that the result is unknown.
 */
enum status same_store_check_endpoints(const struct kvctl *kvctl,
    const struct local_node *node, struct error *err) MUST_CHECK;

/* Returns true if both nodes belong to the same store. */
bool same_store_has_nodes(
    const struct local_node *node, const struct local_node *other);

#endif
