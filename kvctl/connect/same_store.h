/*
 * same_store - whether a running local node and an endpoint, or two local
 * nodes, belong to one store.
 *
 * The members of a cluster are one store, and so are the shards of a
 * deployment. A restored store and a copy of a single node are other stores.
 */
#ifndef KVCTL_CONNECT_SAME_STORE_H
#define KVCTL_CONNECT_SAME_STORE_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/status.h"
#include "common/os/path.h"

struct kvctl;

struct local_node {
	const char *directory; /* its data; borrowed */
	char runtime[PATH_BYTES_MAX];
	json_t *status; /* of its supervisor; NULL if that hangs */
};

/*
 * Compares the node with the endpoints of chosen_store.h. Connects *kvctl->node
 * to them only if the node does not know all their addresses.
 *
 * CONFLICT: they are another store. Any other failure is that of the
 * connection, and leaves the question open.
 */
enum status same_store_check_endpoints(const struct kvctl *kvctl,
    const struct local_node *node, struct error *err) MUST_CHECK;

bool same_store_has_nodes(
    const struct local_node *node, const struct local_node *other);

#endif
