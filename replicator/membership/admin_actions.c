#include "replicator/membership/admin_actions.h"

#include "common/codec/json_text.h"
#include "common/ipc/index_status.h"
#include "common/os/clock.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "common/base/version.h"
#include "common/ipc/cluster_report.h"
#include "replicator/membership/member_change.h"
#include "replicator/membership/members_file.h"
#include "replicator/membership/node_status.h"
#include "replicator/writes/writes.h"

/* Several times the most that the indexer writes. */
#define BUILDS_BYTES_MAX (8U << 10)

/*
 * Extends the supervisor's object. The indexer's JSON is passed as a string, so
 * that it cannot damage the rest, and is empty while its state is unknown.
 */
static void
append_node(const struct admin_actions *actions, struct buffer *reply)
{
	struct slice node = buffer_slice(&actions->node);
	struct buffer builds = {0};

	if ((writes_features(actions->writes) & FEATURE_SEARCH) == 0) {
		buffer_append_slice(reply, node);
		return;
	}
	if (!index_status_read(settings_string(worker_settings(actions->worker),
				   CONFIG_RUNTIME_DIR),
		INDEX_STATUS_BUILDS, &builds) ||
	    buffer_size(&builds) > BUILDS_BYTES_MAX)
		buffer_deinit(&builds);
	buffer_append(reply, node.data, node.size - 1);
	json_member_number(reply, "now_ms", clock_monotonic_ms(&clock_system));
	buffer_printf(reply, ",\"index_builds\":");
	json_text_append(reply, buffer_slice(&builds));
	buffer_append_byte(reply, '}');
	buffer_deinit(&builds);
}

/* Each answer of the supervisor is given once: the next one is newer. */
static enum status
tell_node(
    struct admin_actions *actions, struct buffer *reply, struct error *err)
{
	if (buffer_size(&actions->node) > 0) {
		append_node(actions, reply);
		buffer_clear(&actions->node, SIZE_MAX);
		return STATUS_OK;
	}
	if (!actions->is_asking)
		worker_ask_node(actions->worker);
	actions->is_asking = true;
	return error_set(err, STATUS_BUSY, "its server has not answered yet");
}

/* Workers that are asked to stop do so soon; asked once, all are. */
static enum status
restart(struct admin_actions *actions, const struct replicator_status *status,
    const struct cluster_request *request, struct error *err)
{
	if (status->incarnation != request->incarnation)
		return STATUS_OK;
	if (!actions->is_restarting)
		worker_restart_node(actions->worker);
	actions->is_restarting = true;
	return error_set(err, STATUS_UNKNOWN, "its workers are stopping");
}

static enum status
transfer(struct replicator *replicator, const struct replicator_status *status,
    const struct cluster_request *request, struct error *err)
{
	const char *name = request->name;
	struct replicator_member member;

	if (status->leader == request->id)
		return STATUS_OK;
	if (status->role != REPLICATOR_LEADER)
		return error_set(
		    err, STATUS_NOT_LEADER, "another node is now the leader");
	if (!replicator_find_member(replicator, request->id, &member))
		return error_set(err, STATUS_NOT_FOUND,
		    "%s is not a member of the cluster", name);
	if (member.server->role != SERVER_VOTER)
		return error_set(err, STATUS_CONFLICT,
		    "%s is not a voter, so it cannot become the leader", name);
	if (!member.is_up)
		return error_set(err,
		    member.is_connecting ? STATUS_BUSY : STATUS_CONFLICT,
		    "%s does not answer, so it cannot become the leader", name);
	if (member.store_lag_ms > CLUSTER_STORE_LAG_MS_MAX)
		return error_set(err, STATUS_BUSY,
		    "%s has not applied the log, so it cannot become the "
		    "leader",
		    name);
	/* Refused where it is under way: what it comes to is seen later. */
	if (replicator_transfer(replicator, request->id, err) != STATUS_OK &&
	    err->code != STATUS_UNAVAILABLE)
		return err->code;
	return error_set(err, STATUS_UNKNOWN,
	    "%s has not taken over yet; it may lack the newest entries", name);
}

static enum status
hand_over(struct replicator *replicator, struct error *err)
{
	if (replicator_transfer(replicator, 0, err) != STATUS_OK &&
	    err->code != STATUS_UNAVAILABLE)
		return error_wrap(err, "the node is the leader");
	return error_set(err, STATUS_BUSY,
	    "the node is the leader, and is transferring leadership first");
}

