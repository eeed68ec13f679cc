/*
 * reachability - refuses an upgrade from the previous release that would cut a
 * member off from its cluster.
 *
 * The previous release trusts any node that dials it. Without certificates,
 * this one trusts a member only if it can dial that member at a known address.
 * README.md has the rules.
 *
 * Threads  Any. Blocks for up to eight seconds, plus name resolution.
 */
#ifndef REPLICATOR_UPGRADE_REACHABILITY_H
#define REPLICATOR_UPGRADE_REACHABILITY_H

#include "common/base/status.h"

struct config;

/*
 * Dials the members that the node's running replicator reports as up. Returns
 * CONFLICT, with the remedy, if `config` would leave this node or one of them
 * cut off. Only a member that runs the previous release is checked.
 */
enum status
reachability_check(const struct config *config, struct error *err) MUST_CHECK;

#endif
