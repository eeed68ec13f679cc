/*
 * facts_source - gets the facts of common/protocols/status/node_facts.h, from
 * the node on this host, or with --endpoint by KV.STATUS.
 *
 * Ownership  The caller releases the facts.
 */
#ifndef KVCTL_NODE_FACTS_SOURCE_H
#define KVCTL_NODE_FACTS_SOURCE_H

#include "kvctl/cli/kvctl.h"

/*
 * Returns DONE, or why not, after it has said so. Fails without `server`. Local
 * facts have only that member.
 */
enum exit_code facts_source_ask_server(const struct kvctl *kvctl, json_t **out);

/* Adds all that the verdict needs from the local node, and the verdict. */
void facts_source_complete(const struct kvctl *kvctl, json_t *facts);

#endif
