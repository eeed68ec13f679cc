/*
 * remote_facts - gets the facts of common/protocols/status/node_facts.h from
 * the node that --endpoint names.
 *
 * Ownership  The caller releases the facts.
 */
#ifndef KVCTL_CONNECT_REMOTE_FACTS_H
#define KVCTL_CONNECT_REMOTE_FACTS_H

#include "kvctl/cli/kvctl.h"

/* A configured endpoint does not count, so health checks stay local. */
static inline bool
remote_facts_are_wanted(const struct kvctl *kvctl)
{
	return arguments_has(kvctl->arguments, OPTION_ENDPOINT);
}

/* Runs KV.STATUS. Returns DONE, or why not, after it has said so. */
enum exit_code remote_facts_ask(const struct kvctl *kvctl, json_t **out);

#endif
