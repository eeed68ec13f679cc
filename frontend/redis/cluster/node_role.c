#include "frontend/redis/cluster/node_role.h"

#include "frontend/core/session/session_reads.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "frontend/redis/server/resp_state.h"

/* A command that has waited for a read barrier goes by its outcome. */
static bool
lacks_majority(const struct resp_call *call)
{
	const struct resp *resp = resp_of(call);

	if (resp_needs_no_majority(call->command) && resp_may_wait(resp))
		return session_lacks_majority(resp->session);
	return reads_is_isolated(resp->tcp->front->reads);
}

struct node_role
node_role_of(const struct resp_call *call)
{
	const struct cluster_map_node *leader = NULL;

	/* Script workers and unit tests have no connection. */
	if (resp_runs_with_scripts(call) || call->identity->session == NULL)
		return (struct node_role){.is_replica = false};
	if (lacks_majority(call))
		return (struct node_role){
		    .is_replica = true, .master_host = "?"};
	if (call->session->is_cluster)
		leader = cluster_map_leader(resp_of(call)->tcp->cluster);
	if (leader == NULL)
		return (struct node_role){.is_replica = false};
	return (struct node_role){.is_replica = true,
	    .is_linked = true,
	    .master_host = leader->host,
	    .master_port = leader->port};
}
