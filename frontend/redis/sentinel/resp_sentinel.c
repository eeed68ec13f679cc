/*
 * SENTINEL and its subcommands, with the replies of Redis Sentinel. The queries
 * for addresses run only after sentinel_gate.h has confirmed a leader.
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/loop/loop.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/session/session_reads.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/redis/sentinel/sentinel.h"
#include "frontend/redis/server/resp_state.h"

#define ERROR_NO_MASTER "ERR No such master with that name"
#define ERROR_NO_QUORUM                                                      \
	"NOQUORUM this node has no contact with a majority of its cluster; " \
	"ask another Sentinel"

/* The fields that all instances have, and the further fields of each kind. */
#define INSTANCE_FIELDS 6
#define MASTER_FIELDS 5
#define REPLICA_FIELDS 6

/* Returns the worker's state, with the addresses as this client sees them. */
static struct sentinel *
refresh_sentinel(const struct resp_call *call)
{
	const struct resp *resp = resp_of(call);
	struct sentinel *sentinel = resp->tcp->sentinel;

	cluster_map_refresh(sentinel->masters, resp->session);
	cluster_map_refresh(sentinel->sentinels, resp->session);
	return sentinel;
}

static bool
is_master_name(const struct sentinel *sentinel, struct slice name)
{
	return slice_equal(name, slice_of_string(sentinel->master_name));
}

/* For commands that name the master. Returns NULL after writing the error. */
static struct sentinel *
find_named(struct resp_call *call)
{
	struct sentinel *sentinel = refresh_sentinel(call);

	if (is_master_name(sentinel, call->arguments[2]))
		return sentinel;
	(void)resp_refuse(call, ERROR_NO_MASTER);
	return NULL;
}

static bool
has_majority(const struct resp_call *call)
{
	return !session_lacks_majority(resp_of(call)->session);
}

static const struct cluster_map_node *
master_of(const struct sentinel *sentinel)
{
	return &sentinel->masters->nodes[sentinel->masters->leader];
}

static size_t
count_replicas(const struct sentinel *sentinel)
{
	const struct cluster_map *map = sentinel->masters;
	size_t count = 0;

	for (size_t i = 0; i < map->count + map->down_count; i++)
		count += sentinel_lists_replica(sentinel, i);
	return count;
}

/* Includes this node, and members that are down. */
static size_t
count_sentinels(const struct sentinel *sentinel)
{
	const struct cluster_map *map = sentinel->sentinels;

	return map->count + map->down_count + map->unknown_count;
}

/* Sentinel sends numbers as strings. */
static void
write_decimal(struct buffer *out, uint64_t number)
{
	char text[24];

	snprintf(text, sizeof(text), "%" PRIu64, number);
	resp_write_bulk_string(out, text);
}

static void
write_field(struct buffer *out, const char *name, uint64_t number)
{
	resp_write_bulk_string(out, name);
	write_decimal(out, number);
}

struct instance {
	const struct cluster_map_node *node;
	const char *name;
	const char *kind;
	bool is_down;
	size_t further_fields; /* that the caller writes */
};

/* Some clients read the first five fields by their position. */
static void
write_instance(struct resp_call *call, struct instance instance)
{
	const struct cluster_map_node *node = instance.node;
	struct buffer *out = call->out;
	char flags[32];

	snprintf(flags, sizeof(flags),
	    instance.is_down ? "s_down,%s,disconnected" : "%s", instance.kind);
	resp_write_map(out, resp_protocol(call),
	    INSTANCE_FIELDS + instance.is_down + instance.further_fields);
	resp_write_pair(out, "name", instance.name);
	resp_write_pair(out, "ip", node->host);
	write_field(out, "port", node->port);
	resp_write_pair(out, "runid", node->id);
	resp_write_pair(out, "flags", flags);
	write_field(out, "link-pending-commands", 0);
	if (instance.is_down)
		write_field(out, "s-down-time",
		    loop_now_ms(resp_of(call)->tcp->front->loop) -
			node->down_since_ms);
}

