/* The verbs of kvctl that concern the cluster of the node on this host. */
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/buffer.h"
#include "common/os/clock.h"
#include "common/os/sleep.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/amount_text.h"
#include "common/client/moment.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cluster/cluster.h"
#include "kvctl/cluster/cluster_advice.h"
#include "kvctl/connect/control.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"
#include "kvctl/connect/sink.h"
#include "kvctl/connect/crash_report.h"
#include "kvctl/connect/remote_facts.h"
#include "common/protocols/status/cluster_voters.h"
#include "kvctl/shard/local_shard.h"
#include "replicator/bootstrap/own_data.h"

#define TIME_BYTES 32

/* Status */

static const char *
state_word(const json_t *status, const json_t *member, long long now_s)
{
	if (cluster_is_refused(status, member, now_s))
		return "refused";
	if (field_number(member, "lost_index") > 0)
		return "older";
	if (!field_is_true(member, "up"))
		return "away";
	return field_is(member, "name", field_text(status, "leader")) ? "leads"
								      : "up";
}

/* A moment for people; borrowed from `memory`. */
static const char *
time_of(long long time_ms, char memory[TIME_BYTES])
{
	struct buffer text = {0};

	own_data_print_time((uint64_t)time_ms, &text);
	snprintf(memory, TIME_BYTES, "%.*s", (int)buffer_size(&text),
	    (const char *)buffer_slice(&text).data);
	buffer_deinit(&text);
	return memory;
}

static void
print_member(const json_t *status, const json_t *member, long long now_s)
{
	const char *name = field_text(member, "name");
	bool is_known =
	    field_is(status, "role", "leader") || field_is_true(member, "self");
	long long match = field_number(member, "match_index");
	long long lag = field_number(status, "last_index") - match;
	char progress[96] = "          -        -           -       -";
	char round_trip[32] = "-";

	if (is_known)
		snprintf(progress, sizeof(progress),
		    "%11lld %8lld %7lld KiB %5.1f s", match, lag > 0 ? lag : 0,
		    (field_number(member, "lag_bytes") + 1023) / 1024,
		    (double)u64_max((uint64_t)field_number(member, "lag_ms"),
			(uint64_t)field_number(member, "store_lag_ms")) /
			1000);
	if (field_number(member, "round_trip_us") > 0)
		snprintf(round_trip, sizeof(round_trip), "%.2f ms",
		    (double)field_number(member, "round_trip_us") / 1000);
	printf("%-16s %-8s %-7s %s %11s  %s\n", name,
	    field_text(member, "role"), state_word(status, member, now_s),
	    progress, round_trip, field_text(member, "version"));
}

/* Of the one that ends first: when that breaks, so does what it links. */
static void
print_certificates(const json_t *members)
{
	const json_t *member;
	const char *name = "";
	long long first_s = 0;
	char time[TIME_BYTES];
	size_t i;

	json_array_foreach(members, i, member)
	{
		long long end_s = field_number(member, "certificate_end_s");

		if (end_s == 0 || (first_s != 0 && end_s >= first_s))
			continue;
		first_s = end_s;
		name = field_text(member, "name");
	}
	if (first_s != 0)
		printf("certified  until %s (%s)\n",
		    time_of(first_s * 1000, time), name);
}

static void
print_status(const json_t *status)
{
	const json_t *members = json_object_get(status, "members");
	const char *leader = field_text(status, "leader");
	long long now_s = (long long)(clock_wall_ms(&clock_system) / 1000);
	struct buffer advice = {0};
	const json_t *member;
	size_t i;

	printf("cluster    %s\n", field_text(status, "cluster"));
	printf("leader     %s, in term %lld\n",
	    leader[0] != '\0' ? leader : "none", field_number(status, "term"));
	printf("committed  up to entry %lld, on %lld node%s each\n",
	    field_number(status, "commit_index"),
	    field_number(status, "quorum_size"),
	    amount_text_plural(field_number(status, "quorum_size")));
	print_certificates(members);
	printf("seen by    %s\n\n", field_text(status, "node"));
	if (json_array_size(members) > 0)
		printf("%-16s %-8s %-7s %11s %8s %11s %7s %11s  %s\n", "NODE",
		    "ROLE", "STATE", "MATCH", "LAG", "OF", "FOR", "ROUND TRIP",
		    "VERSION");
	json_array_foreach(members, i, member)
	    print_member(status, member, now_s);
	cluster_advice(status, now_s, &advice);
	if (buffer_size(&advice) > 0)
		printf("\n%.*s", (int)buffer_size(&advice),
		    (const char *)buffer_slice(&advice).data);
	buffer_deinit(&advice);
}

/* Gets the members `cluster` and `crash_loop` from the node on this host. */
static enum exit_code
ask_local_facts(const struct kvctl *kvctl, json_t **out)
{
	struct error err;
	json_t *status = cluster_ask_status(kvctl, &err);
	struct crash_record crash;

	if (status == NULL)
		return kvctl_fail(&err);
	*out = json_pack("{s:o, s:s}", "cluster", status, "crash_loop",
	    crash_report_find(kvctl, &crash) ? crash.report : "");
	return EXIT_DONE;
}

