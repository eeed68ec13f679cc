#include "kvctl/connect/remote_facts.h"

#include "kvctl/cli/field.h"
#include "kvctl/connect/node_client.h"
#include "kvctl/migrate/target/node_link.h"
#include "common/client/redis/redis_client.h"
#include "common/client/redis/redis_server.h"

static enum status
request_facts(void *context, struct redis_client *client, struct error *err)
{
	const struct redis_reply *reply;
	json_t **out = context;

	redis_client_send_line(client, "KV.STATUS");
	if (redis_server_receive(client, &reply, err) != STATUS_OK)
		return redis_client_has_error(client, "ERR unknown command")
		    ? error_set(err, STATUS_VERSION,
			  "this verb needs release 0.7.0 or later at the "
			  "endpoint; run it on the node's host, without "
			  "--endpoint")
		    : err->code;
	*out = field_parse(reply->text);
	return *out != NULL ? STATUS_OK
			    : error_set(err, STATUS_CORRUPT,
				  "the node's reply is not a JSON object");
}

enum exit_code
remote_facts_ask(const struct kvctl *kvctl, json_t **out)
{
	enum exit_code code = node_client_open(kvctl);
	struct node_link link = {0};
	struct error err;

	*out = NULL;
	if (code != EXIT_DONE)
		return code;
	failover_init_like(&link.nodes, node_client_nodes(kvctl));
	if (node_link_run(&link, request_facts, out, &err) != STATUS_OK)
		code = kvctl_fail(&err);
	node_link_deinit(&link);
	return code;
}
