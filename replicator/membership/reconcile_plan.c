#include "replicator/membership/reconcile_plan.h"

#include <string.h>

/* Fills `out`, and returns true if the leader would accept the request. */
static bool
propose(const struct change_view *view, enum cluster_verb verb, uint64_t id,
    const char *name, struct cluster_request *out)
{
	struct configuration next;
	struct error refusal;

	*out = (struct cluster_request){.verb = verb, .id = id};
	memcpy(out->name, name, strlen(name) + 1);
	return change_plan(view, out, &next, &refusal) != CHANGE_REFUSED;
}

static bool
has_enough_listed_voters(const struct reconcile_input *input)
{
	const struct configuration *members = &input->view.now;
	size_t count = 0;

	for (size_t i = 0; i < members->count; i++)
		count += members->servers[i].role == SERVER_VOTER &&
		    name_set_has(
			&input->listed->voters, members->servers[i].name);
	return count >= RECONCILE_VOTERS_MIN;
}

enum member_group {
	GROUP_DOWN,
	GROUP_FOLLOWERS,
	GROUP_LEADER
};

static enum member_group
group_of(const struct change_view *view, size_t place)
{
	if (view->now.servers[place].id == view->self)
		return GROUP_LEADER;
	return view->members[place].is_up ? GROUP_FOLLOWERS : GROUP_DOWN;
}

/* Removes an unlisted member of the group, or demotes a listed non-voter. */
static bool
plan_removal(const struct reconcile_input *input, enum member_group group,
    struct cluster_request *out)
{
	const struct change_view *view = &input->view;

	for (size_t i = 0; i < view->now.count; i++) {
		const struct server *server = &view->now.servers[i];
		bool is_listed = member_list_has(input->listed, server->name);

		if (group_of(view, i) != group ||
		    name_set_has(&input->listed->voters, server->name) ||
		    (server->role == SERVER_VOTER
			    ? !has_enough_listed_voters(input)
			    : is_listed))
			continue;
		if (propose(view, is_listed ? CLUSTER_DEMOTE : CLUSTER_REMOVE,
			server->id, server->name, out))
			return true;
	}
	return false;
}

/* Adds the node, or first removes the member whose disk it replaces. */
static bool
plan_join(const struct reconcile_input *input, const struct stranger *node,
    struct cluster_request *out)
{
	const struct change_view *view = &input->view;
	const struct server *old =
	    configuration_find_name(&view->now, node->name);

	if (!node->is_admitted || !member_list_has(input->listed, node->name) ||
	    configuration_find(&view->now, node->id) != NULL)
		return false;
	/* The node would refuse to give up data that only it has. */
	if (node->data != 0 && !own_data_founded(node->data, input->cluster_id))
		return false;
	if (old == NULL)
		return propose(view, CLUSTER_ADD, node->id, node->name, out);
	return !view->members[old - view->now.servers].is_up &&
	    propose(view, CLUSTER_REMOVE, old->id, old->name, out);
}

bool
reconcile_plan_next(
    const struct reconcile_input *input, struct cluster_request *out)
{
	if (!input->view.is_settled)
		return false;
	/* Without a voter that is down, a quorum is never harder to reach. */
	if (plan_removal(input, GROUP_DOWN, out))
		return true;
	for (size_t i = 0; i < input->stranger_count; i++)
		if (plan_join(input, input->strangers[i], out))
			return true;
	/* The leader is last, so that leadership moves only once. */
	return plan_removal(input, GROUP_FOLLOWERS, out) ||
	    plan_removal(input, GROUP_LEADER, out);
}
