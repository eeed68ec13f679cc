/*
 * test_restore_plan - checks the rule of kvctl/backup/restore/README.md on
 * random pasts. A failure prints the past, and the TEST_SEED that repeats it.
 */
#include <inttypes.h>
#include <stdio.h>

#include "common/base/arithmetic.h"
#include "kvctl/backup/restore/history.h"
#include "kvctl/backup/restore/prune_spare.h"
#include "kvctl/backup/restore/restore_offers.h"
#include "tests/support/restore/past_survey.h"
#include "tests/support/suite.h"

#define PAST_COUNT 200
#define MOMENT_COUNT 6

#define EXPECT(condition) expect(condition, #condition)

static struct past past;
static struct survey survey;
static uint64_t seed;
static struct restore_request asked; /* last */
static struct error refusal; /* of that */
static unsigned long long checked_count;

static void
expect(bool holds, const char *condition)
{
	if (!holds) {
		printf("\nTEST_SEED=%" PRIu64 ": %s\n%s until %" PRId64
		       " of %" PRIu64 ", histories %s: %s\n",
		    seed, condition, asked.url,
		    asked.has_moment ? (int64_t)(asked.until_ms - past.begin_ms)
				     : -1,
		    past.now_ms - past.begin_ms,
		    asked.histories != NULL ? asked.histories : "all",
		    refusal.code != STATUS_OK ? refusal.text : "planned");
		past_print(&past);
	}
	CU_ASSERT_FATAL(holds);
}

static bool
make_plan(const struct restore_request *request, struct restore_plan *out)
{
	asked = *request;
	if (restore_plan_make(&survey, request, out, &refusal) != STATUS_OK)
		return false;
	refusal.code = STATUS_OK;
	return true;
}

static struct restore_request
request_now(void)
{
	return (struct restore_request){.url = PAST_URL,
	    .has_moment = true,
	    .is_now = true,
	    .until_ms = past.now_ms};
}

static struct restore_request
request_default(void)
{
	struct restore_request request = request_now();

	request.is_default = true;
	return request;
}

/* Picks a time near a backup, a step of a move, or the end of an archive. */
static struct restore_request
request_any(void)
{
	struct rng *rng = &past.rng;
	struct restore_request request = request_now();
	uint64_t roll = rng_below(rng, 4);

	if (past.backup_count == 0 || !past.has_archives)
		return request_default();
	if (roll == 0)
		return rng_below(rng, 2) == 0 ? request : request_default();
	if (roll == 1 && past.move_count > 0)
		request.until_ms =
		    past.moves[rng_below(rng, past.move_count)]
			.step_ms[rng_below(rng, MOVE_PURGED + 1)];
	else if (roll == 2)
		request.until_ms =
		    past.nodes[rng_below(rng, past.node_count)].archived_ms;
	else
		request.until_ms =
		    past.backups[rng_below(rng, past.backup_count)].made_ms;
	request.until_ms = u64_min(
	    request.until_ms - 3000 + rng_below(rng, 30000), past.now_ms - 1);
	request.is_now = false;
	return request;
}

/* Returns true if the node's stored backups and archive have that moment. */
static bool
has_moment(const struct past_node *node, uint64_t until_ms)
{
	for (size_t i = 0; i < past.backup_count; i++) {
		const struct past_backup *backup = &past.backups[i];

		if (backup->node == node && node->has_archive &&
		    !backup->is_incomplete && !backup->is_pruned &&
		    backup->made_ms < until_ms &&
		    past_reach_ms(backup) >= until_ms)
			return true;
	}
	return false;
}

static bool
shard_has_moment(unsigned line, unsigned shard, uint64_t until_ms)
{
	for (size_t i = 0; i < past.node_count; i++)
		if (past.nodes[i].line == line &&
		    past.nodes[i].shard == shard &&
		    has_moment(&past.nodes[i], until_ms))
			return true;
	return false;
}

