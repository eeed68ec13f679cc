#include "kvctl/migrate/source/source_replicas.h"

#include <stdio.h>

#include "common/base/array.h"
#include "common/base/text.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/source/cluster_layout.h"
#include "common/client/redis/redis_address.h"
#include "common/client/redis/redis_reply.h"

struct source_replica {
	struct redis_address address;
	struct redis_source source;
	struct source_facts facts;
	struct error failure; /* why the server is left alone */
	bool stays_open; /* and a warning has said so */
};

void
source_replicas_deinit(struct source_replicas *replicas)
{
	for (unsigned i = 0; i < replicas->count; i++) {
		redis_source_deinit(&replicas->all[i]->source);
		mem_free(replicas->all[i]);
	}
	mem_free(replicas->all);
	replicas->all = NULL;
	replicas->count = 0;
}

static bool
is_cluster_node(struct source_replica *replica, struct slice node_id)
{
	struct error ignored;
	struct slice nodes;

	return node_id.size > 0 &&
	    redis_source_cluster_nodes(&replica->source, &nodes, &ignored) ==
	    STATUS_OK &&
	    slice_equal(cluster_nodes_own_id(nodes), node_id);
}

static void
check_config_rights(struct source_replica *replica)
{
	static const char *const probes[] = {"CONFIG GET min-slaves-to-write",
	    "CONFIG SET min-slaves-to-write invalid"};

	for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]); i++) {
		bool is_allowed;
		struct error err;

		if (redis_source_allows(&replica->source, probes[i],
			&is_allowed, &err) != STATUS_OK) {
			replica->failure = err;
			return;
		}
		if (!is_allowed)
			error_set(&replica->failure, STATUS_INVALID,
			    "it refuses CONFIG");
	}
}

/*
 * Through a tunnel or NAT, the address of a replica may lead to an unrelated
 * server. So the server must have the replication id, or the cluster node's id.
 */
static void
add_replica(struct source_replicas *replicas, const char *endpoint,
    const char *replication_id, struct slice node_id)
{
	struct source_replica *replica;

	for (unsigned i = 0; i < replicas->count; i++)
		if (strcmp(replicas->all[i]->address.endpoint, endpoint) == 0)
			return;
	replica = mem_new(sizeof(*replica));
	replica->address = *replicas->master->address;
	replica->address.lookup = REDIS_DIRECT;
	snprintf(replica->address.endpoint, sizeof(replica->address.endpoint),
	    "%s", endpoint);
	replica->source.address = &replica->address;
	replicas->all = array_grow(
	    replicas->all, replicas->count, sizeof(struct source_replica *));
	replicas->all[replicas->count++] = replica;
	if (redis_source_survey(&replica->source, &replica->facts,
		&replica->failure) != STATUS_OK)
		return;
	replica->failure.code = STATUS_OK;
	if (!replica->facts.replication.is_replica ||
	    (strcmp(replica->facts.replication.id, replication_id) != 0 &&
		!is_cluster_node(replica, node_id)))
		error_set(&replica->failure, STATUS_INVALID,
		    "the server at that address does not replicate the source");
	else
		check_config_rights(replica);
}

/* Parses lines such as "slave0:ip=10.0.0.2,port=6379,state=online". */
static enum status
add_connected(struct source_replicas *replicas, struct redis_source *server,
    struct error *err)
{
	char endpoint[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	struct source_replication replication;
	struct slice line;
	struct slice host;
	struct slice port;

	if (redis_source_replication(server, &replication, err) != STATUS_OK)
		return err->code;
	for (struct slice info = server->reply->text;
	     text_cut_line(&info, &line);) {
		/* An import announces no port. */
		if (!text_take(&line, "slave") ||
		    !text_cut(&line, '=', &host) ||
		    !text_cut(&line, ',', &host) ||
		    !text_take(&line, "port=") ||
		    !text_cut(&line, ',', &port) ||
		    slice_equal(port, slice_of_string("0")))
			continue;
		redis_endpoint_format(host, port, endpoint);
		add_replica(replicas, endpoint, replication.id, SLICE_EMPTY);
	}
	return STATUS_OK;
}

static enum status
add_cluster_nodes(struct source_replicas *replicas, struct error *err)
{
	char endpoint[REDIS_ADDRESS_ENDPOINT_BYTES_MAX];
	struct source_facts facts;
	struct slice master_id;
	struct slice nodes;
	struct slice id;

	if (redis_source_survey(replicas->master, &facts, err) != STATUS_OK)
		return err->code;
	if (!facts.is_in_cluster)
		return STATUS_OK;
	if (redis_source_cluster_nodes(replicas->master, &nodes, err) !=
	    STATUS_OK)
		return err->code;
	master_id = cluster_nodes_own_id(nodes);
	while (cluster_nodes_next_replica(&nodes, master_id, &id, endpoint))
		add_replica(replicas, endpoint, facts.replication.id, id);
	return STATUS_OK;
}

static void
find_replicas(struct source_replicas *replicas)
{
	struct error err;

	if (add_cluster_nodes(replicas, &err) != STATUS_OK ||
	    add_connected(replicas, replicas->master, &err) != STATUS_OK)
		kvctl_warn("cannot list the replicas of %s: %s",
		    replicas->master->address->endpoint, err.text);
	/* The array grows during this loop. */
	for (unsigned i = 0; i < replicas->count; i++) {
		struct source_replica *replica = replicas->all[i];

		if (replica->failure.code == STATUS_OK &&
		    add_connected(replicas, &replica->source, &err) !=
			STATUS_OK)
			replica->failure = err;
	}
}

static void
report_open(struct source_replica *replica, const struct error *reason)
{
	replica->stays_open = true;
	kvctl_warn(
	    "after the cutover, the replica %s will accept writes if "
	    "it is promoted (%s); stop it before its master, or run CONFIG SET "
	    "min-replicas-to-write 1000000 there",
	    replica->address.endpoint, reason->text);
}

void
source_replicas_check(struct source_replicas *replicas)
{
	find_replicas(replicas);
	for (unsigned i = 0; i < replicas->count; i++)
		if (replicas->all[i]->failure.code != STATUS_OK)
			report_open(
			    replicas->all[i], &replicas->all[i]->failure);
}

const char *
source_replicas_next_open(
    const struct source_replicas *replicas, unsigned *index)
{
	while (*index < replicas->count) {
		const struct source_replica *replica =
		    replicas->all[(*index)++];

		if (replica->stays_open)
			return replica->address.endpoint;
	}
	return NULL;
}

void
source_replicas_refuse_writes(struct source_replicas *replicas)
{
	find_replicas(replicas);
	for (unsigned i = 0; i < replicas->count; i++) {
		struct source_replica *replica = replicas->all[i];
		struct error err = replica->failure;

		if (err.code == STATUS_OK &&
		    redis_source_refuse_writes(&replica->source, &err) ==
			STATUS_OK)
			replicas->report(
			    "the replica %s refuses writes even if "
			    "it is promoted; %s undoes that",
			    replica->address.endpoint, replica->facts.undo);
		else
			report_open(replica, &err);
	}
}

void
source_replicas_allow_writes(struct source_replicas *replicas)
{
	find_replicas(replicas);
	for (unsigned i = 0; i < replicas->count; i++) {
		struct source_replica *replica = replicas->all[i];
		struct error err = replica->failure;

		if (err.code != STATUS_OK ||
		    redis_source_allow_writes(&replica->source, &err) !=
			STATUS_OK)
			kvctl_warn(
			    "cannot restore the settings of the "
			    "replica %s (%s); check its min-replicas-to-write",
			    replica->address.endpoint, err.text);
	}
}
