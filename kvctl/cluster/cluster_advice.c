#include "kvctl/cluster/cluster_advice.h"

#include <string.h>

#include "common/codec/name_set.h"
#include "common/ipc/cluster_report.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/amount_text.h"
#include "kvctl/cluster/cluster.h"
#include "kvctl/cli/field.h"
#include "common/protocols/status/cluster_voters.h"

/* A busy disk may keep silent for less than that. */
#define DISK_WAIT_MS 1000

/* Time enough for a person to renew a certificate. */
#define CERTIFICATE_LEFT_S (7 * 86400)

static void
advise_on_quorum(
    const json_t *status, const struct voters *voters, struct buffer *out)
{
	if (field_is(status, "leader", "")) {
		buffer_printf(out,
		    "there is no leader, so writes are unavailable: %zu of the "
		    "%zu voters are up as seen by %s, and %zu are needed\n",
		    voters->up, voters->count, field_text(status, "node"),
		    voters->majority);
		if (voters->up < voters->majority)
			buffer_printf(out,
			    "if the other voters are permanently lost, run "
			    "kvctl cluster recover DIR on a surviving node\n");
	} else if (voters->count > 1 && voters->up == voters->majority)
		buffer_printf(out,
		    "%zu of the %zu voters are up: if one more fails, writes "
		    "become unavailable\n",
		    voters->up, voters->count);
}

void
cluster_advise_on_quorum_size(const json_t *status, struct buffer *out)
{
	size_t size = (size_t)field_number(status, "configured_quorum_size");
	size_t count = cluster_count_voters(status).count;

	if (count < size && field_is(status, "write_refusal", ""))
		buffer_printf(out,
		    "quorum_size is %zu, but the cluster has %zu voter%s, so "
		    "writes are acknowledged with fewer copies: run %s, or "
		    "lower the setting\n",
		    size, count, amount_text_plural((long long)count),
		    ADVICE("cluster add NODE --voter"));
}

static void
advise_on_room(const struct voters *voters, struct buffer *out)
{
	if (voters->up >= voters->needed && voters->with_room < voters->needed)
		buffer_printf(out,
		    "%zu of the %zu voters have free disk space, and %zu are "
		    "needed: writes are refused, except possibly deletes\n",
		    voters->with_room, voters->count, voters->needed);
}

static bool
is_unsound(const json_t *member)
{
	return field_is(member, "data", "wrong") ||
	    field_is(member, "health", "unsound") ||
	    field_is(member, "health", "waiting") ||
	    field_is(member, "health", "healing");
}

static void
advise_on_data(const json_t *members, struct buffer *out)
{
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		if (is_unsound(member))
			buffer_printf(out, "%s %s: %s\n",
			    field_text(member, "name"),
			    field_is(member, "data", "wrong")
				? "has data that differs from the majority"
				: "has damaged tables",
			    field_is(member, "health", "healing")
				? "it is repairing its data from a peer"
				: "it will repair its data from a peer "
				  "automatically; if it does not, see its log");
		else if (field_is(member, "data", "unclear"))
			buffer_printf(out,
			    "the data of %s differs from other nodes, and no "
			    "majority agrees: make a checkpoint of each node, "
			    "and compare their kvctl db dump output\n",
			    field_text(member, "name"));
	}
}

static void
advise_on_disk(const json_t *member, struct buffer *out)
{
	json_int_t wait_ms = field_number(member, "disk_wait_ms");

	if (wait_ms >= DISK_WAIT_MS)
		buffer_printf(out,
		    "the disk of %s has not responded for %lld s: check the "
		    "disk; until it responds, requests to that node time out, "
		    "and the other nodes continue without it\n",
		    field_text(member, "name"), (long long)(wait_ms / 1000));
	if (field_is(member, "space", "soft"))
		buffer_printf(out,
		    "the disk of %s is low on space: free some space, or "
		    "delete keys\n",
		    field_text(member, "name"));
	else if (field_is(member, "space", "hard"))
		buffer_printf(out,
		    "the disk of %s is full: free some space; until then that "
		    "node accepts no writes and may lag, and afterwards it "
		    "resumes automatically\n",
		    field_text(member, "name"));
}

