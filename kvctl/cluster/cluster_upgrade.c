/*
 * kvctl cluster upgrade: one node at a time, so that the cluster keeps serving.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/version.h"
#include "common/os/sleep.h"
#include "common/client/moment.h"
#include "common/protocols/status/cluster_voters.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cluster/cluster.h"
#include "kvctl/cli/connections_text.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/output.h"

#define MEMBERS_MAX 16

/* A new leader may take this long to connect to all members. */
#define CONNECT_MS 1000

/* The default of --timeout for a restart, in which a node may merge tables. */
#define RESTART_MS 120000

/* Whether the cluster serves on without another node */

/*
 * BUSY for what passes by itself. The node that is `awaited` may be away; its
 * other incarnation is none.
 */
static enum status
check_member(const json_t *status, const json_t *member, const json_t *awaited,
    struct error *err)
{
	const char *name = field_text(member, "name");
	const char *health = field_text(member, "health");
	bool is_awaited = awaited != NULL && field_is(awaited, "name", name);

	/* The cluster does not depend on a non-voter. */
	if (!is_awaited && !field_is(member, "role", "voter"))
		return STATUS_OK;
	if (is_awaited && !field_is_true(member, "up"))
		return error_set(err, STATUS_BUSY,
		    "%s has not come back up: see its log", name);
	/* After a restart, a new leader may still be connecting to it. */
	if (!field_is_true(member, "up"))
		return error_set(err,
		    awaited != NULL ? STATUS_BUSY : STATUS_CONFLICT,
		    "%s is unreachable: start it or, if it is lost, run %s",
		    name, ADVICE("cluster remove %s", name));
	if (is_awaited &&
	    field_is(awaited, "incarnation", field_text(member, "incarnation")))
		return error_set(err, STATUS_BUSY,
		    "%s has not restarted: run kvctl worker list on that node",
		    name);
	if (!cluster_has_caught_up(status, member))
		return error_set(err, STATUS_BUSY,
		    "%s has not caught up: see %s", name,
		    ADVICE("cluster status"));
	if (health[0] != '\0' && strcmp(health, "sound") != 0)
		return error_set(err, STATUS_BUSY,
		    "%s is repairing damaged data: see %s", name,
		    ADVICE("cluster status"));
	return STATUS_OK;
}

