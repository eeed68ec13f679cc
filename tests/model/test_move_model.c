/*
 * test_move_model - slots move back and forth under writes of all types, with
 * lost, late and doubled steps, stale leaders, restarts, compaction and skewed
 * clocks. The owner always has what a store without shards has.
 *
 * Each run also takes a snapshot of one shard, starts a copy from it, and may
 * end with a rollback to it. The slots never get a second owner, and the owner
 * check never fences a shard that is current.
 *
 * MOVE_SEEDS is the number of runs, and MOVE_FIRST_SEED the seed of the first.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log/log.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/types/large.h"
#include "tests/support/move/move_contents.h"
#include "tests/support/move/move_snapshots.h"
#include "tests/support/suite.h"

#define SEEDS_DEFAULT 60
#define EVENT_COUNT 600u
#define LATE_STEPS_MAX 16u
#define ROLLBACK_ACTIONS 400u

struct run {
	struct world world;
	struct rng rng;
	struct saved_step late[LATE_STEPS_MAX];
	/* A former leader, which continues with the view that it had. */
	struct world_shard *stale_shard;
	struct view_reader *stale_reader;
	struct move_driver *stale_driver;
	struct world_shard *last_owner;
	unsigned write_percent;
	struct world_shard *saved_shard; /* NULL before its snapshot */
	struct snapshot snapshot;
	bool has_served; /* that shard, at or after its snapshot */
	bool has_flushed; /* likewise */
	struct fence_witness witnesses[2]; /* what each shard has said last */
};

static struct {
	unsigned long long moves;
	unsigned long long cancels;
	unsigned long long late_steps;
	unsigned long long holds;
	unsigned long long outdated_copies;
	unsigned long long fenced_rollbacks;
	unsigned long long target_rollbacks;
} totals;

static bool
one_in(struct run *run, uint64_t count)
{
	return rng_below(&run->rng, count) == 0;
}

static struct world_shard *
any_shard(struct run *run)
{
	return &run->world.shards[rng_below(&run->rng, 2)];
}

static void
write_random(struct run *run, const struct world_shard *owner)
{
	struct rng *rng = &run->rng;
	uint64_t index = rng_below(rng, MOVING_KEY_COUNT);
	const char *key = moving_keys[index];
	const char *aside =
	    one_in(run, 2) ? owner->local_key : owner->staged_key;
	enum sample_kind kind = (enum sample_kind)(
	    one_in(run, 8) ? rng_below(rng, KIND_COUNT) : index % KIND_COUNT);
	struct write_group group = {0};
	uint64_t choice = rng_below(rng, 24);

	if (choice < 4) {
		key = choice == 0 ? aside : key;
		(void)write_add(&group, COMMAND_DELETE, key);
		write_fill(&group, kind, key, (unsigned)index,
		    choice == 1 ? 3 : LARGE_ELEMENT_COUNT);
	} else if (choice == 4) {
		(void)write_add(&group, COMMAND_DELETE, key);
	} else if (choice == 5) {
		write_rename(&group, key,
		    moving_keys[(index + 1 + rng_below(rng, 9)) %
			MOVING_KEY_COUNT]);
	} else if (choice == 6) {
		write_rename(&group, aside, key);
	} else if (choice == 7) {
		write_rename(&group, key, owner->local_key);
	} else if (choice < 10) {
		write_expire(&group, key, 1 + (int64_t)rng_below(rng, 600));
	} else if (choice < 12) {
		(void)write_add(&group, COMMAND_PERSIST, key);
	} else {
		write_change(&group, kind, choice == 12 ? aside : key, rng);
	}
	world_write(&run->world, &group);
}

/* Writes that were already admitted pass a hold. */
static void
run_client(struct run *run)
{
	struct world_shard *owner = world_owner(&run->world);

	if (owner != NULL &&
	    (world_now_ms(&run->world) >= owner->hold_end_ms || one_in(run, 8)))
		write_random(run, owner);
}

static void
perform(struct run *run, struct world_shard *shard, struct move_driver *driver,
    const struct move_action *action)
{
	struct saved_step *late =
	    &run->late[rng_below(&run->rng, LATE_STEPS_MAX)];
	bool is_step = action->kind == MOVE_SUBMIT || action->kind == MOVE_SEND;

	totals.holds += action->kind == MOVE_HOLD;
	totals.cancels += is_step && action->command.delta == SLOTS_DROP;
	if (is_step && one_in(run, 3)) {
		saved_step_deinit(late);
		saved_step_init(late, shard, action);
		/* The request is late, or only its answer is lost. */
		if (one_in(run, 3)) {
			if (one_in(run, 2))
				(void)saved_step_deliver(late);
			move_driver_on_outcome(driver, MOVE_RETRY);
			return;
		}
	}
	if (action->kind == MOVE_ASK && one_in(run, 10))
		move_driver_on_status(driver, SLICE_EMPTY);
	else
		world_perform(&run->world, shard, driver, action);
}

