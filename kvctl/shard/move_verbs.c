/*
 * kvctl shard move, balance and remove. Each makes a plan from the current
 * owners and the open moves, checks it, prints it, and runs it.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/shard/move_step.h"
#include "kvctl/cli/advice.h"
#include "kvctl/cli/output.h"
#include "kvctl/shard/byte_balance.h"
#include "kvctl/shard/move_checks.h"
#include "kvctl/shard/move_report.h"
#include "kvctl/shard/move_run.h"
#include "kvctl/shard/shard_removal.h"
#include "kvctl/shard/shard_sync.h"
#include "kvctl/shard/shard_writes.h"
#include "kvctl/shard/slot_text.h"

struct job {
	const struct kvctl *kvctl;
	bool is_dry;
	struct deployment deployment;
	struct move_plan plan;
	struct move_sizes *sizes;
	struct shard_set members; /* the shards that are up, and not leaving */
	struct slot_set slots; /* of move */
	unsigned number; /* the target of move; the shard of remove */
	const char *state; /* of that shard after remove, or NULL */
};

static bool
has_open_move(const struct shard_link *link)
{
	const struct move_state *state = &link->move.state;

	return link->state == SHARD_UP && state->source == link->number &&
	    state->cause == MOVE_CAUSE_NONE &&
	    (state->phase != MOVE_NONE || link->info.table->successor != 0);
}

static enum exit_code
begin_plan(struct job *job)
{
	struct deployment *deployment = &job->deployment;
	struct error err;

	for (int slot = 0; slot < KEY_SLOTS;) {
		struct slot_run run = shard_map_run(&deployment->map, slot);

		for (; slot <= run.last; slot++)
			job->plan.owners[slot] = run.owner != NULL
			    ? (uint8_t)run.owner->table->shard
			    : 0;
	}
	for (size_t i = 0; i < deployment->count; i++) {
		const struct shard_link *link = &deployment->shards[i];
		bool is_leaving;

		if (link->state != SHARD_UP)
			continue;
		if (shard_removal_read_leaving(link, &is_leaving, &err) !=
		    STATUS_OK)
			return shard_link_fail(link, &err);
		if (!is_leaving || link->number == 1)
			shard_set_add(&job->members, link->number);
		if (has_open_move(link))
			move_plan_add_open(&job->plan, &link->move.state);
	}
	return EXIT_DONE;
}

/* `slots` is NULL for all. */
static enum exit_code
require_owners(const struct job *job, const struct slot_set *slots)
{
	for (int slot = 0; slot < KEY_SLOTS; slot++)
		if (job->plan.owners[slot] == 0 &&
		    (slots == NULL || slot_set_has(slots, slot)))
			return kvctl_say(EXIT_REFUSED,
			    "no shard owns slot %d; see %s", slot,
			    ADVICE("shard status"));
	return EXIT_DONE;
}

/* The slots of an open move count for its target. */
static bool
has_slots(const struct job *job, unsigned number)
{
	return memchr(job->plan.owners, (int)number, KEY_SLOTS) != NULL;
}

/*
 * Fails unless all slots have owners, and all shards but job->number are up.
 * For remove, those without slots may be down: they may be waiting for it too.
 */
static enum exit_code
require_others(const struct job *job)
{
	for (size_t i = 0; i < job->deployment.count; i++) {
		const struct shard_link *link = &job->deployment.shards[i];

		if (link->state != SHARD_UP && link->number != job->number &&
		    (job->number == 0 || link->number == 1 ||
			has_slots(job, link->number)))
			return shard_link_fail(link, &link->failure);
	}
	return require_owners(job, NULL);
}

static enum exit_code
present_plan(struct job *job)
{
	enum exit_code code =
	    move_checks_estimate(&job->deployment, job->sizes, &job->plan);

	if (code != EXIT_DONE)
		return code;
	if (!job->kvctl->is_json)
		move_report_print_plan(&job->plan);
	fflush(stdout);
	return move_checks_run(job->kvctl, &job->deployment, &job->plan);
}

static enum exit_code
present_and_run(struct job *job)
{
	enum exit_code code = present_plan(job);

	if (code != EXIT_DONE || job->is_dry)
		return code;
	return move_run_plan(job->kvctl, &job->deployment, &job->plan);
}

static const char *
describe_way_to_apply(const struct job *job)
{
	if (!arguments_has(job->kvctl->arguments, OPTION_DRY_RUN))
		return "add --apply";
	return job->number != 0 ? "omit --dry-run"
				: "use --apply without --dry-run";
}