static bool
line_has_moment(unsigned line, uint64_t until_ms)
{
	for (size_t i = 0; i < past.node_count; i++)
		if (past.nodes[i].line == line &&
		    !shard_has_moment(line, past.nodes[i].shard, until_ms))
			return false;
	return true;
}

/* The restore itself refuses a plan with an incomplete backup. */
static bool
is_complete(const struct restore_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		if (past_survey_backup(plan->sources[i].backup)->is_incomplete)
			return false;
	return true;
}

static void
check_shards(const struct restore_plan *plan)
{
	unsigned line = past_survey_node(plan->sources->branch)->line;
	unsigned counts[PAST_SHARDS_MAX + 1] = {0};

	for (size_t i = 0; i < plan->count; i++) {
		const struct restore_source *source = &plan->sources[i];
		const struct past_node *node = past_survey_node(source->branch);

		EXPECT(node->line == line && node->has_joined);
		EXPECT(node->shard == source->shard);
		EXPECT(past_reach_ms(past_survey_backup(source->backup)) >=
		    plan->until_ms);
		counts[node->shard]++;
	}
	for (unsigned block = 0; block < PAST_BLOCKS; block++)
		EXPECT(counts[past_owner(&past, block, plan->until_ms)] == 1);
}

/* Such stores look like shards before kvctl shard init. */
static bool
has_only_unjoined(
    const struct restore_request *request, const struct restore_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		if (past_survey_node(plan->sources[i].branch)->has_joined ||
		    (request->histories == NULL &&
			shard_has_moment(
			    0, plan->sources[i].shard, plan->until_ms)))
			return false;
	return true;
}

static void
check_plan(
    const struct restore_request *request, const struct restore_plan *plan)
{
	EXPECT(plan->count > 0);
	EXPECT(request->is_now || !request->has_moment ||
	    plan->until_ms == request->until_ms);
	for (size_t i = 0; i < plan->count; i++) {
		const struct past_backup *backup =
		    past_survey_backup(plan->sources[i].backup);

		EXPECT(
		    backup->node == past_survey_node(plan->sources[i].branch));
		EXPECT(backup->made_ms < plan->until_ms);
	}
	if (plan->is_deployment && is_complete(plan) &&
	    !has_only_unjoined(request, plan))
		check_shards(plan);
}

/* Returns true if the line had a backup, and was running, at that moment. */
static bool
is_rival(unsigned line, uint64_t until_ms)
{
	for (size_t i = 0; i < past.node_count; i++)
		if (past.nodes[i].line == line &&
		    past.nodes[i].has_joined == (past.shard_count > 0))
			return line_has_moment(line, until_ms);
	return false;
}

static void
check_choice(void)
{
	struct restore_request request = request_any();
	struct restore_plan plan;

	if (make_plan(&request, &plan)) {
		unsigned own = past_survey_node(plan.sources->branch)->line;

		check_plan(&request, &plan);
		for (unsigned line = 0;
		     plan.has_moment && line < past.line_count; line++)
			EXPECT(line == own || !is_rival(line, plan.until_ms));
		checked_count++;
	}
	restore_plan_deinit(&plan);
}

/* Returns the time of the node's last write in the target; 0: it has none. */
static uint64_t
find_held_ms(const struct past_node *node, uint64_t until_ms)
{
	uint64_t held_ms = 0;

	for (size_t i = 0; i < past.backup_count; i++) {
		const struct past_backup *backup = &past.backups[i];

		if (backup->is_pruned)
			continue;
		if (backup->node == node && backup->made_ms < until_ms)
			held_ms = u64_max(held_ms, backup->made_ms - 1);
		/* A store's backups lead to its archives. */
		if (node->has_archive && node->begin_ms < until_ms &&
		    backup->node->store == node->store)
			held_ms = u64_max(
			    held_ms, u64_min(node->written_ms, until_ms - 1));
	}
	return held_ms;
}

