/* kvctl cluster switch: makes the named members the only voters. */
#include <stdio.h>

#include "common/codec/name_set.h"
#include "kvctl/cli/field.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cluster/cluster.h"

static enum status
check_targets(const struct kvctl *kvctl, const json_t *status,
    struct name_set *targets, struct error *err)
{
	if (cluster_has_members_file(status))
		return error_set(err, STATUS_CONFLICT,
		    "the members file decides which nodes vote: mark the "
		    "others there with \"non-voter\"");
	if (!field_is(status, "role", "leader"))
		return error_set(err, STATUS_CONFLICT,
		    "no leader responds; if the voters are lost, use kvctl "
		    "cluster recover");
	for (size_t i = 0; i < kvctl->word_count; i++) {
		const char *name = kvctl->words[i];
		const json_t *member = cluster_find_member(status, name, err);

		if (member == NULL ||
		    name_set_add(targets, slice_of_string(name), err) !=
			STATUS_OK)
			return err->code;
		if (!field_is_true(member, "up") ||
		    !cluster_can_lead(status, member))
			return error_set(err, STATUS_CONFLICT,
			    "%s %s; nothing was changed", name,
			    field_is_true(member, "up") ? "has not caught up"
							: "is unreachable");
	}
	return STATUS_OK;
}

/* The order in which members change their roles. */
enum stage {
	STAGE_TARGETS,
	STAGE_DOWN, /* without their votes, a quorum is easier to reach */
	STAGE_FOLLOWERS,
	STAGE_LEADER, /* the last, so that leadership moves only once */
};

static enum stage
stage_of(
    const json_t *status, const json_t *member, const struct name_set *targets)
{
	if (name_set_has(targets, field_text(member, "name")))
		return STAGE_TARGETS;
	if (field_is(member, "name", field_text(status, "leader")))
		return STAGE_LEADER;
	return field_is_true(member, "up") ? STAGE_FOLLOWERS : STAGE_DOWN;
}

static enum status
run_stage(const struct kvctl *kvctl, const json_t *status,
    const struct name_set *targets, enum stage stage, struct error *err)
{
	const json_t *member;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, member)
	{
		if (stage_of(status, member, targets) != stage)
			continue;
		if ((stage == STAGE_TARGETS
			    ? cluster_promote(kvctl, member, err)
			    : cluster_ask(kvctl, CLUSTER_DEMOTE, member, "",
				  err)) == STATUS_OK)
			continue;
		err->code = STATUS_UNKNOWN;
		return error_wrap(err,
		    "the switch has stopped at %s; run it again",
		    field_text(member, "name"));
	}
	return STATUS_OK;
}

static enum status
switch_voters(
    const struct kvctl *kvctl, const json_t *status, struct error *err)
{
	struct name_set targets = {0};

	if (check_targets(kvctl, status, &targets, err) != STATUS_OK)
		return err->code;
	for (enum stage stage = STAGE_TARGETS; stage <= STAGE_LEADER; stage++)
		if (run_stage(kvctl, status, &targets, stage, err) != STATUS_OK)
			return err->code;
	return STATUS_OK;
}

enum exit_code
kvctl_cluster_switch(const struct kvctl *kvctl)
{
	struct error err;
	json_t *status = cluster_ask_status(kvctl, &err);
	enum exit_code code = EXIT_DONE;

	if (status == NULL || switch_voters(kvctl, status, &err) != STATUS_OK)
		code = kvctl_fail(&err);
	for (size_t i = 0;
	     code == EXIT_DONE && !kvctl->is_json && i < kvctl->word_count; i++)
		printf("%s%s", kvctl->words[i],
		    i + 1 < kvctl->word_count ? ", "
					      : " are the only voters\n");
	json_decref(status);
	return kvctl_confirm(kvctl, code);
}