static enum exit_code
run_job(struct job *job, enum exit_code (*run)(struct job *job))
{
	const struct kvctl *kvctl = job->kvctl;
	enum exit_code code;
	struct error err;

	if (arguments_number(kvctl->arguments, OPTION_RATE,
		&job->plan.bytes_per_s, &err) != STATUS_OK)
		return kvctl_misuse(kvctl, "%s", err.text);
	job->sizes = mem_new(sizeof(*job->sizes));
	code = deployment_open_joined(kvctl, &job->deployment);
	/* Without targets, only the permission is checked. */
	if (code == EXIT_DONE)
		code = shard_sync_check(
		    deployment_addressed(&job->deployment), NULL, 0);
	if (code == EXIT_DONE)
		code = begin_plan(job);
	if (code == EXIT_DONE)
		code = run(job);
	if (code == EXIT_DONE && kvctl->is_json)
		output_json(
		    json_pack("{s:b, s:o, s:s*}", "applied", !job->is_dry,
			"moves", move_report_describe_plan(&job->plan), "state",
			job->state));
	else if (code == EXIT_DONE && job->is_dry && job->plan.count > 0)
		printf("nothing was changed; to run this plan, %s\n",
		    describe_way_to_apply(job));
	move_plan_deinit(&job->plan);
	mem_free(job->sizes);
	deployment_deinit(&job->deployment);
	return code;
}

/* kvctl shard move */

static enum exit_code
move_slots(struct job *job)
{
	const struct shard_link *target =
	    deployment_find(&job->deployment, job->number);
	enum exit_code code = require_owners(job, &job->slots);

	if (code != EXIT_DONE)
		return code;
	if (target == NULL)
		return kvctl_say(EXIT_REFUSED,
		    "there is no shard %u; see kvctl shard add --help",
		    job->number);
	if (target->state != SHARD_UP)
		return shard_link_fail(target, &target->failure);
	if (!shard_set_has(&job->members, job->number))
		return kvctl_say(EXIT_REFUSED,
		    "shard %u is leaving; to keep it, run %s with its address",
		    job->number, ADVICE("shard add"));
	move_plan_transfer(&job->plan, &job->slots, job->number);
	move_plan_drop_unrelated(&job->plan, &job->slots);
	return present_and_run(job);
}

enum exit_code
kvctl_shard_move(const struct kvctl *kvctl)
{
	const char *target = kvctl->arguments->options[OPTION_TO];
	struct job job = {.kvctl = kvctl,
	    .is_dry = arguments_has(kvctl->arguments, OPTION_DRY_RUN)};

	if (!slot_text_parse(slice_of_string(kvctl->words[0]), &job.slots))
		return kvctl_misuse(kvctl,
		    "SLOTS are numbers or ranges from 0 to %d, such as "
		    "0-4095,5000",
		    KEY_SLOTS - 1);
	if (target == NULL ||
	    !slot_text_parse_shard(slice_of_string(target), &job.number))
		return kvctl_misuse(
		    kvctl, "--to must give the number of a shard");
	return run_job(&job, move_slots);
}

/* kvctl shard balance */

static enum exit_code
balance_slots(struct job *job)
{
	enum exit_code code = require_others(job);

	if (code != EXIT_DONE)
		return code;
	move_plan_balance(&job->plan, &job->members);
	return present_and_run(job);
}

static enum exit_code
balance_bytes(struct job *job)
{
	enum exit_code code = require_others(job);
	struct error err;

	for (size_t i = 0; code == EXIT_DONE && i < job->deployment.count;
	     i++) {
		const struct shard_link *link = &job->deployment.shards[i];

		if (move_sizes_measure(job->sizes, link, &err) != STATUS_OK)
			code = shard_link_fail(link, &err);
	}
	if (code != EXIT_DONE)
		return code;
	byte_balance_plan(&job->plan, &job->members, job->sizes->slots.bytes);
	return present_and_run(job);
}

enum exit_code
kvctl_shard_balance(const struct kvctl *kvctl)
{
	const char *by = kvctl->arguments->options[OPTION_BY];
	struct job job = {.kvctl = kvctl,
	    .is_dry = !arguments_has(kvctl->arguments, OPTION_APPLY) ||
		arguments_has(kvctl->arguments, OPTION_DRY_RUN)};

	if (by == NULL || strcmp(by, "slots") == 0)
		return run_job(&job, balance_slots);
	if (strcmp(by, "bytes") == 0)
		return run_job(&job, balance_bytes);
	return kvctl_misuse(kvctl, "--by must be slots or bytes");
}

/* kvctl shard remove */