static void
write_master(struct resp_call *call, const struct sentinel *sentinel)
{
	struct buffer *out = call->out;

	write_instance(call,
	    (struct instance){.node = master_of(sentinel),
		.name = sentinel->master_name,
		.kind = "master",
		.further_fields = MASTER_FIELDS});
	resp_write_pair(out, "role-reported", "master");
	write_field(out, "config-epoch", sentinel->masters->epoch);
	write_field(out, "num-slaves", count_replicas(sentinel));
	write_field(out, "num-other-sentinels", count_sentinels(sentinel) - 1);
	write_field(out, "quorum", sentinel->masters->quorum_size);
}

static void
write_replica(
    struct resp_call *call, const struct sentinel *sentinel, size_t index)
{
	const struct cluster_map *map = sentinel->masters;
	const struct cluster_map_node *node = &map->nodes[index];
	bool is_down = index >= map->count;
	char name[CLUSTER_MAP_HOST_BYTES + 16];
	struct buffer *out = call->out;

	snprintf(name, sizeof(name), "%s:%u", node->host, node->port);
	write_instance(call,
	    (struct instance){.node = node,
		.name = name,
		.kind = "slave",
		.is_down = is_down,
		.further_fields = REPLICA_FIELDS});
	resp_write_pair(out, "role-reported", "slave");
	resp_write_pair(out, "master-link-status", is_down ? "err" : "ok");
	resp_write_pair(out, "master-host", master_of(sentinel)->host);
	write_field(out, "master-port", master_of(sentinel)->port);
	/* In Redis 100 is the default, and 0 is never promoted. */
	write_field(out, "slave-priority", node->is_voter ? 100 : 0);
	write_field(out, "slave-repl-offset", is_down ? 0 : map->sequence);
}

enum answer
resp_run_sentinel_get_master(struct resp_call *call)
{
	const struct sentinel *sentinel = refresh_sentinel(call);

	if (!is_master_name(sentinel, call->arguments[2])) {
		resp_write_null_array(call->out, resp_protocol(call));
		return ANSWER_REPLIED;
	}
	resp_write_array(call->out, 2);
	resp_write_bulk_string(call->out, master_of(sentinel)->host);
	write_decimal(call->out, master_of(sentinel)->port);
	return ANSWER_REPLIED;
}

enum answer
resp_run_sentinel_master(struct resp_call *call)
{
	const struct sentinel *sentinel = find_named(call);

	if (sentinel != NULL)
		write_master(call, sentinel);
	return ANSWER_REPLIED;
}

enum answer
resp_run_sentinel_masters(struct resp_call *call)
{
	resp_write_array(call->out, 1);
	write_master(call, refresh_sentinel(call));
	return ANSWER_REPLIED;
}

enum answer
resp_run_sentinel_replicas(struct resp_call *call)
{
	const struct sentinel *sentinel = find_named(call);
	const struct cluster_map *map;

	if (sentinel == NULL)
		return ANSWER_REPLIED;
	map = sentinel->masters;
	resp_write_array(call->out, count_replicas(sentinel));
	for (size_t i = 0; i < map->count + map->down_count; i++)
		if (sentinel_lists_replica(sentinel, i))
			write_replica(call, sentinel, i);
	return ANSWER_REPLIED;
}

enum answer
resp_run_sentinel_sentinels(struct resp_call *call)
{
	const struct sentinel *sentinel = find_named(call);
	const struct cluster_map *map;

	if (sentinel == NULL)
		return ANSWER_REPLIED;
	map = sentinel->sentinels;
	resp_write_array(call->out, map->count + map->down_count - 1);
	for (size_t i = 1; i < map->count + map->down_count; i++)
		write_instance(call,
		    (struct instance){.node = &map->nodes[i],
			.name = map->nodes[i].id,
			.kind = "sentinel",
			.is_down = i >= map->count});
	return ANSWER_REPLIED;
}

