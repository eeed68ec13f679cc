#include "replicator/writes/members.h"

#include "common/base/version.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/format_floor.h"
#include "common/engine/command/system_keys.h"
#include "replicator/node/replicator.h"
#include "replicator/protocol/hello.h"

static enum status
refuse(
    const struct replicator_member *member, uint32_t missing, struct error *err)
{
	const char *software = member->hello->software;

	/* A node reports its features once its storaged is up. */
	if (software[0] == '\0' ||
	    (missing & ~hello_release_features(software)) == 0)
		return error_set(err, STATUS_VERSION,
		    "%s need a newer release on every node, and %s has "
		    "not reported its release yet",
		    features_describe(missing), member->server->name);
	return error_set(err, STATUS_VERSION,
	    "%s need a newer release on every node, and %s runs %s",
	    features_describe(missing), member->server->name, software);
}

static enum status
check_features(struct replicator *replicator, uint32_t used, uint32_t needed,
    struct error *err)
{
	uint32_t features = needed & ~(used | FEATURES_FLOOR);
	struct replicator_member member;

	if (!format_floor_is_in(used) &&
	    members_check_releases(replicator, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0;
	     features != 0 && replicator_member(replicator, i, &member); i++)
		if ((features & ~member.features) != 0)
			return refuse(
			    &member, features & ~member.features, err);
	return STATUS_OK;
}

static bool
stores_fences(const struct batch *batch)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct command command;
	bool group_end;

	while (batch_cursor_next(&cursor, &command, &group_end))
		if (command.database == SYSTEM_DATABASE &&
		    command.op == COMMAND_PUT &&
		    slice_equal(command.key, slice_of_string(FENCES_KEY)))
			return true;
	return false;
}

/* The releases that enforce fences are those that know FEATURE_APPLY_V5. */
static enum status
check_fences(
    struct replicator *replicator, const struct batch *batch, struct error *err)
{
	struct replicator_member member;

	for (size_t i = 0; replicator_member(replicator, i, &member); i++) {
		const char *software = member.hello->software;
		/* The others remember the features of a member that is down. */
		uint32_t features = software[0] != '\0'
		    ? hello_release_features(software)
		    : member.features;

		if ((features & FEATURE_APPLY_V5) != 0 || !stores_fences(batch))
			continue;
		return error_set(err, STATUS_VERSION,
		    "%s %s %s, which would accept writes during a "
		    "migration; upgrade it first",
		    member.server->name,
		    software[0] != '\0' ? "runs" : "is down, and may run",
		    software[0] != '\0' ? software : VERSION_PREVIOUS);
	}
	return STATUS_OK;
}

static bool
only_changes_format(const struct batch *batch)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct command command;
	bool group_end;

	while (batch_cursor_next(&cursor, &command, &group_end))
		if (!format_floor_has_command(&command))
			return false;
	return true;
}

enum status
members_check_voters(struct replicator *replicator, uint32_t used,
    const struct batch *batch, struct error *err)
{
	bool raises_floor =
	    !format_floor_is_in(used) && format_floor_is_in(batch->features);

	if (batch->kind != BATCH_WRITES || raises_floor ||
	    ((batch->features & ~used & FEATURES_LATER_RULES) != 0 &&
		only_changes_format(batch)))
		return STATUS_OK;
	return replicator_check_voters(replicator, err);
}

enum status
members_check(struct replicator *replicator, uint32_t used,
    const struct batch *batch, struct error *err)
{
	struct replicator_status status;

	replicator_status(replicator, &status);
	if (status.is_superseded)
		return error_set(
		    err, STATUS_NOT_LEADER, REPLICATOR_SUPERSEDED_TEXT);
	if (status.is_removed)
		return error_set(err, STATUS_NOT_LEADER,
		    "this node was removed from its cluster: write to a "
		    "member");
	if (members_check_voters(replicator, used, batch, err) != STATUS_OK)
		return err->code;
	if (batch->kind != BATCH_WRITES)
		return STATUS_OK;
	if ((used & FEATURE_APPLY_V5) == 0 && batch->features != 0 &&
	    check_fences(replicator, batch, err) != STATUS_OK)
		return err->code;
	return check_features(replicator, used, batch->features, err);
}

enum status
members_check_releases(struct replicator *replicator, struct error *err)
{
	struct replicator_member member;

	for (size_t i = 0; replicator_member(replicator, i, &member); i++)
		if (member.is_too_old)
			return error_set(err, STATUS_VERSION,
			    "%s " VERSION_TOO_OLD_TEXT, member.server->name,
			    member.hello->software);
	return STATUS_OK;
}
