/* kvctl cluster drain: prepares the local node for a stop. */
#include <stdio.h>

#include "common/protocols/status/cluster_voters.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cluster/cluster.h"
#include "kvctl/cluster/cluster_advice.h"
#include "kvctl/connect/control.h"

/*
 * The first voters of the members file always keep their votes. They are the
 * ones that remain when an orchestrator scales down, and a node that stops
 * cannot know whether it will return.
 */
#define PERMANENT_VOTERS 3

static bool
gives_up_vote(const json_t *status, const char *name)
{
	return json_array_size(json_object_get(status, "listed")) >=
	    PERMANENT_VOTERS &&
	    !cluster_is_listed(status, name, PERMANENT_VOTERS);
}

static enum status
drain_node(const struct kvctl *kvctl, const json_t *status, const char *name,
    struct error *err)
{
	const json_t *members = json_object_get(status, "members");
	const json_t *self = cluster_find(members, name);
	const json_t *successor;

	if (self == NULL ||
	    (field_is(self, "role", "voter")
		    ? cluster_count_voters(status).count == 1
		    : cluster_is_listed_non_voter(status, name)))
		return STATUS_OK;
	/* Otherwise leadership would return before the node stops. */
	if (field_number(self, "leader_priority") > 0 &&
	    cluster_ask(kvctl, CLUSTER_DROP_PRIORITY, self, "", err) !=
		STATUS_OK)
		return err->code;
	/* A leader that is demoted transfers leadership first. */
	if (gives_up_vote(status, name))
		return cluster_ask(kvctl, CLUSTER_DEMOTE, self, "", err);
	if (!field_is(self, "name", field_text(status, "leader")))
		return STATUS_OK;
	successor = cluster_find_successor(status, err);
	return successor == NULL
	    ? err->code
	    : cluster_ask(kvctl, CLUSTER_TRANSFER, successor, "", err);
}

enum exit_code
kvctl_cluster_drain(const struct kvctl *kvctl)
{
	enum exit_code code = EXIT_DONE;
	struct error err;
	const char *name;
	json_t *status;
	json_t *node;

	if (control_ask(kvctl, "status", &node, &err) != STATUS_OK)
		return kvctl_fail(&err);
	name = field_text(node, "node_id");
	status = cluster_ask_status(kvctl, &err);
	if (status == NULL ||
	    drain_node(kvctl, status, name, &err) != STATUS_OK)
		code = kvctl_fail(&err);
	else if (!kvctl->is_json)
		printf("%s is drained\n", name);
	json_decref(status);
	json_decref(node);
	return kvctl_confirm(kvctl, code);
}