static enum status
judge(const json_t *status, const json_t *awaited, struct error *err)
{
	const json_t *member;
	size_t i;

	if (!field_is(status, "role", "leader"))
		return error_set(err, STATUS_BUSY, "there is no leader: see %s",
		    ADVICE("cluster status"));
	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		if (check_member(status, member, awaited, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* Checks that all of the node's workers serve. */
static enum status
check_workers(
    const struct kvctl *kvctl, const json_t *member, struct error *err)
{
	json_t *node = cluster_ask_node(kvctl, member, err);
	const char *state =
	    field_text(json_object_get(node, "server"), "state");
	enum status status = STATUS_OK;

	if (node == NULL)
		status = STATUS_BUSY;
	else if (strcmp(state, "ready") != 0)
		status = error_set(err, STATUS_BUSY,
		    "%s is %s: run kvctl status on that node",
		    field_text(member, "name"), state);
	json_decref(node);
	return status;
}

/*
 * Returns when all members are well, with the status that says so, for the
 * caller to release. `awaited` was just restarted, or NULL.
 */
static json_t *
await_all(const struct kvctl *kvctl, const json_t *awaited, struct error *err)
{
	uint64_t connected_ms = moment_ms() + CONNECT_MS;
	bool is_default =
	    awaited != NULL && !arguments_has(kvctl->arguments, OPTION_TIMEOUT);
	uint64_t end_ms =
	    moment_ms() + (is_default ? RESTART_MS : kvctl->timeout_ms);

	for (;;) {
		json_t *status = cluster_ask_status(kvctl, err);
		enum status found = status != NULL ? judge(status, awaited, err)
		    : awaited != NULL              ? STATUS_BUSY
						   : err->code;

		if (found == STATUS_OK && awaited != NULL)
			found = check_workers(kvctl, awaited, err);
		if (found == STATUS_OK)
			return status;
		json_decref(status);
		if (found == STATUS_CONFLICT && moment_ms() < connected_ms)
			found = STATUS_BUSY;
		if (found != STATUS_BUSY || moment_ms() >= end_ms)
			return NULL;
		sleep_ms(CLUSTER_POLL_MS);
	}
}

/* Whether a node can search again */

/* Most restarts end sooner, and print nothing. */
#define FIRST_NOTE_MS 3000U
#define NOTE_INTERVAL_MS 10000U

/* workers/indexer/build_report.h describes the figures. */
struct index_wait {
	long long goal_ms; /* by the node's clock; 0: it has not answered yet */
	long long unbuilt_min;
	long long scanned_max;
	long long caught_up;
	uint64_t advanced_ms;
};

/* A build that keeps starting over, as under many writes, does not advance. */
static void
note_progress(struct index_wait *wait, const json_t *builds)
{
	long long unbuilt = field_number(builds, "unbuilt");
	long long scanned = field_number(builds, "scanned");
	long long caught_up = field_number(builds, "caught_up");

	if (unbuilt < wait->unbuilt_min || scanned > wait->scanned_max ||
	    (unbuilt == 0 && caught_up != wait->caught_up))
		wait->advanced_ms = moment_ms();
	if (unbuilt < wait->unbuilt_min)
		wait->unbuilt_min = unbuilt;
	if (scanned > wait->scanned_max)
		wait->scanned_max = scanned;
	wait->caught_up = caught_up;
}

static enum status
check_builds(struct index_wait *wait, const json_t *node, struct error *err)
{
	json_t *builds = json_loads(field_text(node, "index_builds"), 0, NULL);
	const char *reason = field_text(builds, "reason");
	enum status status = STATUS_OK;

	if (wait->goal_ms == 0)
		wait->goal_ms = field_number(node, "now_ms");
	if (field_number(builds, "indexed_ms") < wait->goal_ms)
		status = error_set(err, STATUS_BUSY, "%s",
		    reason[0] != '\0' ? reason
				      : "the indexer has not reported");
	if (builds != NULL)
		note_progress(wait, builds);
	json_decref(builds);
	return status;
}

/* Returns OK once all is indexed that the node had at its first answer. */
static enum status
check_indexes(const struct kvctl *kvctl, const json_t *member,
    struct index_wait *wait, struct error *err)
{
	json_t *node = cluster_ask_node(kvctl, member, err);
	enum status status = STATUS_OK;

	if (node == NULL)
		return err->code;
	/* A store without search lacks this field. */
	if (json_object_get(node, "index_builds") != NULL)
		status = check_builds(wait, node, err);
	json_decref(node);
	return status;
}

/* A node also upgrades if its indexer is down, and had no search to lose. */
static bool
has_indexer(const json_t *node)
{
	const json_t *worker;
	size_t i;

	json_array_foreach(
	    json_object_get(json_object_get(node, "server"), "workers"), i,
	    worker)
	{
		if (field_is(worker, "role", "indexer") &&
		    field_is(worker, "state", "ready"))
			return true;
	}
	return false;
}

/* A build may take any time, as long as it advances within each --timeout. */
static enum status
await_indexes(
    const struct kvctl *kvctl, const json_t *member, struct error *err)
{
	const char *name = field_text(member, "name");
	struct index_wait wait = {
	    .unbuilt_min = LLONG_MAX, .advanced_ms = moment_ms()};
	uint64_t note_ms = moment_ms() + FIRST_NOTE_MS;
	struct error reason;

	if (arguments_has(kvctl->arguments, OPTION_FORCE))
		return STATUS_OK;
	while (check_indexes(kvctl, member, &wait, &reason) != STATUS_OK) {
		bool is_stuck =
		    moment_ms() >= wait.advanced_ms + kvctl->timeout_ms;

		if (is_stuck || moment_ms() >= note_ms) {
			kvctl_note("waiting for the indexes of %s: %s", name,
			    reason.text);
			note_ms = moment_ms() + NOTE_INTERVAL_MS;
		}
		if (is_stuck)
			return error_set(err, STATUS_CONFLICT,
			    "the indexes of %s make no progress, so the "
			    "upgrade "
			    "stops: see kvctl index list on that node, and run "
			    "this command again, or add --force",
			    name);
		sleep_ms(CLUSTER_POLL_MS);
	}
	return STATUS_OK;
}

/* Planning */

/* A release reads what all before it wrote, and what the next one writes. */
static bool
is_understood(const char *version)
{
	char *ours;
	char *theirs;
	long major = strtol(KVSTORE_VERSION, &ours, 10);

	if (strtol(version, &theirs, 10) != major || *theirs != '.')
		return false;
	return strtol(theirs + 1, NULL, 10) <= strtol(ours + 1, NULL, 10) + 1;
}

/* Returns true if the node of that report runs what is installed. */
static bool
is_current(const json_t *node)
{
	return json_array_size(json_object_get(
		   json_object_get(node, "reload"), "workers")) == 0;
}

/*
 * Refuses what could not end well. Sets *out to the node's report, or to NULL;
 * the caller releases it in any case.
 */
static enum status
look_at(const struct kvctl *kvctl, const json_t *member, json_t **out,
    struct error *err)
{
	const char *name = field_text(member, "name");
	const char *version = field_text(member, "version");
	bool is_ours = strcmp(version, KVSTORE_VERSION) == 0;
	const json_t *reload;

	*out = NULL;
	if (version_is_too_old(version))
		return error_set(err, STATUS_CONFLICT,
		    "%s " VERSION_TOO_OLD_TEXT, name, version);
	if (!is_understood(version))
		return error_set(err, STATUS_CONFLICT,
		    "%s runs %s, which " KVSTORE_VERSION
		    " does not support: use the newer kvctl",
		    name, version);
	*out = cluster_ask_node(kvctl, member, err);
	if (*out == NULL)
		return err->code;
	err->code = STATUS_OK;
	reload = json_object_get(*out, "reload");
	if (!field_is_true(reload, "ok"))
		(void)error_set(err, STATUS_CONFLICT, "%s refuses a reload: %s",
		    name, field_text(reload, "error"));
	else if (field_is(reload, "rollback", VERSION_PREVIOUS))
		(void)error_set(err, STATUS_CONFLICT,
		    "%s has " VERSION_PREVIOUS
		    " installed: to roll back, use the "
		    "kvctl of that release",
		    name);
	else if (is_current(*out) && !is_ours)
		(void)error_set(err, STATUS_CONFLICT,
		    "%s runs %s, and has no other version installed: "
		    "install " KVSTORE_VERSION,
		    name, version);
	return err->code;
}

/* The leader last: so leadership moves once. */
static size_t
list_members(const json_t *status, const json_t *members[])
{
	const char *leader = field_text(status, "leader");
	const json_t *last = NULL;
	const json_t *member;
	size_t count = 0;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		if (field_is(member, "name", leader))
			last = member;
		else if (!field_is_true(member, "up"))
			kvctl_shortfall(
			    "the non-voter %s is unreachable, and is left out",
			    field_text(member, "name"));
		else if (count + 1 < MEMBERS_MAX)
			members[count++] = member;
	}
	if (last != NULL)
		members[count++] = last;
	return count;
}

/* Doing it */

static enum status
restart_member(const struct kvctl *kvctl, const json_t *status,
    const json_t *member, struct error *err)
{
	const json_t *successor;

	/* A sole voter cannot transfer leadership. */
	if (field_is(status, "leader", field_text(member, "name")) &&
	    cluster_count_voters(status).count > 1) {
		successor = cluster_find_successor(status, err);
		if (successor == NULL ||
		    cluster_ask(kvctl, CLUSTER_TRANSFER, successor, "", err) !=
			STATUS_OK)
			return err->code;
	}
	/* The reply may be lost; the node's next state shows the outcome. */
	if (cluster_ask(kvctl, CLUSTER_RESTART, member, "", err) == STATUS_OK ||
	    err->code == STATUS_UNKNOWN)
		return STATUS_OK;
	return err->code;
}

/* The status in which it is back; the caller releases it. NULL: it is not. */
static json_t *
renew(const struct kvctl *kvctl, const char *name, struct error *err)
{
	json_t *before = await_all(kvctl, NULL, err);
	json_t *after = NULL;
	const json_t *member = NULL;

	if (before != NULL)
		member = cluster_find_member(before, name, err);
	if (member == NULL ||
	    restart_member(kvctl, before, member, err) != STATUS_OK) {
		(void)error_wrap(err, "%s was not restarted", name);
	} else {
		after = await_all(kvctl, member, err);
		if (after == NULL) {
			err->code = STATUS_UNKNOWN;
			(void)error_wrap(err,
			    "%s was restarted; the remaining nodes were not",
			    name);
		}
	}
	json_decref(before);
	return after;
}

/*
 * Prints the actual or planned action, with the old and new versions. `reload`
 * is the outcome or the forecast, or NULL.
 */
static void
print_node(const struct kvctl *kvctl, const json_t *member, bool restarts,
    const char *version, const json_t *reload)
{
	const char *name = field_text(member, "name");
	const char *before = field_text(member, "version");
	bool is_dry = arguments_has(kvctl->arguments, OPTION_DRY_RUN);
	json_t *connections =
	    restarts ? json_object_get(reload, "connections") : NULL;
	const char *what = !restarts ? "is already up to date"
	    : is_dry                 ? "would be restarted"
				     : "was restarted";

	if (kvctl->is_json) {
		output_json(json_pack("{s:s,s:b,s:s,s:s,s:O*}", "name", name,
		    "restarted", restarts, "before", before, "version", version,
		    "connections", connections));
		return;
	}
	printf("%s %s, and runs %s", name, what, version);
	if (strcmp(before, version) != 0)
		printf(" instead of %s", before);
	printf("\n");
	(void)fflush(stdout);
	/* Scripts take each line of the output for one node. */
	connections_text_print(stderr, "  ", connections, is_dry);
}

static enum status
refuse_old(const char *name, const json_t *outcome, struct error *err)
{
	if (field_text(outcome, "error")[0] != '\0')
		return error_set(err, STATUS_CONFLICT,
		    "%s still runs its old programs: %s", name,
		    field_text(outcome, "error"));
	return error_set(err, STATUS_CONFLICT,
	    "%s still runs its old programs: run kvctl reload on that node to "
	    "see why, and check that " KVSTORE_VERSION " is installed there",
	    name);
}

/* The nodes of an interrupted upgrade may still be rebuilding their indexes. */
static enum status
await_upgraded(const struct kvctl *kvctl, const json_t *const members[],
    json_t *const nodes[], size_t count, struct error *err)
{
	bool restarts_any = false;

	for (size_t i = 0; i < count; i++)
		restarts_any |= !is_current(nodes[i]);
	for (size_t i = 0; restarts_any && i < count; i++)
		if (is_current(nodes[i]) && has_indexer(nodes[i]) &&
		    await_indexes(kvctl, members[i], err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

static enum status
take_turn(const struct kvctl *kvctl, const json_t *member, bool is_upgrade,
    struct error *err)
{
	const char *name = field_text(member, "name");
	json_t *after = renew(kvctl, name, err);
	enum status status = STATUS_OK;
	const json_t *renewed;
	const json_t *outcome;
	json_t *node = NULL;

	if (after == NULL)
		return err->code;
	renewed = cluster_find(json_object_get(after, "members"), name);
	if (is_upgrade)
		status = look_at(kvctl, renewed, &node, err);
	else
		node = cluster_ask_node(kvctl, renewed, err);
	outcome =
	    json_object_get(json_object_get(node, "server"), "last_reload");
	if (status == STATUS_OK && is_upgrade && !is_current(node))
		status = refuse_old(name, outcome, err);
	if (status == STATUS_OK)
		print_node(kvctl, member, true, field_text(renewed, "version"),
		    outcome);
	json_decref(node);
	json_decref(after);
	return status;
}

static enum exit_code
run(const struct kvctl *kvctl, bool is_upgrade)
{
	bool is_dry = arguments_has(kvctl->arguments, OPTION_DRY_RUN);
	const json_t *members[MEMBERS_MAX];
	json_t *nodes[MEMBERS_MAX] = {0};
	struct error err;
	json_t *status = await_all(kvctl, NULL, &err);
	enum status result = STATUS_OK;
	size_t count;

	if (status == NULL)
		return kvctl_fail(&err);
	count = list_members(status, members);
	for (size_t i = 0; is_upgrade && result == STATUS_OK && i < count; i++)
		result = look_at(kvctl, members[i], &nodes[i], &err);
	if (result == STATUS_OK && is_upgrade && !is_dry)
		result = await_upgraded(kvctl, members, nodes, count, &err);
	for (size_t i = 0; result == STATUS_OK && i < count; i++) {
		bool restarts = !is_upgrade || !is_current(nodes[i]);

		if (is_dry || !restarts)
			print_node(kvctl, members[i], restarts,
			    field_text(members[i], "version"),
			    json_object_get(nodes[i], "reload"));
		else
			result = take_turn(kvctl, members[i], is_upgrade, &err);
		if (result == STATUS_OK && restarts && !is_dry &&
		    has_indexer(nodes[i]))
			result = await_indexes(kvctl, members[i], &err);
	}
	for (size_t i = 0; i < count; i++)
		json_decref(nodes[i]);
	json_decref(status);
	return result == STATUS_OK ? EXIT_DONE : kvctl_fail(&err);
}

enum exit_code
kvctl_cluster_upgrade(const struct kvctl *kvctl)
{
	return run(kvctl, true);
}

/* Also nodes that have nothing new. */
enum exit_code
kvctl_cluster_restart(const struct kvctl *kvctl)
{
	return run(kvctl, false);
}
