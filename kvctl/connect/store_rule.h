/*
 * store_rule - selects the store on which a verb operates. README.md, "Choosing
 * the store", describes the rule.
 */
#ifndef KVCTL_CONNECT_STORE_RULE_H
#define KVCTL_CONNECT_STORE_RULE_H

#include "kvctl/cli/kvctl.h"

/* How a verb connects to its store. */
enum store_use {
	STORE_UNUSED,
	STORE_BY_ENDPOINT, /* any node */
	STORE_BY_EITHER, /* the local node; an endpoint if the host has none */
	STORE_BY_LOCAL_NODE,
};

enum store_use store_rule_use(const struct verb *verb);

/*
 * Stores the selection in `chosen_store`, and may connect *kvctl->node. If no
 * single store can be selected, prints an error and returns its exit code.
 */
enum exit_code store_rule_apply(const struct kvctl *kvctl);

/*
 * Repeats the check for a local node that has started after store_rule_apply().
 * Fails if no node is running, or if it belongs to a different store.
 */
enum status
store_rule_confirm(const struct kvctl *kvctl, struct error *err) MUST_CHECK;

#endif