bool
cluster_is_refused(const json_t *status, const json_t *member, long long now_s)
{
	long long end_s = field_number(member, "certificate_end_s");
	const json_t *trouble;
	size_t i;

	if (field_is_true(member, "up"))
		return false;
	/* A node that has never spoken to it does not know when it ends. */
	json_array_foreach(json_object_get(status, "troubles"), i, trouble)
	{
		if (field_is(trouble, "peer", field_text(member, "name")) &&
		    field_is(trouble, "kind", "tls"))
			return true;
	}
	return end_s != 0 && end_s <= now_s;
}

/* What it had acknowledged, others may count on. */
static void
advise_on_older(const json_t *member, struct buffer *out)
{
	const char *name = field_text(member, "name");

	buffer_printf(out,
	    "%s restarted with an older copy of its disk, lacks some of the "
	    "entries up to %lld that it had acknowledged, and is excluded: run "
	    "%s, start it with a new, empty -data-dir, and run %s\n",
	    name, field_number(member, "lost_index"),
	    ADVICE("cluster remove %s", name),
	    ADVICE("cluster add %s --voter", name));
}

static void
advise_on_members(const json_t *status, long long now_s, struct buffer *out)
{
	const json_t *members = json_object_get(status, "members");
	const json_t *first = json_array_get(members, 0);
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		const char *name = field_text(member, "name");

		/* What is wrong with its certificate is told below. */
		if (cluster_is_refused(status, member, now_s))
			continue;
		if (field_number(member, "lost_index") > 0) {
			advise_on_older(member, out);
			continue;
		}
		if (!field_is_true(member, "up") &&
		    (field_is(status, "leader", "") ||
			cluster_has_members_file(status)))
			buffer_printf(
			    out, "%s is unreachable: start it\n", name);
		else if (!field_is_true(member, "up"))
			buffer_printf(out,
			    "%s is unreachable: start it or, if its disk is "
			    "lost, run %s\n",
			    name, ADVICE("cluster remove %s", name));
		else if (!field_is(member, "version", "") &&
		    !field_is(first, "version", "") &&
		    !field_is(member, "version", field_text(first, "version")))
			buffer_printf(out,
			    "%s runs version %s, but %s runs %s: install the "
			    "same version on both\n",
			    name, field_text(member, "version"),
			    field_text(first, "name"),
			    field_text(first, "version"));
		if (field_is_true(member, "limits_differ"))
			buffer_printf(out, CLUSTER_LIMITS_DIFFER "\n", name,
			    field_text(status, "node"));
		if (field_is_true(member, "up"))
			advise_on_disk(member, out);
	}
}

static bool
has_name(const json_t *names, const char *name, size_t count)
{
	for (size_t i = 0; i < count && i < json_array_size(names); i++) {
		const char *text = json_string_value(json_array_get(names, i));

		if (text != NULL && node_name_equal(text, name))
			return true;
	}
	return false;
}

bool
cluster_is_listed(const json_t *status, const char *name, size_t count)
{
	return has_name(json_object_get(status, "listed"), name, count);
}

bool
cluster_is_listed_non_voter(const json_t *status, const char *name)
{
	return has_name(
	    json_object_get(status, "listed_non_voters"), name, SIZE_MAX);
}

static bool
is_in_file(const json_t *status, const json_t *node)
{
	return cluster_is_listed(status, field_text(node, "name"), SIZE_MAX) ||
	    cluster_is_listed_non_voter(status, field_text(node, "name"));
}

static void
advise_on_non_voters(const json_t *status, struct buffer *out)
{
	const json_t *members = json_object_get(status, "members");
	const json_t *node;
	size_t i;

	json_array_foreach(
	    json_object_get(status, "listed_non_voters"), i, node)
	{
		const char *name = json_string_value(node);
		const json_t *member =
		    name == NULL ? NULL : cluster_find(members, name);

		if (name != NULL && member == NULL &&
		    json_array_size(members) > 0)
			buffer_printf(out,
			    "%s is in the members file, and is added when it "
			    "has started with an empty data directory\n",
			    name);
		else if (field_is(member, "role", "voter"))
			buffer_printf(out,
			    "%s is a non-voter in the members file, and gives "
			    "up its vote when three listed voters have "
			    "theirs\n",
			    name);
	}
}