static void
run_driver(struct run *run)
{
	struct world_shard *shard = any_shard(run);
	struct move_action action = world_next(&run->world, shard);

	if (action.kind == MOVE_IDLE) {
		shard = shard->other;
		action = world_next(&run->world, shard);
	}
	if (action.kind == MOVE_IDLE && one_in(run, 3))
		(void)world_export(&run->world, one_in(run, 5) ? 400000 : 0);
	perform(run, shard, shard->driver, &action);
}

static void
end_stale_leader(struct run *run)
{
	view_reader_close(run->stale_reader);
	move_driver_close(run->stale_driver);
	run->stale_reader = NULL;
	run->stale_driver = NULL;
}

static void
run_stale_leader(struct run *run)
{
	struct move_action action;
	struct error err;

	if (run->stale_reader == NULL || one_in(run, 10)) {
		end_stale_leader(run);
		run->stale_shard = any_shard(run);
		run->stale_reader = shard_open_reader(run->stale_shard);
		run->stale_driver = move_driver_create(run->world.piece_bytes);
	}
	for (int i = 0; i < 2; i++) {
		ASSERT_OK(move_driver_next(run->stale_driver, run->stale_reader,
			      world_now_ms(&run->world), &action, &err),
		    &err);
		perform(run, run->stale_shard, run->stale_driver, &action);
	}
}

static void
run_fault(struct run *run)
{
	struct world *world = &run->world;
	uint64_t choice = rng_below(&run->rng, 100);
	struct saved_step *late =
	    &run->late[rng_below(&run->rng, LATE_STEPS_MAX)];

	if (choice < 35 && late->receiver != NULL) {
		(void)saved_step_deliver(late);
		totals.late_steps++;
	} else if (choice < 55) {
		run_stale_leader(run);
	} else if (choice < 78) {
		world_advance(world, 1 + rng_below(&run->rng, 200));
	} else if (choice < 86) {
		shard_compact(any_shard(run));
	} else if (choice < 93) {
		world_collect(world, any_shard(run));
	} else if (choice < 97) {
		world_restart(world, any_shard(run));
	} else if (choice < 98) {
		struct world_shard *shard = any_shard(run);

		run->has_flushed |= shard == run->saved_shard;
		(void)world_flush(world, shard);
	} else {
		(void)shard_cancel(any_shard(run));
	}
}

/* Owner entries and the schedule have a stored key as their value. */
static void
check_named_key(void *context, const struct entry *entry)
{
	const struct world_shard *shard = context;
	uint64_t number;
	uint32_t part;

	if (large_field_due_decode(entry->key, &number) ||
	    (large_key_version(entry->key, &number) &&
		!large_bucket_take(entry->key, &part)))
		CU_ASSERT_FALSE(
		    view_reader_is_foreign(shard->reader, entry->value));
}

/* The collector removes all that the purge has left. */
static void
check_garbage(struct world *world, struct world_shard *shard)
{
	world_collect(world, shard);
	contents_visit(shard->reader, ELEMENTS_DATABASE, SLICE_EMPTY,
	    SLICE_EMPTY, check_named_key, shard);
	CU_ASSERT_EQUAL(contents_count(shard->reader, SYSTEM_DATABASE,
			    slice_of_string(MOVE_VERSION_KEY_PREFIX)),
	    0);
}

/* An answer may be old when it is judged. */
static void
check_owner(struct run *run)
{
	struct world_shard *shard = any_shard(run);
	struct fence_witness *witness = &run->witnesses[shard->number - 1];

	if (witness->table == NULL || one_in(run, 4)) {
		witness_deinit(witness);
		*witness = shard_testify(shard);
	}
	CU_ASSERT_EQUAL(shard_judge(shard->other, witness), FENCE_NONE);
}

static void
take_snapshot(struct run *run)
{
	end_stale_leader(run);
	run->saved_shard = any_shard(run);
	snapshot_take(&run->snapshot, &run->world, run->saved_shard);
	run->has_served = shard_serves(run->saved_shard);
}

/*
 * Even if its original is down, a copy does not serve beside the other shard.
 * And it can be fenced at any stage of a move.
 */
static void
start_copy(struct run *run)
{
	static struct world_shard copy;
	enum shard_fence fence;

	snapshot_start_copy(
	    &run->snapshot, &run->world, run->saved_shard, &copy);
	fence = shard_ask_other(&copy);
	totals.outdated_copies += fence != FENCE_NONE;
	CU_ASSERT_TRUE(fence != FENCE_NONE || !shard_serves(&copy) ||
	    !shard_serves(copy.other));
	shard_apply_fence(&copy, FENCE_COPY);
	CU_ASSERT_FALSE(shard_serves(&copy));
	world_close_shard(&copy);
}

/*
 * A shard that has only imported since its snapshot loses no acknowledged
 * write: an owner has them all, or the source keeps them for the operator.
 */
