/* stored_indexes - asks a node whether its store has search indexes. */
#ifndef KVCTL_CONNECT_STORED_INDEXES_H
#define KVCTL_CONNECT_STORED_INDEXES_H

#include "kvctl/connect/node_client.h"

/*
 * `database` is -1 for all. If the store has ever had an index, also returns
 * true if the catalog cannot be read, as by a user who is no administrator.
 */
bool stored_indexes_may_exist(struct node_client *node, int database);

#endif