/* Reports how the members differ from the members file. */
static void
advise_on_members_file(const json_t *status, struct buffer *out)
{
	const json_t *members = json_object_get(status, "members");
	const json_t *node;
	struct error err;
	size_t i;

	json_array_foreach(json_object_get(status, "listed"), i, node)
	{
		const char *name = json_string_value(node);

		if (name != NULL && json_array_size(members) > 0 &&
		    !field_is(cluster_find(members, name), "role", "voter"))
			buffer_printf(out,
			    "%s is in the members file, and becomes a voter "
			    "when it has started and caught up\n",
			    name);
	}
	advise_on_non_voters(status, out);
	json_array_foreach(members, i, node)
	{
		if (!is_in_file(status, node))
			buffer_printf(out,
			    "%s is not in the members file, and is removed "
			    "when three listed nodes are voters and have a "
			    "quorum\n",
			    field_text(node, "name"));
	}
	json_array_foreach(json_object_get(status, "strangers"), i, node)
	{
		if (cluster_check_data(status, node, &err) != STATUS_OK)
			buffer_printf(out, "%s\n", err.text);
		else if (!is_in_file(status, node))
			buffer_printf(out,
			    "%s is waiting to join, but is not in the members "
			    "file\n",
			    field_text(node, "name"));
		else if (json_is_false(json_object_get(node, "admitted")))
			buffer_printf(out,
			    "a node at %s calls itself %s, but does not answer "
			    "at that name's address in the members file\n",
			    field_text(node, "address"),
			    field_text(node, "name"));
	}
}

/*
 * A cluster with three or five voters may want its other members as they are.
 */
static void
advise_on_growth(const json_t *status, struct buffer *out)
{
	size_t voters = cluster_count_voters(status).count;
	bool should_promote =
	    (voters < 3 || voters % 2 == 0) && !field_is(status, "leader", "");
	const json_t *node;
	size_t i;

	if (voters == 6)
		buffer_printf(out,
		    "six voters stop if three fail; if they are at two sites, "
		    "give the votes to one: run %s\n",
		    ADVICE("cluster switch NODE..."));
	json_array_foreach(json_object_get(status, "members"), i, node)
	{
		if (should_promote && field_is(node, "role", "standby") &&
		    cluster_has_caught_up(status, node))
			buffer_printf(out,
			    "%s has caught up, but is not a voter: run %s\n",
			    field_text(node, "name"),
			    ADVICE("cluster promote %s",
				field_text(node, "name")));
	}
	json_array_foreach(json_object_get(status, "strangers"), i, node)
	{
		struct error err;

		if (cluster_check_data(status, node, &err) != STATUS_OK)
			buffer_printf(out, "%s\n", err.text);
		else
			buffer_printf(out,
			    "%s, at %s, is waiting to join: run %s\n",
			    field_text(node, "name"),
			    field_text(node, "address"),
			    ADVICE("cluster add %s", field_text(node, "name")));
	}
}

/* What it knows of the nodes that it was told of, besides that they are down */
static void
advise_on_peers(const json_t *status, struct buffer *out)
{
	const json_t *trouble;
	size_t i;

	json_array_foreach(json_object_get(status, "troubles"), i, trouble)
	{
		const json_t *member =
		    cluster_find(json_object_get(status, "members"),
			field_text(trouble, "peer"));

		/* That a member is away is told already, not why. */
		if (member == NULL || field_is_true(member, "up") ||
		    !field_is(trouble, "kind", "silent"))
			buffer_printf(out, "%s reports about %s: it %s\n",
			    field_text(status, "node"),
			    field_text(trouble, "peer"),
			    field_text(trouble, "text"));
	}
}