static const struct stranger *
find_joining_node(const struct replicator *replicator, uint64_t id)
{
	const struct stranger *node;

	for (size_t i = 0; (node = replicator_stranger(replicator, i)) != NULL;
	     i++)
		if (node->id == id)
			return node;
	return NULL;
}

/*
 * The caller has the id from an earlier status, and the node may have been
 * removed since. A node that cannot apply the log would never be of use.
 */
static enum status
check_addition(const struct admin_actions *actions,
    const struct cluster_request *request, struct error *err)
{
	const struct stranger *node =
	    find_joining_node(actions->replicator, request->id);
	struct replicator_member member;

	if (node == NULL)
		return replicator_find_member(
			   actions->replicator, request->id, &member)
		    ? STATUS_OK
		    : error_set(err, STATUS_NOT_FOUND,
			  "%s is not waiting to join", request->name);
	if (version_is_too_old(node->software))
		return error_set(err, STATUS_CONFLICT,
		    "%s " VERSION_TOO_OLD_TEXT, request->name, node->software);
	if (node->is_plaintext)
		return error_set(err, STATUS_CONFLICT,
		    "%s runs %s, which cannot authenticate itself: "
		    "upgrade it to this release first",
		    request->name, node->software);
	if ((writes_features(actions->writes) &
		~hello_release_features(node->software)) != 0)
		return error_set(err, STATUS_CONFLICT,
		    "%s runs an older release, which cannot apply this "
		    "cluster's data: upgrade it to this release first",
		    request->name);
	return STATUS_OK;
}

void
admin_actions_view(struct replicator *replicator,
    const struct replicator_status *status, struct change_view *out)
{
	*out = (struct change_view){
	    .self = status->id,
	    .first_index = status->first_index,
	    .last_index = status->last_index,
	    .is_settled = !status->is_changing,
	    .now = *replicator_configuration(replicator),
	};
	(void)replicator_members(replicator, out->members);
}

static enum status
change(const struct admin_actions *actions,
    const struct replicator_status *status,
    const struct cluster_request *request, struct error *err)
{
	struct replicator *replicator = actions->replicator;
	struct configuration next;
	struct change_view view;
	enum change plan;

	if (status->role != REPLICATOR_LEADER)
		return error_set(
		    err, STATUS_NOT_LEADER, "another node is now the leader");
	if (request->verb == CLUSTER_ADD &&
	    check_addition(actions, request, err) != STATUS_OK)
		return err->code;
	/*
	 * The node's own file may differ, and the leader would demote it again.
	 */
	if (request->verb == CLUSTER_PROMOTE && actions->listed != NULL &&
	    name_set_has(&actions->listed->non_voters, request->name))
		return error_set(err, STATUS_INVALID,
		    "the members file lists %s as a non-voter; change the file",
		    request->name);
	admin_actions_view(replicator, status, &view);
	plan = change_plan(&view, request, &next, err);
	switch (plan) {
	case CHANGE_REFUSED:
		return err->code;
	case CHANGE_LEADER:
		return hand_over(replicator, err);
	case CHANGE_DONE:
	case CHANGE_WAIT:
		break;
	case CHANGE_MEMBERS:
		if (replicator_change(replicator, &next, err) != STATUS_OK)
			return err->code == STATUS_UNAVAILABLE
			    ? error_set(err, STATUS_NOT_LEADER,
				  "a leadership transfer is in progress")
			    : err->code;
		break;
	}
	if (request->address[0] != '\0')
		replicator_meet(
		    replicator, request->id, request->name, request->address);
	if (plan == CHANGE_DONE)
		return STATUS_OK;
	return error_set(err, STATUS_UNKNOWN,
	    "the change is in the leader's log, but not committed yet");
}

enum status
admin_actions_do(struct admin_actions *actions,
    const struct cluster_request *request, struct buffer *reply,
    struct error *err)
{
	struct replicator_status status;

	replicator_status(actions->replicator, &status);
	/* Of verbs that the node does that they are about. */
	if (cluster_request_is_local(request) && status.id != request->id)
		return error_set(err, STATUS_CONFLICT,
		    "a different server now has the address of %s",
		    request->name);
	switch (request->verb) {
	case CLUSTER_STATUS:
		node_status_report(actions->status, reply);
		return STATUS_OK;
	case CLUSTER_RESTART:
		return restart(actions, &status, request, err);
	case CLUSTER_NODE:
		return tell_node(actions, reply, err);
	case CLUSTER_DROP_PRIORITY:
		replicator_drop_priority(actions->replicator);
		return STATUS_OK;
	case CLUSTER_TRANSFER:
		return transfer(actions->replicator, &status, request, err);
	default:
		return change(actions, &status, request, err);
	}
}
