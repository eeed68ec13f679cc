/*
 * remote_facts - gets the facts of common/protocols/status/node_facts.h from
 * the node at the chosen endpoint.
 *
 * Ownership  The caller releases the facts.
 */
#ifndef KVCTL_CONNECT_REMOTE_FACTS_H
#define KVCTL_CONNECT_REMOTE_FACTS_H

#include "kvctl/cli/kvctl.h"
#include "kvctl/connect/chosen_store.h"

/* store_rule.h decides this. */
static inline bool
remote_facts_are_wanted(void)
{
	return chosen_store.is_remote;
}

/* Runs KV.STATUS. Returns DONE, or why not, after it has said so. */
enum exit_code remote_facts_ask(const struct kvctl *kvctl, json_t **out);

#endif
