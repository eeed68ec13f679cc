/*
 * A file copy has the instance id of its original. So nodes with equal ids are
 * also compared by their addresses.
 */
#include "kvctl/connect/same_store.h"

#include "common/base/arithmetic.h"
#include "common/base/failure_timeout.h"
#include "common/client/failover.h"
#include "common/engine/shard/shard_fence.h"
#include "common/engine/shard/shard_instance.h"
#include "common/engine/shard/shard_report.h"
#include "common/ipc/cluster_report.h"
#include "common/os/file_system.h"
#include "common/os/small_file.h"
#include "common/protocols/status/node_facts.h"
#include "common/store/store_instance.h"
#include "kvctl/cli/field.h"
#include "kvctl/connect/chosen_store.h"
#include "kvctl/connect/control.h"
#include "kvctl/connect/endpoint_match.h"
#include "kvctl/connect/node_client.h"
#include "replicator/addresses/address_file.h"
#include "replicator/bootstrap/replica_file.h"

#define LOCAL_TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 1000)
#define ENDPOINT_TIMEOUT_MS failure_timeout(SILENCE_OF_WORKER, 5000)

/* The other nodes of a local node's store, as that node reports them. */
struct topology {
	bool is_read;
	json_t *cluster; /* cluster_report.h; NULL for a single node */
	struct shard_report shards; /* zeroed unless the node is a live shard */
	bool is_copy; /* a shard that has found its original */
};

/* Compares the members that two nodes both report as up. */
struct overlap {
	size_t count;
	size_t equal_count; /* of those, with the same address */
};

/*
 * Returns the id that the node reports as its instance, or 0. It is read from
 * files, because the node's workers may be down.
 */
static uint64_t
read_instance_id(const struct local_node *node)
{
	struct replica replica;
	struct error ignored;
	uint64_t id;

	if (replica_file_load(file_system_real(), node->directory, &replica,
		&ignored) == STATUS_OK &&
	    replica.is_formed)
		return cluster_id_history(replica.charter.cluster_id);
	return store_instance_read(node->directory, &id, &ignored) == STATUS_OK
	    ? id
	    : 0;
}

static bool
is_live_shard(const struct shard_report *report)
{
	return shard_instance_has_joined(
	    report->info.table, report->instance_id);
}

static bool
map_has_instance(const struct shard_report *report, uint64_t id)
{
	for (size_t i = 0; i < report->map.count; i++)
		if (report->map.shards[i].table->instance_id == id)
			return true;
	return false;
}

static bool
has_sharder(const struct local_node *node)
{
	json_t *facts = json_pack("{s:O*}", "server", node->status);
	bool has = node_facts_has_worker(facts, "sharder");

	json_decref(facts);
	return has;
}

static bool
is_copied_shard(const struct shard_report *report)
{
	return shard_fence_of(report->info.table) == FENCE_COPY;
}

/* Returns NULL for a single node. The caller releases the report. */
static json_t *
read_cluster_report(const struct local_node *node)
{
	struct buffer text = {0};
	struct error ignored;
	json_t *report = NULL;

	if (small_file_read(file_system_real(), node->runtime,
		CLUSTER_REPORT_NAME, CLUSTER_REPORT_BYTES_MAX, &text,
		&ignored) == STATUS_OK)
		report = field_parse(buffer_slice(&text));
	buffer_deinit(&text);
	return report;
}

static void
topology_init(struct topology *topology, const struct local_node *node)
{
	char path[PATH_BYTES_MAX];
	const struct client_options options = {.endpoint = path,
	    .connect_timeout_ms = LOCAL_TIMEOUT_MS,
	    .timeout_ms = LOCAL_TIMEOUT_MS};

	*topology = (struct topology){
	    .is_read = true, .cluster = read_cluster_report(node)};
	if (!has_sharder(node))
		return;
	path_join(path, node->runtime, CONTROL_OPERATOR_SOCKET);
	if (!node_client_read_shard_report(&options, &topology->shards))
		return;
	topology->is_copy = is_copied_shard(&topology->shards);
	/* The map of a restored shard has the addresses of its original. */
	if (!is_live_shard(&topology->shards))
		shard_report_deinit(&topology->shards);
}