static enum exit_code
report_cluster(const struct kvctl *kvctl, const json_t *facts)
{
	json_t *status = json_object_get(facts, "cluster");
	enum exit_code code;

	if (status == NULL)
		return kvctl_say(field_is_true(facts, "cluster_silent")
			? EXIT_UNREACHABLE
			: EXIT_REFUSED,
		    "%s", field_text(facts, "cluster_error"));
	code = cluster_takes_writes(status) ? EXIT_DONE : EXIT_REFUSED;
	/* Raft stays healthy even if all stores die at an entry. */
	if (!field_is(facts, "crash_loop", ""))
		code = kvctl_say(
		    EXIT_REFUSED, "%s", field_text(facts, "crash_loop"));
	if (kvctl->is_json)
		output_json(json_incref(status));
	else
		print_status(status);
	return code;
}

enum exit_code
kvctl_cluster_status(const struct kvctl *kvctl)
{
	json_t *facts = NULL;
	enum exit_code code = remote_facts_are_wanted()
	    ? remote_facts_ask(kvctl, &facts)
	    : ask_local_facts(kvctl, &facts);

	if (code == EXIT_DONE)
		code = report_cluster(kvctl, facts);
	json_decref(facts);
	return code;
}

/* Changes */

/*
 * The whole of a verb on a member, by default the leader's successor; `done` is
 * what to say of it then.
 */
static enum exit_code
change_member(
    const struct kvctl *kvctl, enum cluster_verb verb, const char *done)
{
	struct error err;
	json_t *status = cluster_ask_status(kvctl, &err);
	const json_t *member = NULL;
	enum exit_code code = EXIT_DONE;

	if (status != NULL)
		member = kvctl->word_count > 0
		    ? cluster_find_member(status, kvctl->words[0], &err)
		    : cluster_find_successor(status, &err);
	if (member == NULL ||
	    cluster_ask(kvctl, verb, member, "", &err) != STATUS_OK)
		code = kvctl_fail(&err);
	else if (!kvctl->is_json)
		printf("%s %s\n", field_text(member, "name"), done);
	json_decref(status);
	return kvctl_confirm(kvctl, code);
}

enum exit_code
kvctl_cluster_promote(const struct kvctl *kvctl)
{
	return change_member(kvctl, CLUSTER_PROMOTE, "votes");
}

enum exit_code
kvctl_cluster_remove(const struct kvctl *kvctl)
{
	return change_member(kvctl, CLUSTER_REMOVE,
	    "is no longer a member; stop it if it is still running");
}

/* Returns the node that waits under this name, or a member that is up. */
static const json_t *
find_candidate(const json_t *status, const char *name)
{
	const json_t *joining =
	    cluster_find(json_object_get(status, "strangers"), name);
	const json_t *member =
	    cluster_find(json_object_get(status, "members"), name);

	if (joining != NULL)
		return joining;
	return field_is_true(member, "up") ? member : NULL;
}

/* A node that the command line names, and the address for its peers. */
struct addition {
	char name[CLUSTER_NAME_BYTES_MAX + 1];
	const char *given_address; /* "": the one that it advertises */
	json_t *status; /* owns the next two */
	const json_t *node;
	const char *address;
};

/* Returns NOT_FOUND if the status or the leader does not have the node. */
static enum status
try_add(const struct kvctl *kvctl, struct addition *add, struct error *err)
{
	json_decref(add->status);
	add->status = cluster_ask_status(kvctl, err);
	if (add->status == NULL)
		return err->code;
	add->node = find_candidate(add->status, add->name);
	if (add->node == NULL)
		return STATUS_NOT_FOUND;
	add->address = add->given_address[0] != '\0'
	    ? add->given_address
	    : field_text(add->node, "address");
	if (cluster_check_data(add->status, add->node, err) != STATUS_OK)
		return err->code;
	return cluster_ask(kvctl, CLUSTER_ADD, add->node, add->address, err);
}

/* Waits for a node that may have been started a moment ago. */
static enum status
add_node(const struct kvctl *kvctl, struct addition *add, struct error *err)
{
	uint64_t end_ms = moment_ms() + kvctl->timeout_ms;

	do {
		enum status status = try_add(kvctl, add, err);

		if (status != STATUS_NOT_FOUND)
			return status;
		sleep_ms(CLUSTER_POLL_MS);
	} while (moment_ms() < end_ms);
	return error_set(err, STATUS_NOT_FOUND,
	    "no node named \"%.64s\" is waiting to join; start this "
	    "release with -node-id %.64s, an empty -data-dir, "
	    "-replication-addr, "
	    "-peers that lists members, and their password",
	    add->name, add->name);
}