static void
roll_back(struct run *run)
{
	struct world_shard *shard = run->saved_shard;
	struct world *world = &run->world;
	enum shard_fence fence;

	snapshot_roll_back(&run->snapshot, world, shard);
	fence = shard_ask_other(shard);
	if (fence != FENCE_NONE) {
		shard_apply_fence(shard, fence);
		totals.fenced_rollbacks++;
	}
	/* R19: a fenced shard neither sends nor takes a step. */
	for (unsigned i = 0; fence == FENCE_NONE && i < ROLLBACK_ACTIONS; i++) {
		struct world_shard *next = any_shard(run);
		const struct move_action action = world_next(world, next);

		world_perform(world, next, next->driver, &action);
		CU_ASSERT_FALSE(
		    shard_serves(shard) && shard_serves(shard->other));
	}
	CU_ASSERT_FALSE(shard_serves(shard) && shard_serves(shard->other));
	if (run->has_served || run->has_flushed)
		return;
	totals.target_rollbacks++;
	CU_ASSERT_TRUE(world_owner(world) != NULL ||
	    shard_state(shard->other) == SLOTS_RELEASED);
	world_check(world);
}

static void
run_events(struct run *run)
{
	struct world *world = &run->world;
	/* A late snapshot often has the move that is open at the end. */
	unsigned snapshot_event = EVENT_COUNT - 1 -
	    (unsigned)rng_below(&run->rng, one_in(run, 2) ? 40 : EVENT_COUNT);

	for (unsigned i = 0; i < EVENT_COUNT && world->mismatch_count == 0;
	     i++) {
		uint64_t choice = rng_below(&run->rng, 100);
		struct world_shard *owner;

		if (i == snapshot_event)
			take_snapshot(run);
		if (one_in(run, 4))
			check_owner(run);
		if (choice < run->write_percent)
			run_client(run);
		else if (choice < 80)
			run_driver(run);
		else
			run_fault(run);
		owner = world_owner(world);
		run->has_served |= owner != NULL && owner == run->saved_shard;
		if (owner != NULL && owner != run->last_owner) {
			run->last_owner = owner;
			totals.moves++;
			world_check(world);
		}
	}
}

static bool
run_seed(uint64_t seed)
{
	static struct run run;
	struct world *world = &run.world;
	unsigned failure_count = CU_get_number_of_failures();
	int64_t skew_ms;

	run = (struct run){.rng = rng_seeded(seed)};
	run.write_percent = 5 + (unsigned)rng_below(&run.rng, 35);
	skew_ms = (int64_t)rng_below(&run.rng, 1001) - 500;
	world_open(world, skew_ms, (size_t)1024 << rng_below(&run.rng, 6));
	run.last_owner = world_owner(world);
	for (int i = 0; i < MOVING_KEY_COUNT; i++) {
		struct write_group group = {0};

		write_fill(&group, (enum sample_kind)(i % KIND_COUNT),
		    moving_keys[i], 0, LARGE_ELEMENT_COUNT);
		world_write(world, &group);
	}
	run_events(&run);
	end_stale_leader(&run);
	if (run.saved_shard != NULL)
		start_copy(&run);
	if (run.saved_shard != NULL && one_in(&run, 2)) {
		roll_back(&run);
	} else {
		world_settle(world);
		if (world_owner(world) != NULL)
			check_garbage(world, world_owner(world)->other);
	}
	if (run.saved_shard != NULL)
		snapshot_deinit(&run.snapshot);
	for (size_t i = 0; i < 2; i++)
		witness_deinit(&run.witnesses[i]);
	for (size_t i = 0; i < LATE_STEPS_MAX; i++)
		saved_step_deinit(&run.late[i]);
	world_close(world);
	return CU_get_number_of_failures() == failure_count;
}

static uint64_t
setting(const char *name, uint64_t fallback)
{
	const char *text = getenv(name);

	return text != NULL ? strtoull(text, NULL, 10) : fallback;
}

static void
the_owner_always_has_what_the_model_has(void)
{
	uint64_t first = setting("MOVE_FIRST_SEED", 1);
	uint64_t count = setting("MOVE_SEEDS", SEEDS_DEFAULT);

	printf("seeds %" PRIu64 " to %" PRIu64 "\n", first, first + count - 1);
	for (uint64_t seed = first; seed < first + count; seed++) {
		if (run_seed(seed))
			continue;
		fprintf(stderr, "MOVE_FIRST_SEED=%" PRIu64 " fails\n", seed);
		return;
	}
	suite_count(totals.moves, "moves of slots, none wrong");
	printf("%llu DROPs, %llu holds, %llu late steps\n", totals.cancels,
	    totals.holds, totals.late_steps);
	printf("%llu outdated copies, %llu fenced rollbacks, %llu of targets\n",
	    totals.outdated_copies, totals.fenced_rollbacks,
	    totals.target_rollbacks);
	CU_ASSERT_TRUE(count < SEEDS_DEFAULT ||
	    (totals.moves > count && totals.cancels > 0 && totals.holds > 0 &&
		totals.outdated_copies > 0 && totals.fenced_rollbacks > 0 &&
		totals.target_rollbacks > 0));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_owner_always_has_what_the_model_has),
	};

	log_open("test", LOG_ERROR);
	return suite_run("move_model", cases, SUITE_COUNT(cases), argc, argv);
}