static void
topology_deinit(struct topology *topology)
{
	json_decref(topology->cluster);
	shard_report_deinit(&topology->shards);
}

static bool
shard_has_endpoint(const struct shard_info *shard, struct endpoint *endpoint)
{
	struct failover contacts;
	bool has = false;

	for (size_t i = 0; i < shard->node_count; i++)
		if (endpoint_match(
			endpoint, shard->nodes[i].addresses[SHARD_PORT_TCP]))
			return true;
	if (shard->contact[0] == '\0')
		return false;
	failover_init(&contacts, shard->contact);
	for (size_t i = 0; i < contacts.endpoint_count && !has; i++)
		has = endpoint_match(endpoint, contacts.endpoints[i]);
	failover_deinit(&contacts);
	return has;
}

static bool
topology_has_endpoint(
    const struct topology *topology, struct endpoint *endpoint)
{
	const json_t *member;
	size_t i;

	json_array_foreach(
	    json_object_get(topology->cluster, "members"), i, member)
	{
		if (endpoint_match(endpoint, field_text(member, "tcp_addr")))
			return true;
	}
	for (i = 0; i < topology->shards.map.count; i++)
		if (shard_has_endpoint(
			&topology->shards.map.shards[i], endpoint))
			return true;
	return false;
}

/* A node knows only the host of a member that it has not reached yet. */
static bool
topology_has_host(const struct topology *topology,
    const struct local_node *node, struct endpoint *endpoint)
{
	struct roster roster;
	struct error ignored;
	const json_t *member;
	size_t i;

	if (address_file_read(file_system_real(), node->directory, &roster,
		&ignored) != STATUS_OK)
		return false;
	json_array_foreach(
	    json_object_get(topology->cluster, "members"), i, member)
	{
		if (field_is(member, "tcp_addr", "") &&
		    !field_is_true(member, "up") &&
		    endpoint_match_host(endpoint,
			address_list_find(&roster, field_text(member, "name"))))
			return true;
	}
	return false;
}

static bool
is_own_port(const struct local_node *node, struct endpoint *endpoint)
{
	char operator_socket[PATH_BYTES_MAX];
	const json_t *listener;
	size_t i;

	json_array_foreach(
	    json_object_get(node->status, "listeners"), i, listener)
	{
		if (endpoint_match(endpoint, field_text(listener, "address")))
			return true;
	}
	path_join(operator_socket, node->runtime, CONTROL_OPERATOR_SOCKET);
	return endpoint_match(endpoint, operator_socket);
}

/* Returns true if the answering node's own address is one of `node`. */
static bool
is_report_of_node(
    const struct shard_report *report, const struct local_node *node)
{
	struct endpoint endpoint = {0};
	bool is_own;

	if (report->self >= report->info.node_count)
		return false;
	endpoint.text =
	    report->info.nodes[report->self].addresses[SHARD_PORT_TCP];
	is_own = is_own_port(node, &endpoint);
	endpoint_match_deinit(&endpoint);
	return is_own;
}

/* Adds a member that another node reports as up at `address`. */
static void
overlap_add(struct overlap *overlap, const struct local_node *node,
    const struct topology *topology, const char *name, const char *address)
{
	struct endpoint endpoint = {.text = address};
	const json_t *member;
	size_t i;

	json_array_foreach(
	    json_object_get(topology->cluster, "members"), i, member)
	{
		const char *known = field_text(member, "tcp_addr");
		bool is_self = field_is_true(member, "self");

		if (!field_is(member, "name", name) || address[0] == '\0' ||
		    known[0] == '\0' ||
		    !(is_self || field_is_true(member, "up")))
			continue;
		overlap->count++;
		overlap->equal_count += endpoint_match(&endpoint, known) ||
		    (is_self && is_own_port(node, &endpoint));
	}
	endpoint_match_deinit(&endpoint);
}

/* One match suffices, because a member may have several addresses. */
static bool
overlap_shows_copy(const struct overlap *overlap)
{
	return overlap->count > 0 && overlap->equal_count == 0;
}