static enum status
promote_added(const struct kvctl *kvctl, const json_t *node, struct error *err)
{
	enum status status = cluster_promote(kvctl, node, err);

	if (status != STATUS_CONFLICT)
		return status;
	return error_wrap(err,
	    "the node was added, but is not a voter yet; run %s later",
	    ADVICE("cluster promote %s", field_text(node, "name")));
}

enum exit_code
kvctl_cluster_add(const struct kvctl *kvctl)
{
	const char *word = kvctl->words[0];
	size_t size = strcspn(word, "=");
	bool is_voter = arguments_has(kvctl->arguments, OPTION_VOTER);
	struct addition add = {
	    .given_address = word[size] == '=' ? word + size + 1 : ""};
	enum exit_code code = EXIT_DONE;
	struct error err;

	snprintf(add.name, sizeof(add.name), "%.*s", (int)size, word);
	if (add_node(kvctl, &add, &err) != STATUS_OK ||
	    (is_voter && promote_added(kvctl, add.node, &err) != STATUS_OK))
		code = kvctl_fail(&err);
	else if (!kvctl->is_json && is_voter)
		printf("%s%s%s is a member and a voter\n", add.name,
		    add.address[0] != '\0' ? " at " : "", add.address);
	else if (!kvctl->is_json)
		printf("%s%s%s is a member; %s shows when it has caught up\n",
		    add.name, add.address[0] != '\0' ? " at " : "", add.address,
		    ADVICE("cluster status"));
	json_decref(add.status);
	return kvctl_confirm(kvctl, code);
}

enum exit_code
kvctl_cluster_transfer(const struct kvctl *kvctl)
{
	return change_member(kvctl, CLUSTER_TRANSFER, "leads");
}

/* A node with data becomes the first of a cluster. */

enum status
cluster_check_data(
    const json_t *status, const json_t *stranger, struct error *err)
{
	const char *name = field_text(stranger, "name");
	long long founded_ms = field_number(status, "written_ms");
	char times[2][TIME_BYTES];

	if (!field_is(stranger, "data", "other"))
		return STATUS_OK;
	return error_set(err, STATUS_CONFLICT,
	    "%s has its own data, last written %s%s%s: if that data is not "
	    "needed, start %s with a new, empty -data-dir",
	    name, time_of(field_number(stranger, "written_ms"), times[0]),
	    founded_ms > 0 ? "; the cluster was created from data last written "
			   : "",
	    founded_ms > 0 ? time_of(founded_ms, times[1]) : "", name);
}

/* Copies that differ are not to be chosen from by whoever comes first. */
static enum status
check_peers(const json_t *status, struct error *err)
{
	char times[2][TIME_BYTES];
	const json_t *peer;
	size_t i;

	json_array_foreach(json_object_get(status, "troubles"), i, peer)
	{
		if (json_object_get(peer, "other_data_ms") == NULL)
			continue;
		return error_set(err, STATUS_CONFLICT,
		    "%s has different data, last written %s, and %s has data "
		    "last written %s: stop the node whose data the cluster "
		    "should not use, or start it with a new, empty -data-dir",
		    field_text(peer, "peer"),
		    time_of(field_number(peer, "other_data_ms"), times[0]),
		    field_text(status, "node"),
		    time_of(field_number(status, "written_ms"), times[1]));
	}
	return STATUS_OK;
}

/* Until it leads itself, or the time is over. */
static enum status
await_leader(const struct kvctl *kvctl, json_t **out, struct error *err)
{
	uint64_t end_ms = moment_ms() + kvctl->timeout_ms;

	while (moment_ms() < end_ms) {
		*out = cluster_ask_status(kvctl, err);
		if (*out != NULL && field_text(*out, "leader")[0] != '\0')
			return STATUS_OK;
		json_decref(*out);
		sleep_ms(CLUSTER_POLL_MS);
	}
	return error_set(err, STATUS_UNKNOWN,
	    "cluster creation is still in progress; see %s and the node's log",
	    ADVICE("cluster status"));
}

enum exit_code
kvctl_cluster_found(const struct kvctl *kvctl)
{
	struct error err;
	json_t *status = cluster_ask_status(kvctl, &err);
	enum status checked =
	    status == NULL ? STATUS_OK : check_peers(status, &err);

	json_decref(status);
	/* What is in tables before need not be written while clients wait. */
	if (checked != STATUS_OK ||
	    sink_ask(kvctl, kvctl->timeout_ms, IPC_FLUSH, SLICE_EMPTY, NULL,
		&err) != STATUS_OK ||
	    control_ask(kvctl, "cluster found", &status, &err) != STATUS_OK)
		return kvctl_fail(&err);
	json_decref(status);
	if (await_leader(kvctl, &status, &err) != STATUS_OK)
		return kvctl_fail(&err);
	if (!kvctl->is_json)
		printf("%s is now a one-node cluster, with all its data; add "
		       "nodes with %s\n",
		    field_text(status, "node"),
		    ADVICE("cluster add NODE --voter"));
	json_decref(status);
	local_shard_note_faults(kvctl);
	return kvctl_confirm(kvctl, EXIT_DONE);
}
