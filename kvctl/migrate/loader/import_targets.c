#include "kvctl/migrate/loader/import_targets.h"

#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/target/target_set.h"
#include "kvctl/shard/deployment.h"
#include "kvctl/shard/shard_addresses.h"

/* --endpoint may name only one node of its shard, and that node may fail. */
static void
add_shard(struct target_set *set, const struct shard_link *link)
{
	const struct failover *known = node_client_failover(link->node);
	struct buffer addresses = {0};
	struct failover nodes;

	for (size_t i = 0; i < known->endpoint_count; i++)
		buffer_printf(
		    &addresses, "%s%s", i > 0 ? "," : "", known->endpoints[i]);
	address_list_add_shard(&addresses, &link->info);
	failover_init(&nodes, address_list_text(&addresses));
	nodes.options = known->options;
	nodes.options.endpoint = NULL;
	nodes.expected = known->expected;
	nodes.is_bound = nodes.is_pinned = true;
	target_set_add_shard(set, &nodes, link->info.table);
	failover_deinit(&nodes);
	buffer_deinit(&addresses);
}

enum exit_code
import_targets_find(const struct kvctl *kvctl, struct target_set *set)
{
	struct deployment deployment = {0};
	enum exit_code code = arguments_has(kvctl->arguments, OPTION_SHARD)
	    ? EXIT_DONE
	    : deployment_open(kvctl, &deployment);

	if (code == EXIT_DONE)
		code = deployment_require_all(&deployment);
	if (code == EXIT_DONE && !deployment.is_sharded)
		target_set_add_store(set, node_client_nodes(kvctl));
	else if (code == EXIT_DONE && deployment.shards[0].number != 1)
		code = kvctl_say(EXIT_REFUSED, "no shard knows shard 1; see %s",
		    ADVICE("shard status"));
	else if (code == EXIT_DONE)
		for (size_t i = deployment.count; i > 0; i--)
			add_shard(set, &deployment.shards[i - 1]);
	deployment_deinit(&deployment);
	failover_disconnect(node_client_nodes(kvctl));
	return code;
}