static bool
is_copied_cluster(const struct shard_report *report,
    const struct local_node *node, const struct topology *topology)
{
	struct overlap overlap = {0};

	for (size_t i = 0; i < report->info.node_count; i++) {
		const struct shard_node *member = &report->info.nodes[i];

		if (member->is_up)
			overlap_add(&overlap, node, topology, member->name,
			    member->addresses[SHARD_PORT_TCP]);
	}
	return overlap_shows_copy(&overlap);
}

static bool
report_has_node(const struct shard_report *report,
    const struct local_node *node, const struct topology *topology)
{
	uint64_t id = read_instance_id(node);

	if (id == 0)
		return false;
	if (id != report->instance_id)
		return is_live_shard(report) && map_has_instance(report, id);
	if (report->is_cluster)
		return !is_copied_cluster(report, node, topology);
	/* A shard may announce an address that is none of its listeners. */
	if (report->is_enabled)
		return is_copied_shard(report) == topology->is_copy;
	return node->status == NULL || is_report_of_node(report, node);
}

static enum status
ask_endpoints(const struct kvctl *kvctl, const struct local_node *node,
    const struct topology *topology, struct error *err)
{
	struct shard_report report;
	bool is_same;

	if (node_client_ask_shard_report(kvctl,
		u64_min(kvctl->timeout_ms, ENDPOINT_TIMEOUT_MS), &report,
		err) != STATUS_OK)
		return err->code;
	is_same = report_has_node(&report, node, topology);
	shard_report_deinit(&report);
	return is_same ? STATUS_OK
		       : error_set(err, STATUS_CONFLICT, "another store");
}

/* Reads the topology at the first endpoint that is not the node's own. */
static size_t
count_known(const struct local_node *node, const struct failover *list,
    struct topology *topology)
{
	size_t count = 0;

	for (size_t i = 0; i < list->endpoint_count; i++) {
		struct endpoint endpoint = {.text = list->endpoints[i]};
		bool is_own = is_own_port(node, &endpoint);

		if (!is_own && !topology->is_read)
			topology_init(topology, node);
		count += is_own || topology_has_endpoint(topology, &endpoint);
		endpoint_match_deinit(&endpoint);
	}
	return count;
}

static bool
has_known_host(const struct local_node *node, const struct failover *list,
    const struct topology *topology)
{
	bool has = false;

	for (size_t i = 0; i < list->endpoint_count && !has; i++) {
		struct endpoint endpoint = {.text = list->endpoints[i]};

		has = topology_has_host(topology, node, &endpoint);
		endpoint_match_deinit(&endpoint);
	}
	return has;
}

enum status
same_store_check_endpoints(
    const struct kvctl *kvctl, const struct local_node *node, struct error *err)
{
	struct topology topology = {0};
	enum status status = STATUS_OK;
	struct failover list;
	size_t known;

	failover_init(&list, chosen_store.endpoints);
	known = count_known(node, &list, &topology);
	if (known < list.endpoint_count)
		status = ask_endpoints(kvctl, node, &topology, err);
	/* If no endpoint answers, one known address is enough. */
	if (status != STATUS_OK && status != STATUS_CONFLICT &&
	    (known > 0 || has_known_host(node, &list, &topology)))
		status = STATUS_OK;
	topology_deinit(&topology);
	failover_deinit(&list);
	return status;
}

/* Both nodes have the same instance id. */
static bool
is_fellow_member(const struct local_node *node, const struct topology *topology,
    const struct local_node *other)
{
	json_t *report = read_cluster_report(other);
	struct overlap overlap = {0};
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(report, "members"), i, member)
	{
		if (field_is_true(member, "self") ||
		    field_is_true(member, "up"))
			overlap_add(&overlap, node, topology,
			    field_text(member, "name"),
			    field_text(member, "tcp_addr"));
	}
	json_decref(report);
	return topology->cluster != NULL && !overlap_shows_copy(&overlap);
}

bool
same_store_has_nodes(
    const struct local_node *node, const struct local_node *other)
{
	uint64_t id = read_instance_id(other);
	struct topology topology;
	bool is_same;

	if (endpoint_match_text(node->runtime, other->runtime))
		return true;
	topology_init(&topology, node);
	is_same = id != 0 &&
	    (id == read_instance_id(node)
		    ? is_fellow_member(node, &topology, other)
		    : map_has_instance(&topology.shards, id));
	topology_deinit(&topology);
	return is_same;
}