/* Returns false if the restore would refuse the plan after all. */
static bool
exits_with_zero(const struct restore_plan *plan)
{
	for (size_t i = 0; plan->has_moment && i < plan->count; i++) {
		const struct past_backup *backup =
		    past_survey_backup(plan->sources[i].backup);

		if (past_reach_ms(backup) <
		    u64_min(plan->until_ms, backup->node->archived_ms))
			return false;
	}
	return is_complete(plan) && plan->last_ms == 0;
}

/* Returns the time before which the plan has all writes of the shard. */
static uint64_t
find_restored_ms(const struct restore_plan *plan, unsigned shard)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct past_backup *backup =
		    past_survey_backup(plan->sources[i].backup);

		if (backup->node->shard == shard)
			return plan->has_moment
			    ? u64_max(backup->made_ms,
				  u64_min(
				      plan->until_ms, past_reach_ms(backup)))
			    : backup->made_ms;
	}
	/* check_shards() shows that it has no slots. */
	return UINT64_MAX;
}

static void
check_nothing_lost(void)
{
	struct restore_request request = request_any();
	struct restore_plan plan;
	bool is_done = make_plan(&request, &plan) && exits_with_zero(&plan) &&
	    (past.shard_count == 0 || !has_only_unjoined(&request, &plan));

	for (size_t i = 0; is_done && i < past.node_count; i++) {
		const struct past_node *node = &past.nodes[i];
		uint64_t held_ms = find_held_ms(
		    node, request.is_default ? UINT64_MAX : plan.until_ms);

		/* A shard takes no write before it has joined. */
		if (held_ms == 0 || (past.shard_count > 0 && !node->has_joined))
			continue;
		EXPECT(
		    node->line == past_survey_node(plan.sources->branch)->line);
		EXPECT(held_ms < find_restored_ms(&plan, node->shard));
	}
	checked_count += is_done;
	restore_plan_deinit(&plan);
}

static void
check_default_progress(void)
{
	const struct restore_request request = request_default();
	struct restore_plan plan;

	if (past.line_count > 1 || past.shard_count > 0 ||
	    past.member_count > 1 || past.backup_count == 0 ||
	    past.backups[past.backup_count - 1].node !=
		&past.nodes[past.node_count - 1])
		return;
	EXPECT(make_plan(&request, &plan));
	EXPECT(plan.has_moment == past.has_archives);
	restore_plan_deinit(&plan);
	checked_count++;
}

/* Only a complete backup shows which cluster an old release's node was in. */
static bool
has_unidentified_member(void)
{
	for (size_t i = 0; past.is_of_old_release && i < past.node_count; i++) {
		bool has_any = false;
		bool has_complete = false;

		for (size_t k = 0; k < past.backup_count; k++) {
			bool is_own = past.backups[k].node == &past.nodes[i];

			has_any |= is_own;
			has_complete |=
			    is_own && !past.backups[k].is_incomplete;
		}
		if (has_any && !has_complete)
			return true;
	}
	return false;
}

static void
check_progress(void)
{
	struct restore_request request = request_any();
	struct restore_plan plan;

	if (past.line_count > 1 || request.is_now || !request.has_moment ||
	    !line_has_moment(0, request.until_ms) || has_unidentified_member())
		return;
	EXPECT(make_plan(&request, &plan));
	EXPECT(is_complete(&plan));
	for (size_t i = 0; i < plan.count; i++)
		EXPECT(past_reach_ms(past_survey_backup(
			   plan.sources[i].backup)) >= request.until_ms);
	restore_plan_deinit(&plan);
	checked_count++;
}

static void
check_offer(void *context, const struct restore_offer *offer)
{
	struct restore_request request = offer->request;
	const struct past_backup *backup;
	struct restore_plan plan;
	size_t *count = context;

	++*count;
	if (offer->failure != NULL)
		return;
	request.avoids_downloads = false;
	EXPECT(make_plan(&request, &plan));
	check_plan(&request, &plan);
	backup = past_survey_backup(plan.sources->backup);
	EXPECT(is_complete(&plan));
	EXPECT(!plan.has_moment ||
	    past_reach_ms(backup) >=
		u64_min(plan.until_ms, backup->node->archived_ms));
	restore_plan_deinit(&plan);
	checked_count++;
}

