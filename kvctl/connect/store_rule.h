/*
 * store_rule - the rule by which every verb chooses its store. README.md
 * states it.
 */
#ifndef KVCTL_CONNECT_STORE_RULE_H
#define KVCTL_CONNECT_STORE_RULE_H

#include "kvctl/cli/kvctl.h"

/* What a verb needs of its store. */
enum store_use {
	STORE_UNUSED,
	STORE_BY_ENDPOINT, /* any node */
	STORE_BY_EITHER, /* the local node; an endpoint if the host has none */
	STORE_BY_LOCAL_NODE,
};

enum store_use store_rule_use(const struct verb *verb);

/*
 * Sets chosen_store.h, and may connect *kvctl->node. Returns DONE, or why there
 * is no choice, after it has said so.
 */
enum exit_code store_rule_apply(const struct kvctl *kvctl);

/*
 * For a verb that waits for its local node: checks a node that has started
 * since store_rule_apply(). Fails while none runs, or if it is another store.
 */
enum status
store_rule_confirm(const struct kvctl *kvctl, struct error *err) MUST_CHECK;

#endif
