/* kvctl shard cancel. */
#include <stdio.h>

#include "common/engine/shard/move_step.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/output.h"
#include "kvctl/shard/move_report.h"
#include "kvctl/shard/shard_writes.h"
#include "kvctl/shard/slot_text.h"

static enum exit_code
fail_committed(const struct move_state *state)
{
	return kvctl_say(EXIT_REFUSED,
	    "the move from shard %u to shard %u cannot be cancelled, because "
	    "its handover has begun; %s can move the slots back",
	    state->source, state->target, ADVICE("shard move"));
}

/* The step may race with RELEASE, and its reply may be lost. */
static enum exit_code
cancel_move(struct shard_link *link)
{
	const struct move_state before = link->move.state;
	const struct move_state *state = &link->move.state;
	const struct move_step step = {.kind = SLOTS_CANCEL,
	    .id = before.id,
	    .cause = MOVE_CAUSE_OPERATOR};
	struct error ignored;
	struct error err;

	if (shard_write_step(link, &step, 0, &err) == STATUS_OK)
		return EXIT_DONE;
	if (shard_link_read_move(link, CONSISTENCY_QUORUM, &ignored) !=
		STATUS_OK ||
	    !move_id_equal(&state->id, &before.id) ||
	    state->phase == MOVE_EXPORTING)
		return shard_link_fail(link, &err);
	return state->cause != MOVE_CAUSE_NONE ? EXIT_DONE
					       : fail_committed(&before);
}

/* Adds the shard's move to `cancelled`, if it has one that can be ended. */
static enum exit_code
visit_source(const struct kvctl *kvctl, struct shard_link *link,
    struct move_plan *cancelled)
{
	bool is_dry = arguments_has(kvctl->arguments, OPTION_DRY_RUN);
	const struct move_state state = link->move.state;
	struct buffer slots = {0};
	enum exit_code code;

	if (link->state != SHARD_UP)
		return slot_table_has(link->info.table, SLOTS_EXPORTING)
		    ? shard_link_fail(link, &link->failure)
		    : EXIT_DONE;
	if (state.phase == MOVE_RELEASED)
		return fail_committed(&state);
	if (state.phase != MOVE_EXPORTING)
		return EXIT_DONE;
	code = is_dry ? EXIT_DONE : cancel_move(link);
	if (code != EXIT_DONE)
		return code;
	move_plan_add_open(cancelled, &state);
	if (!kvctl->is_json)
		printf(
		    "%s the move of the slots %s from shard %u to shard %u\n",
		    is_dry ? "would cancel" : "cancelled",
		    slot_text_format(&state.slots, &slots), state.source,
		    state.target);
	buffer_deinit(&slots);
	return EXIT_DONE;
}

/* `source` is 0 for all shards. */
static enum exit_code
cancel_moves(
    const struct kvctl *kvctl, struct deployment *deployment, unsigned source)
{
	struct move_plan cancelled = {0};
	enum exit_code code = EXIT_DONE;

	if (source != 0 && deployment_find(deployment, source) == NULL)
		return kvctl_say(EXIT_REFUSED, "there is no shard %u; see %s",
		    source, ADVICE("shard status"));
	for (size_t i = 0; i < deployment->count; i++) {
		struct shard_link *link = &deployment->shards[i];
		enum exit_code result = source == 0 || source == link->number
		    ? visit_source(kvctl, link, &cancelled)
		    : EXIT_DONE;

		code = result > code ? result : code;
	}
	if (kvctl->is_json)
		output_json(json_pack("{s:b, s:o}", "applied",
		    !arguments_has(kvctl->arguments, OPTION_DRY_RUN), "moves",
		    move_report_describe_plan(&cancelled)));
	else if (code == EXIT_DONE && cancelled.count == 0)
		puts("no move is open");
	move_plan_deinit(&cancelled);
	return code;
}

enum exit_code
kvctl_shard_cancel(const struct kvctl *kvctl)
{
	const char *from = kvctl->arguments->options[OPTION_FROM];
	struct deployment deployment;
	unsigned source = 0;
	enum exit_code code;

	if (from != NULL &&
	    !slot_text_parse_shard(slice_of_string(from), &source))
		return kvctl_misuse(
		    kvctl, "--from takes the number of a shard");
	code = deployment_open_joined(kvctl, &deployment);
	if (code == EXIT_DONE)
		code = cancel_moves(kvctl, &deployment, source);
	deployment_deinit(&deployment);
	return code;
}
