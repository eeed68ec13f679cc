#include "kvctl/shard/move_run.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/sleep.h"
#include "common/engine/shard/move_step.h"
#include "common/client/moment.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/progress.h"
#include "kvctl/shard/move_backlog.h"
#include "kvctl/shard/move_meter.h"
#include "kvctl/shard/move_stalls.h"
#include "kvctl/shard/shard_removal.h"
#include "kvctl/shard/shard_writes.h"

#define POLL_MS 50
/* The number of times that EXPORT is sent while its outcome is not known. */
#define ATTEMPTS_MAX 10
#define MAPS_TIMEOUT_MS 10000
#define CAUSE_POLL_MS 1000u
/* A cause that persists is repeated this often. */
#define WARNING_INTERVAL_MS 60000u

struct run {
	const struct kvctl *kvctl;
	struct move_meter meter;
	const struct planned_move *move;
	struct shard_link *source;
	struct shard_link *target;
	bool was_moved; /* by another command, before this one could start */
	uint64_t next_cause_poll_ms;
	uint64_t next_warning_ms[2]; /* about the source and the target */
	enum shard_problem problem; /* of the target's row at the source */
};

static enum exit_code
fail_unfinished(void)
{
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "a move that has begun continues by itself; run the same command "
	    "again to finish the plan, or %s",
	    ADVICE("shard cancel"));
}

static enum exit_code
read_statuses(const struct run *run)
{
	struct shard_link *links[] = {run->source, run->target};
	struct error err;

	for (size_t i = 0; i < 2; i++) {
		if (kvctl_is_interrupted())
			return fail_unfinished();
		if (shard_link_read_move(links[i], CONSISTENCY_QUORUM, &err) !=
		    STATUS_OK) {
			(void)shard_link_fail(links[i], &err);
			return fail_unfinished();
		}
	}
	return EXIT_DONE;
}

/* kvctl may reach both shards while they cannot reach each other. */
static void
warn_of_separation(struct run *run)
{
	const struct shard_info *row =
	    shard_map_find(&run->source->report.map, run->move->target);

	if (row == NULL || row->problem == run->problem)
		return;
	run->problem = row->problem;
	if (row->problem != SHARD_REACHED)
		kvctl_warn("the move waits until shard %u reaches shard %u: "
			   "%s",
		    run->move->source, run->move->target, row->problem_text);
}

/* Fails if waiting is futile, because the node must be stopped for a repair. */
static enum exit_code
warn_of_stall(
    const struct run *run, const struct shard_link *link, uint64_t *next_ms)
{
	const struct move_stall stall = move_stalls_read(run->kvctl, link);

	if (!move_stall_is_set(&stall)) {
		*next_ms = 0;
	} else if (stall.needs_repair) {
		return kvctl_say(EXIT_OUTCOME_UNKNOWN, MOVE_STALL_FORMAT,
		    link->number, stall.cause);
	} else if (moment_ms() >= *next_ms) {
		*next_ms = moment_ms() + WARNING_INTERVAL_MS;
		kvctl_warn(MOVE_STALL_FORMAT, link->number, stall.cause);
	}
	return EXIT_DONE;
}

/* Says why the move does not advance, if either shard knows a cause. */
static enum exit_code
explain_wait(struct run *run)
{
	struct shard_link *links[] = {run->source, run->target};
	enum exit_code code = EXIT_DONE;
	struct error ignored;

	if (moment_ms() < run->next_cause_poll_ms)
		return EXIT_DONE;
	for (size_t i = 0; code == EXIT_DONE && i < 2; i++)
		if (shard_link_refresh(links[i], &ignored) == STATUS_OK)
			code = warn_of_stall(
			    run, links[i], &run->next_warning_ms[i]);
	warn_of_separation(run);
	run->next_cause_poll_ms = moment_ms() + CAUSE_POLL_MS;
	return code;
}

static bool
is_free(const struct move_status *status)
{
	return status->state.phase == MOVE_NONE && status->purging_count == 0;
}

/* The move may also have been started by another kvctl. */
static bool
has_begun(const struct run *run, const struct move_id *previous)
{
	const struct move_state *state = &run->source->move.state;

	return !move_id_equal(&state->id, previous) &&
	    state->source == run->move->source &&
	    state->target == run->move->target &&
	    memcmp(&state->slots, &run->move->slots, sizeof(state->slots)) == 0;
}