static enum exit_code
drain_shard(struct job *job, const struct shard_link *link)
{
	struct shard_set others = {0};
	enum exit_code code;
	struct error err;

	for (unsigned i = 1; i <= SHARD_NUMBER_MAX; i++)
		if (i != job->number && shard_set_has(&job->members, i))
			shard_set_add(&others, i);
	move_plan_drain(&job->plan, job->number, &others);
	code = present_plan(job);
	if (code != EXIT_DONE || job->is_dry)
		return code;
	if (shard_removal_write_leaving(link, true, &err) != STATUS_OK)
		return shard_link_fail(link, &err);
	code = move_run_plan(job->kvctl, &job->deployment, &job->plan);
	if (code != EXIT_DONE)
		return code;
	if (link->state != SHARD_UP || link->info.table->served_count > 0)
		return kvctl_say(EXIT_REFUSED,
		    "shard %u has failed or received slots meanwhile; run the "
		    "same command again",
		    job->number);
	job->state = "drained";
	if (!job->kvctl->is_json)
		printf("shard %u is drained, and redirects its clients. When "
		       "they have left, stop its nodes,\nand run this command "
		       "again.\n",
		    job->number);
	return EXIT_DONE;
}

/* A cancelled move would wait forever for its target to confirm. */
static enum exit_code
write_tombstone(
    const struct shard_link *link, const struct shard_info *tombstone)
{
	const struct move_state *state = &link->move.state;
	const struct move_step done = {.kind = SLOTS_DONE, .id = state->id};
	struct error err;

	if ((state->phase != MOVE_CANCELLED ||
		state->target != tombstone->table->shard ||
		shard_write_step(link, &done, 0, &err) == STATUS_OK) &&
	    shard_write_row(link, tombstone, &err) == STATUS_OK)
		return EXIT_DONE;
	(void)shard_link_fail(link, &err);
	return kvctl_say(EXIT_OUTCOME_UNKNOWN,
	    "shard %u is not removed yet; run the same command again",
	    tombstone->table->shard);
}

static enum exit_code
check_stopped_shard(const struct job *job, const struct shard_link *stopped)
{
	if (!has_slots(job, job->number))
		return EXIT_DONE;
	return kvctl_say(EXIT_REFUSED,
	    "shard %u has slots, or a move to it is open, and it cannot be "
	    "drained: %s",
	    job->number, stopped->failure.text);
}

static enum exit_code
check_removed(const struct job *job)
{
	struct shard_set removed;
	enum exit_code code = shard_removal_find(&job->deployment, &removed);

	if (code != EXIT_DONE || shard_set_has(&removed, job->number))
		return code;
	return kvctl_say(EXIT_REFUSED, "there is no shard %u; see %s",
	    job->number, ADVICE("shard status"));
}

/* `stopped` is NULL if no map has the shard. */
static enum exit_code
forget_shard(struct job *job, const struct shard_link *stopped)
{
	struct deployment *deployment = &job->deployment;
	enum exit_code code = stopped != NULL
	    ? check_stopped_shard(job, stopped)
	    : check_removed(job);
	struct shard_set removed = {0};

	shard_set_add(&removed, job->number);
	shard_removal_put(&deployment->map, &removed);
	for (size_t i = 0;
	     code == EXIT_DONE && !job->is_dry && i < deployment->count; i++)
		if (deployment->shards[i].state == SHARD_UP)
			code = write_tombstone(&deployment->shards[i],
			    shard_map_find(&deployment->map, job->number));
	return code;
}

static enum exit_code
remove_shard(struct job *job)
{
	const struct shard_link *link =
	    deployment_find(&job->deployment, job->number);
	enum exit_code code = require_others(job);

	if (code != EXIT_DONE)
		return code;
	if (link != NULL && link->state == SHARD_UP)
		return drain_shard(job, link);
	code = forget_shard(job, link);
	move_plan_deinit(&job->plan);
	if (link == NULL || !job->is_dry)
		job->state = "removed";
	if (code == EXIT_DONE && !job->kvctl->is_json)
		printf("shard %u %s removed; its number is not used again\n",
		    job->number, job->state != NULL ? "is" : "would be");
	return code;
}

enum exit_code
kvctl_shard_remove(const struct kvctl *kvctl)
{
	struct job job = {.kvctl = kvctl,
	    .is_dry = arguments_has(kvctl->arguments, OPTION_DRY_RUN)};

	if (!slot_text_parse_shard(
		slice_of_string(kvctl->words[0]), &job.number))
		return kvctl_misuse(kvctl, "N is the number of a shard");
	if (job.number == 1)
		return kvctl_say(EXIT_REFUSED,
		    "shard 1 cannot be removed, because it has the databases "
		    "other than 0; %s can take its slots",
		    ADVICE("shard move"));
	return run_job(&job, remove_shard);
}
