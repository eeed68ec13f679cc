#include "frontend/redis/cluster/node_role.h"

#include "frontend/core/session/session_reads.h"
#include "frontend/redis/cluster/cluster_map.h"
#include "frontend/redis/server/resp_server.h"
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

static struct node_role
replica_of(const struct cluster_map_node *leader)
{
	if (leader == NULL)
		return (struct node_role){
		    .is_replica = true, .master_host = "?"};
	return (struct node_role){.is_replica = true,
	    .is_linked = true,
	    .master_host = leader->host,
	    .master_port = leader->port};
}

static struct node_role
role_at_cluster_port(struct cluster_map *map)
{
	const struct cluster_map_node *leader = cluster_map_leader(map);
	struct node_role role = {0};

	if (leader != NULL)
		role = replica_of(leader);
	role.is_copying = map->is_copying;
	return role;
}

static struct node_role
role_at_regular_port(struct cluster_map *map)
{
	struct node_role role;

	if (map == NULL)
		return (struct node_role){0};
	/* Another node's Sentinel may have just named this node. */
	cluster_map_poll(map);
	if (map->has_leader && map->leader == 0)
		return (struct node_role){.replicas = map};
	role = replica_of(map->has_leader ? &map->nodes[map->leader] : NULL);
	role.accepts_writes = true;
	role.is_copying = map->is_copying;
	return role;
}

struct node_role
node_role_of(const struct resp_call *call)
{
	struct node_role role;
	struct resp *resp;

	/* Script workers and unit tests have no connection. */
	if (resp_runs_with_scripts(call) || call->identity->session == NULL ||
	    call->session->is_sentinel)
		return (struct node_role){0};
	resp = resp_of(call);
	if (lacks_majority(call))
		role = replica_of(NULL);
	else if (call->session->is_cluster)
		role = role_at_cluster_port(resp->tcp->cluster);
	else
		role = role_at_regular_port(resp->tcp->resp->replicas);
	if (!call->session->is_cluster) {
		resp->reported_role =
		    role.is_replica ? REPORTED_REPLICA : REPORTED_MASTER;
		resp->tcp->resp->reported_roles |= resp->reported_role;
	}
	return role;
}