enum answer
resp_run_sentinel_ckquorum(struct resp_call *call)
{
	const struct sentinel *sentinel = find_named(call);
	char text[96];

	if (sentinel == NULL)
		return ANSWER_REPLIED;
	if (!has_majority(call))
		return resp_refuse(call, ERROR_NO_QUORUM);
	snprintf(text, sizeof(text),
	    "OK %zu usable Sentinels. Quorum and failover authorization can be "
	    "reached",
	    sentinel->sentinels->count);
	resp_write_simple(call->out, text);
	return ANSWER_REPLIED;
}

enum answer
resp_run_sentinel_myid(struct resp_call *call)
{
	resp_write_bulk_string(
	    call->out, refresh_sentinel(call)->sentinels->nodes[0].id);
	return ANSWER_REPLIED;
}

/* Returns a reachable follower that can lead, this node first; or NULL. */
static const struct cluster_map_node *
pick_successor(const struct cluster_map *map)
{
	for (size_t i = 0; map->has_leader && i < map->count; i++)
		if (map->nodes[i].is_voter && !map->nodes[i].is_leader)
			return &map->nodes[i];
	return NULL;
}

static enum answer
reply_to_failover(struct resp_call *call, struct sentinel_failover *failover)
{
	if (failover->state != FAILOVER_DONE)
		return ANSWER_WAITS;
	failover->session = NULL;
	if (failover->result.code == STATUS_OK)
		resp_write_simple(call->out, "OK");
	else
		resp_write_error(call->out, "ERR leadership transfer: %s",
		    failover->result.text);
	return ANSWER_DONE;
}

/* Unlike Redis Sentinel, it replies when the new leader has taken over. */
enum answer
resp_run_sentinel_failover(struct resp_call *call)
{
	struct sentinel *sentinel = find_named(call);
	struct session *session = resp_of(call)->session;
	const struct cluster_map_node *successor;
	struct sentinel_failover *failover;
	struct error err;

	if (sentinel == NULL)
		return ANSWER_REPLIED;
	failover = &sentinel->failover;
	if (failover->session == session)
		return reply_to_failover(call, failover);
	sentinel_failover_poll(failover);
	if (failover->state != FAILOVER_IDLE)
		return resp_refuse(call, "INPROG Failover already in progress");
	successor = pick_successor(sentinel->masters);
	if (successor == NULL)
		return resp_refuse(
		    call, "NOGOODSLAVE No suitable replica to promote");
	if (sentinel_failover_start(failover, session, successor, &err) !=
	    STATUS_OK)
		return resp_refuse(call, "ERR %s", err.text);
	admin_log_transfer(call->identity, successor->name);
	return ANSWER_WAITS;
}

void
sentinel_write_info(const struct resp_call *call, struct buffer *text)
{
	const struct sentinel *sentinel = refresh_sentinel(call);
	const struct cluster_map_node *master = master_of(sentinel);
	bool has_master = has_majority(call);

	buffer_printf(text,
	    "sentinel_masters:%d\r\nsentinel_tilt:0\r\n"
	    "sentinel_running_scripts:0\r\nsentinel_scripts_queue_length:0\r\n",
	    has_master);
	if (has_master)
		buffer_printf(text,
		    "master0:name=%s,status=ok,address=%s:%u,slaves=%zu,"
		    "sentinels=%zu\r\n",
		    sentinel->master_name, master->host, master->port,
		    count_replicas(sentinel), count_sentinels(sentinel));
}

void
sentinel_write_role(struct resp_call *call)
{
	resp_write_array(call->out, 2);
	resp_write_bulk_string(call->out, "sentinel");
	resp_write_array(call->out, 1);
	resp_write_bulk_string(
	    call->out, resp_of(call)->tcp->sentinel->master_name);
}