static void
advise_on_certificates(
    const json_t *members, long long now_s, struct buffer *out)
{
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		long long end_s = field_number(member, "certificate_end_s");
		long long left_s = end_s - now_s;

		if (end_s == 0 || left_s >= CERTIFICATE_LEFT_S)
			continue;
		if (left_s <= 0)
			buffer_printf(out, "the certificate of %s has expired",
			    field_text(member, "name"));
		else
			buffer_printf(out,
			    "the certificate of %s expires in %lld hour%s",
			    field_text(member, "name"), left_s / 3600,
			    amount_text_plural(left_s / 3600));
		buffer_printf(out,
		    ": renew that node's cluster.tls_... files; they are "
		    "reloaded automatically\n");
	}
}

/* A member is described once it has announced its TCP port. */
static void
advise_on_shards(const json_t *members, struct buffer *out)
{
	const json_t *enabled = NULL;
	const json_t *member;
	size_t i;

	json_array_foreach(members, i, member)
	{
		if (field_is_true(member, "shards_enabled"))
			enabled = member;
	}
	json_array_foreach(members, i, member)
	{
		if (enabled != NULL && !field_is(member, "tcp_addr", "") &&
		    !field_is_true(member, "shards_enabled"))
			buffer_printf(out,
			    "%s lacks shards.enabled, which %s has, so slots "
			    "cannot move while it leads: set it, and restart "
			    "the node\n",
			    field_text(member, "name"),
			    field_text(enabled, "name"));
	}
}

void
cluster_advice(const json_t *status, long long now_s, struct buffer *out)
{
	const json_t *members = json_object_get(status, "members");
	struct voters voters = cluster_count_voters(status);

	if (field_is_true(status, "superseded")) {
		buffer_printf(out,
		    "this cluster was replaced by kvctl cluster recover on "
		    "another node, so %s serves no clients: stop it, keep its "
		    "data directory for the writes that the new cluster lacks, "
		    "and add it to that cluster with an empty one\n",
		    field_text(status, "node"));
		return;
	}
	if (field_is_true(status, "removed")) {
		buffer_printf(out,
		    "%s was removed from its cluster: stop it, or %s\n",
		    field_text(status, "node"),
		    cluster_has_members_file(status)
			? "list it in the members file"
			: "start it with a new, empty "
			  "-data-dir and add it again");
		return;
	}
	if (field_is(status, "role", "forming") &&
	    field_is(status, "data", "own"))
		buffer_printf(out,
		    "%s has data, but is not in a cluster yet: run %s to make "
		    "it a one-node cluster, then %s on this node for each "
		    "other node\n",
		    field_text(status, "node"), ADVICE("cluster found"),
		    ADVICE("cluster add"));
	else if (field_is(status, "role", "forming") &&
	    cluster_has_members_file(status))
		buffer_printf(out,
		    "%s is not in a cluster yet: it forms one when all nodes "
		    "in the members file respond and are empty, or joins "
		    "their cluster when that has a leader\n",
		    field_text(status, "node"));
	else if (field_is(status, "role", "forming"))
		buffer_printf(out,
		    "%s is not in a cluster yet: it forms one when all its "
		    "configured peers respond and agree; to join an existing "
		    "cluster, run kvctl cluster add %s on a member\n",
		    field_text(status, "node"), field_text(status, "node"));
	else
		advise_on_quorum(status, &voters, out);
	if (!field_is(status, "write_refusal", ""))
		buffer_printf(out, "writes are refused: %s\n",
		    field_text(status, "write_refusal"));
	cluster_advise_on_quorum_size(status, out);
	advise_on_room(&voters, out);
	advise_on_members(status, now_s, out);
	advise_on_certificates(members, now_s, out);
	if (cluster_has_members_file(status))
		advise_on_members_file(status, out);
	else
		advise_on_growth(status, out);
	advise_on_data(members, out);
	advise_on_shards(members, out);
	if (field_is(status, "store", "away"))
		buffer_printf(out,
		    "storaged on %s is down: run kvctl worker list on that "
		    "node\n",
		    field_text(status, "node"));
	advise_on_peers(status, out);
}