/* The condition keeps a late copy of the step from starting another move. */
static enum status
send_export(const struct run *run, struct error *err)
{
	const struct move_step step = {.kind = SLOTS_EXPORT,
	    .target = run->move->target,
	    .bytes_per_s = run->move->bytes_per_s,
	    .slots = run->move->slots};

	return shard_write_step(
	    run->source, &step, run->source->move.table_sequence, err);
}

/* Returns -1 if the shard serves all the slots. */
static int
find_missing_slot(const struct shard_link *link, const struct slot_set *slots)
{
	for (int slot = 0; slot < KEY_SLOTS; slot++)
		if (slot_set_has(slots, slot) &&
		    (link->state != SHARD_UP ||
			!slot_table_serves(link->info.table, slot)))
			return slot;
	return -1;
}

/* Other commands may have run since the plan was made. */
static enum exit_code
check_plan(struct run *run)
{
	const struct planned_move *move = run->move;
	bool is_leaving = false;
	struct error err;
	int slot;

	if (shard_link_refresh(run->source, &err) != STATUS_OK)
		return shard_link_fail(run->source, &err);
	if (shard_link_refresh(run->target, &err) != STATUS_OK ||
	    shard_removal_read_leaving(run->target, &is_leaving, &err) !=
		STATUS_OK)
		return shard_link_fail(run->target, &err);
	run->was_moved = find_missing_slot(run->target, &move->slots) < 0;
	/* If the table has just changed, EXPORT fails by its condition. */
	if (run->was_moved ||
	    run->source->report.table_sequence !=
		run->source->move.table_sequence)
		return EXIT_DONE;
	slot = find_missing_slot(run->source, &move->slots);
	if (slot >= 0)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u has lost slot %d since the plan was made; run "
		    "the command again for a new plan",
		    move->source, slot);
	if (is_leaving)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u has begun to leave since the plan was made; run "
		    "the command again for a new plan",
		    move->target);
	return EXIT_DONE;
}

static enum exit_code
start_move(struct run *run)
{
	const struct move_id previous = run->source->move.state.id;
	unsigned attempt_count = 0;
	bool has_waited = false;
	enum exit_code code;
	struct error err;

	while ((code = read_statuses(run)) == EXIT_DONE &&
	    !has_begun(run, &previous)) {
		enum status status;

		if (!is_free(&run->source->move) ||
		    !is_free(&run->target->move)) {
			if (!has_waited)
				(void)kvctl_say(EXIT_DONE,
				    "waiting for the previous move of shard %u "
				    "to end",
				    is_free(&run->source->move)
					? run->move->target
					: run->move->source);
			has_waited = true;
			code = explain_wait(run);
			if (code != EXIT_DONE)
				return code;
			sleep_ms(POLL_MS);
			continue;
		}
		code = check_plan(run);
		if (code != EXIT_DONE || run->was_moved)
			return code;
		status = send_export(run, &err);
		if (status == STATUS_OK)
			continue;
		error_wrap(&err, "cannot start the move");
		if ((status != STATUS_CONFLICT && status != STATUS_UNKNOWN) ||
		    ++attempt_count == ATTEMPTS_MAX)
			return shard_link_fail(run->source, &err);
	}
	return code;
}

/* A rejoin may have undone the move, or another move replaced its state. */
static enum exit_code
check_new_owner(const struct run *run)
{
	struct error err;
	int slot;

	if (shard_link_refresh(run->target, &err) != STATUS_OK) {
		(void)shard_link_fail(run->target, &err);
		return fail_unfinished();
	}
	slot = find_missing_slot(run->target, &run->move->slots);
	if (slot < 0)
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "the move has ended, but slot %d is not on shard %u; see %s", slot,
	    run->move->target, ADVICE("shard status"));
}

