/*
 * cluster - what the verbs on a cluster share: asking it, through the node on
 * this host, and finding nodes in what it answers.
 *
 * Ownership  A status is the caller's to release; nodes are borrowed from it.
 */
#ifndef KVCTL_CLUSTER_CLUSTER_H
#define KVCTL_CLUSTER_CLUSTER_H

#include <stdbool.h>

#include <jansson.h>

#include "common/base/status.h"
#include "common/ipc/cluster_request.h"

struct kvctl;

/* Between two looks at something that is waited for. */
#define CLUSTER_POLL_MS 200

/* How the cluster is (replicator/membership/node_report.h); NULL on failure. */
json_t *cluster_ask_status(const struct kvctl *kvctl, struct error *err);

/*
 * Has the cluster make it so of a node, which is in a status. `address` may be
 * "".
 */
enum status cluster_ask(const struct kvctl *kvctl, enum cluster_verb verb,
    const json_t *node, const char *address, struct error *err) MUST_CHECK;

/*
 * What the server of a node, which is in a status, says of itself, and of a
 * reload (supervisor/control/requests.h). NULL on failure.
 */
json_t *cluster_ask_node(
    const struct kvctl *kvctl, const json_t *node, struct error *err);

/* The one of this name in a list of nodes; NULL if there is none. */
const json_t *cluster_find(const json_t *nodes, const char *name);

/* NULL, and an error that says which members there are. */
const json_t *
cluster_find_member(const json_t *status, const char *name, struct error *err);

/*
 * Refuses a node that asks to be taken in, and has data that are not those
 * which the cluster was founded with.
 */
enum status cluster_check_data(
    const json_t *status, const json_t *stranger, struct error *err) MUST_CHECK;

/* `status` must be the leader's. */
bool cluster_has_caught_up(const json_t *status, const json_t *member);
/* Likewise, and its store has applied that log. */
bool cluster_can_lead(const json_t *status, const json_t *member);

/* Asks for the node's promotion until it has caught up, or the time is over. */
enum status cluster_promote(const struct kvctl *kvctl, const json_t *node,
    struct error *err) MUST_CHECK;

bool cluster_has_members_file(const json_t *status);

/*
 * The best next leader, by its priority and its log; NULL if no other voter is
 * up.
 */
const json_t *cluster_find_successor(const json_t *status, struct error *err);

#endif