static void
check_refusal(void)
{
	size_t count = 0;
	struct restore_offers offers = {.survey = &survey,
	    .request = request_any(),
	    .on_offer = check_offer,
	    .context = &count};
	struct restore_plan plan, last;
	bool is_planned = make_plan(&offers.request, &plan);

	if (!is_planned && plan.rivals.count > 0) {
		restore_offers_make(&offers, &plan.rivals);
		EXPECT(count >= 2);
	} else if (plan.last_ms > 0) {
		offers.request.until_ms = plan.last_ms;
		offers.request.is_now = offers.request.is_default = false;
		EXPECT(make_plan(&offers.request, &last) || last.needs_choice);
		EXPECT(last.last_ms == 0);
		restore_plan_deinit(&last);
		checked_count++;
	}
	restore_plan_deinit(&plan);
}

static void
check_listing(void)
{
	size_t count = 0;
	const struct restore_offers offers = {.survey = &survey,
	    .request = request_now(),
	    .on_offer = check_offer,
	    .context = &count};

	restore_offers_make(&offers, NULL);
	EXPECT(count > 0 || survey.place_count == 0);
}

/* Returns the time of the history's first complete backup among the newest. */
static uint64_t
find_horizon_ms(const struct past_node *node, uint64_t keep)
{
	uint64_t horizon_ms = UINT64_MAX;

	for (size_t i = past.backup_count; keep > 0 && i-- > 0;) {
		if (past.backups[i].node->store != node->store ||
		    past.backups[i].node->line != node->line)
			continue;
		keep--;
		if (!past.backups[i].is_incomplete)
			horizon_ms = past.backups[i].made_ms;
	}
	return horizon_ms;
}

static void
prune(uint64_t keep)
{
	for (size_t i = 0; i < survey.place_count; i++) {
		const struct place *place = survey.places[i];
		struct prune_verdict verdicts[PAST_BACKUPS_MAX] = {0};
		struct buffer notes = {0};
		struct error err;

		ASSERT_OK(prune_spare_decide(&survey, place,
			      &(struct backup_retention){.count = keep},
			      verdicts, &notes, &err),
		    &err);
		for (size_t k = 0; k < place->backup_count; k++) {
			past_survey_backup(&place->backups[k])->is_pruned =
			    !verdicts[k].is_kept;
			checked_count += !verdicts[k].is_kept;
		}
		buffer_deinit(&notes);
	}
	survey_deinit(&survey);
	past_survey_make(&past, &survey);
}

static void
check_kept_moments(void)
{
	static bool had[PAST_NODES_MAX][MOMENT_COUNT];
	uint64_t keep = 1 + rng_below(&past.rng, 3);
	uint64_t moments[MOMENT_COUNT];

	if (!past.has_archives)
		return;
	for (size_t k = 0; k < MOMENT_COUNT; k++) {
		moments[k] = request_any().until_ms;
		for (size_t i = 0; i < past.node_count; i++)
			had[i][k] = has_moment(&past.nodes[i], moments[k]) &&
			    find_horizon_ms(&past.nodes[i], keep) < moments[k];
	}
	prune(keep);
	for (size_t k = 0; k < MOMENT_COUNT; k++) {
		asked.until_ms = moments[k];
		for (size_t i = 0; i < past.node_count; i++)
			EXPECT(!had[i][k] ||
			    has_moment(&past.nodes[i], moments[k]));
	}
}

/* Returns how many later backups the same store has in the same line. */
static uint64_t
count_later(size_t index)
{
	const struct past_node *own = past.backups[index].node;
	uint64_t count = 0;

	for (size_t i = index + 1; i < past.backup_count; i++)
		count += past.backups[i].node->store == own->store &&
		    past.backups[i].node->line == own->line;
	return count;
}

static void
check_each_history_survives(void)
{
	uint64_t keep = 1 + rng_below(&past.rng, 3);

	prune(keep);
	for (size_t i = 0; i < past.backup_count; i++)
		EXPECT(!past.backups[i].is_pruned || count_later(i) >= keep);
	check_nothing_lost();
}

