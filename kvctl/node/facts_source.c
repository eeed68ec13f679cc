#include "kvctl/node/facts_source.h"

#include "kvctl/cluster/cluster.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/remote_facts.h"
#include "kvctl/connect/sink.h"
#include "common/protocols/status/node_facts.h"

enum exit_code
facts_source_ask_server(const struct kvctl *kvctl, json_t **out)
{
	enum exit_code code;
	struct error err;
	json_t *server;

	if (!remote_facts_are_wanted()) {
		if (control_ask(kvctl, "status", &server, &err) != STATUS_OK)
			return kvctl_fail(&err);
		json_object_del(server, "ok");
		*out = json_pack("{s:o}", "server", server);
		return EXIT_DONE;
	}
	code = remote_facts_ask(kvctl, out);
	if (code != EXIT_DONE ||
	    json_is_object(json_object_get(*out, "server")))
		return code;
	json_decref(*out);
	return kvctl_say(EXIT_UNREACHABLE,
	    "the node's supervisor has not reported its state: it hangs, "
	    "or cannot write its runtime directory");
}

/* Adds `store`, or `store_silent`, from the node on this host. */
static void
add_store(const struct kvctl *kvctl, json_t *facts)
{
	struct error err;
	json_t *store;

	if (sink_ask(kvctl, NODE_FACTS_TIMEOUT_MS, IPC_STATUS, SLICE_EMPTY,
		&store, &err) == STATUS_OK)
		json_object_set_new(facts, "store", store);
	else if (err.code == STATUS_UNKNOWN)
		json_object_set_new(facts, "store_silent", json_true());
}

void
facts_source_complete(const struct kvctl *kvctl, json_t *facts)
{
	struct kvctl brief = *kvctl;
	struct error ignored;

	add_store(kvctl, facts);
	brief.timeout_ms = NODE_FACTS_TIMEOUT_MS;
	if (node_facts_need_cluster(facts))
		json_object_set_new(
		    facts, "cluster", cluster_ask_status(&brief, &ignored));
	node_facts_add_files(facts);
	node_facts_judge(facts);
}