static void
warn_of_backlog(const struct run *run)
{
	kvctl_warn(
	    "clients write to these slots about as fast as the move "
	    "copies them, or faster. The handover will pause the writes of "
	    "shard %u repeatedly, and may fail; %s%s",
	    run->move->source,
	    run->source->move.state.bytes_per_s > 0
		? "to repeat with a higher --rate, first run "
		: "move fewer slots at a time, or when there are fewer writes",
	    run->source->move.state.bytes_per_s > 0 ? ADVICE("shard cancel")
						    : "");
}

static enum exit_code
watch_move(struct run *run, const struct move_id *id)
{
	const struct move_status *source = &run->source->move;
	struct move_backlog backlog = {.planned_bytes = run->move->bytes};
	bool has_warned = false;
	enum exit_code code;

	while ((code = read_statuses(run)) == EXIT_DONE) {
		struct move_progress progress =
		    move_progress_of(source, &run->target->move);

		if (!move_id_equal(&source->state.id, id))
			return check_new_owner(run);
		if (source->state.cause != MOVE_CAUSE_NONE)
			return kvctl_say(EXIT_REFUSED,
			    "the move from shard %u to shard %u was cancelled: "
			    "%s; shard %u keeps the slots",
			    run->move->source, run->move->target,
			    move_cause_text(source->state.cause),
			    run->move->source);
		if (is_free(source))
			return check_new_owner(run);
		code = explain_wait(run);
		if (code != EXIT_DONE)
			return code;
		if (!has_warned &&
		    move_backlog_sample(&backlog, &progress, moment_ms())) {
			has_warned = true;
			warn_of_backlog(run);
		}
		move_meter_show(&run->meter, run->move, &progress, moment_ms());
		sleep_ms(POLL_MS);
	}
	return code;
}

static enum exit_code
run_move(struct run *run, const struct move_id *open_id)
{
	const struct planned_move *move = run->move;
	enum exit_code code = move->is_open ? EXIT_DONE : start_move(run);
	const struct move_id id =
	    move->is_open ? *open_id : run->source->move.state.id;

	if (code == EXIT_DONE && !run->was_moved)
		code = watch_move(run, &id);
	progress_clear();
	if (code == EXIT_DONE && !run->kvctl->is_json)
		printf("moved %u slots from shard %u to shard %u\n",
		    slot_set_count(&move->slots), move->source, move->target);
	fflush(stdout);
	return code;
}

static bool
are_maps_current(const struct deployment *deployment)
{
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];

		for (size_t j = 0;
		     link->state == SHARD_UP && j < deployment->count; j++) {
			const struct shard_link *other = &deployment->shards[j];
			const struct shard_info *row =
			    shard_map_find(&link->report.map, other->number);

			if (other->state == SHARD_UP && row != NULL &&
			    row->problem == SHARD_REACHED &&
			    !deployment_has_same_slots(
				row->table, other->info.table))
				return false;
		}
	}
	return true;
}

/* Afterwards no shard sends clients to a former owner, which may be stopped. */
static void
wait_for_maps(struct deployment *deployment)
{
	uint64_t end_ms = moment_ms() + MAPS_TIMEOUT_MS;

	for (deployment_refresh(deployment); !are_maps_current(deployment) &&
	     moment_ms() < end_ms && !kvctl_is_interrupted();
	     deployment_refresh(deployment))
		sleep_ms(POLL_MS);
}

enum exit_code
move_run_plan(const struct kvctl *kvctl, struct deployment *deployment,
    const struct move_plan *plan)
{
	struct run run = {.kvctl = kvctl, .meter = {.plan = plan}};
	struct move_id open_ids[SHARD_NUMBER_MAX + 1] = {0};
	enum exit_code code = EXIT_DONE;

	for (size_t i = 0; i < deployment->count; i++)
		open_ids[deployment->shards[i].number] =
		    deployment->shards[i].move.state.id;
	kvctl_catch_signals();
	for (size_t i = 0; code == EXIT_DONE && i < plan->count; i++) {
		run.move = &plan->moves[i];
		run.was_moved = false;
		run.problem = SHARD_REACHED;
		run.next_cause_poll_ms = 0;
		run.source = deployment_find(deployment, run.move->source);
		run.target = deployment_find(deployment, run.move->target);
		code = run_move(&run, &open_ids[run.move->source]);
	}
	if (code == EXIT_DONE)
		wait_for_maps(deployment);
	return code;
}