static enum status
fail_check(
    const struct survey_backup *backup, struct error *loss, struct error *err)
{
	return error_set(err, STATUS_UNAVAILABLE, "the listing has failed");
}

static void
check_prune_in_outage(void)
{
	const struct backup_retention retention = {.count = 1};
	const struct survey_probes *working = survey.probes;
	struct survey_probes failing = *working;
	struct buffer notes = {0};

	failing.check = fail_check;
	for (size_t i = 0; i < survey.place_count; i++) {
		const struct place *place = survey.places[i];
		struct prune_verdict needed[PAST_BACKUPS_MAX] = {0};
		struct prune_verdict verdicts[PAST_BACKUPS_MAX] = {0};
		enum status status;
		struct error err;

		ASSERT_OK(prune_spare_decide(
			      &survey, place, &retention, needed, &notes, &err),
		    &err);
		survey.probes = &failing;
		status = prune_spare_decide(
		    &survey, place, &retention, verdicts, &notes, &err);
		survey.probes = working;
		for (size_t k = 0; k < place->backup_count; k++)
			EXPECT(status != STATUS_OK || verdicts[k].is_kept ||
			    !needed[k].is_kept);
		checked_count += status != STATUS_OK;
	}
	buffer_deinit(&notes);
}

static void
run(void (*check)(void), unsigned repeat_count, const char *what)
{
	checked_count = 0;
	for (uint64_t i = 0; i < PAST_COUNT; i++) {
		seed = suite_seed() + i;
		past_generate(&past, seed);
		asked = request_now();
		past_survey_make(&past, &survey);
		for (unsigned n = 0; n < repeat_count; n++)
			check();
		survey_deinit(&survey);
	}
	CU_ASSERT(checked_count > 0);
	suite_count(checked_count, what);
}

static void
a_plan_has_each_slot_once_at_one_moment_of_one_history(void)
{
	run(check_choice, MOMENT_COUNT, "plans");
}

static void
a_restore_that_succeeds_has_every_write_that_the_target_holds(void)
{
	run(check_nothing_lost, MOMENT_COUNT, "restores");
}

static void
a_sole_history_needs_no_option(void)
{
	run(check_default_progress, 1, "restores");
}

static void
a_sole_history_is_restored_whenever_a_member_has_the_moment(void)
{
	run(check_progress, MOMENT_COUNT, "stored moments");
}

static void
each_command_of_a_refusal_yields_a_plan(void)
{
	run(check_refusal, MOMENT_COUNT, "commands of refusals");
}

static void
each_command_of_a_listing_yields_a_plan(void)
{
	run(check_listing, 1, "commands of listings");
}

static void
a_prune_keeps_what_the_kept_moments_need(void)
{
	run(check_kept_moments, 1, "pruned backups");
}

static void
a_prune_does_not_let_a_copy_win(void)
{
	run(check_each_history_survives, 1, "prunes and restores");
}

static void
a_prune_that_cannot_list_files_removes_no_needed_backup(void)
{
	run(check_prune_in_outage, 1, "refused prunes");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_plan_has_each_slot_once_at_one_moment_of_one_history),
	    SUITE_CASE(
		a_sole_history_is_restored_whenever_a_member_has_the_moment),
	    SUITE_CASE(
		a_restore_that_succeeds_has_every_write_that_the_target_holds),
	    SUITE_CASE(a_sole_history_needs_no_option),
	    SUITE_CASE(each_command_of_a_refusal_yields_a_plan),
	    SUITE_CASE(each_command_of_a_listing_yields_a_plan),
	    SUITE_CASE(a_prune_keeps_what_the_kept_moments_need),
	    SUITE_CASE(a_prune_does_not_let_a_copy_win),
	    SUITE_CASE(a_prune_that_cannot_list_files_removes_no_needed_backup),
	};

	return suite_run("restore_plan", cases, SUITE_COUNT(cases), argc, argv);
}
