/*
 * test_move_rules - for each rule of common/engine/move/README.md that concerns
 * safety, an order of events in which a move goes wrong without it.
 */
#include <stdio.h>

#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/engine/types/elements.h"
#include "tests/support/move/move_contents.h"
#include "tests/support/move/move_snapshots.h"
#include "tests/support/suite.h"

#define PIECE_BYTES 1024
#define FIRST_KEY moving_keys[0]
#define KEY moving_keys[5]

/* Keys that the model does not get. */
#define MANY_PREFIX "{a}many:"
#define MANY_COUNT 4000

static struct world world;
static struct world_shard *const source = &world.shards[0];
static struct world_shard *const target = &world.shards[1];
static struct write_group group;
static struct saved_step saved;

static void
fill(enum sample_kind kind, const char *key, unsigned first)
{
	write_fill(&group, kind, key, first, LARGE_ELEMENT_COUNT);
	world_write(&world, &group);
}

static void
write_one(enum command_op op, const char *key)
{
	(void)write_add(&group, op, key);
	world_write(&world, &group);
}

/* The first key takes several pieces. */
static void
start(int64_t skew_ms, enum sample_kind kind)
{
	world_open(&world, skew_ms, PIECE_BYTES);
	fill(KIND_SET, FIRST_KEY, 0);
	fill(kind, KEY, 0);
}

/* Begins a move at the owner, and saves its first step of that kind. */
static void
move_until(enum command_slots_step kind)
{
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	saved_step_deinit(&saved);
	world_run_until(&world, world_owner(&world), kind, &saved);
}

static void
move(void)
{
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	world_settle(&world);
}

static void
finish(const struct world_shard *owner)
{
	world_settle(&world);
	CU_ASSERT_PTR_EQUAL(world_owner(&world), owner);
	saved_step_deinit(&saved);
	world_close(&world);
}

static void
expect_stale(void)
{
	CU_ASSERT_EQUAL(saved_step_deliver(&saved), SHARD_STALE_STEP);
}

static void
r4_a_write_after_the_round_refuses_release(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_RELEASE);
	/* A batch of plain PUTs must be noticed, too. */
	fill(KIND_STRING, KEY, 1);
	expect_stale();
	finish(target);
}

static void
r4_reads_and_writes_to_other_slots_allow_release(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_RELEASE);
	fill(KIND_HASH, source->local_key, 1);
	write_one(COMMAND_CHECK, KEY);
	CU_ASSERT_EQUAL(saved_step_deliver(&saved), 0);
	finish(target);
}

static void
r4_no_write_follows_release_in_its_group(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_RELEASE);
	group.commands[group.count++] = saved.command;
	write_fill(&group, KIND_STRING, KEY, 1, 1);
	CU_ASSERT_EQUAL(
	    shard_submit(source, group.commands, 2).result, GROUP_REFUSED);
	write_group_deinit(&group);
	finish(target);
}

static void
r5_released_slots_are_not_taken_back(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_ACQUIRE);
	CU_ASSERT_EQUAL(shard_cancel(source), SHARD_STALE_STEP);
	CU_ASSERT_EQUAL(saved_step_deliver(&saved), 0);
	finish(target);
}

static void
r6_the_target_keeps_a_complete_import(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_RELEASE);
	CU_ASSERT_EQUAL(world_flush(&world, target), SHARD_HANDOVER);
	CU_ASSERT_EQUAL(saved_step_deliver(&saved), 0);
	finish(target);
}

static void
r7_a_piece_of_an_earlier_move_is_refused(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_PIECE);
	CU_ASSERT_EQUAL(shard_cancel(source), 0);
	world_settle(&world);
	write_one(COMMAND_DELETE, FIRST_KEY);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	world_run_until(&world, source, SLOTS_PIECE, NULL);
	expect_stale();
	finish(target);
}

static void
r7_an_import_that_its_drop_has_overtaken_is_refused(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_IMPORT);
	CU_ASSERT_EQUAL(shard_cancel(source), 0);
	world_settle(&world);
	expect_stale();
	finish(source);
}

static void
r8_a_doubled_piece_is_refused(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_PIECE);
	fill(KIND_SET, FIRST_KEY, 500);
	world_run_until(&world, source, SLOTS_ACQUIRE, NULL);
	expect_stale();
	finish(target);
}

static void
r9_a_view_from_before_the_round_sends_nothing(void)
{
	struct move_driver *driver = move_driver_create(PIECE_BYTES);
	struct move_action action;
	struct view_reader *stale;
	struct error err;

	start(0, KIND_STRING);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	stale = shard_open_reader(source);
	fill(KIND_STRING, KEY, 1);
	world_run_until(&world, source, SLOTS_PIECE, &saved);
	CU_ASSERT_EQUAL(saved_step_deliver(&saved), 0);
	for (int i = 0; i < 12; i++) {
		ASSERT_OK(move_driver_next(driver, stale, world_now_ms(&world),
			      &action, &err),
		    &err);
		world_perform(&world, source, driver, &action);
	}
	view_reader_close(stale);
	move_driver_close(driver);
	finish(target);
}

static void
write_many(enum command_op op, int64_t expiry_ms)
{
	static struct command commands[MANY_COUNT];
	static char keys[MANY_COUNT][40];

	for (int i = 0; i < MANY_COUNT; i++) {
		snprintf(keys[i], sizeof(keys[i]), MANY_PREFIX "%020d", i);
		commands[i] = (struct command){.op = op,
		    .flags = expiry_ms > 0 ? COMMAND_EXPIRY_RELATIVE : 0,
		    .key = slice_of_string(keys[i]),
		    .expiry_ms = expiry_ms};
	}
	CU_ASSERT_EQUAL(
	    shard_submit(source, commands, MANY_COUNT).result, GROUP_APPLIED);
}

/* Lets the recovery point follow the time, so that compaction drops all. */
static void
compact_source(void)
{
	for (int i = 0; i < 3; i++) {
		world_advance(&world, 2000);
		(void)shard_submit(source,
		    &(struct command){.op = COMMAND_PUT,
			.database = 1,
			.key = slice_of_string("time")},
		    1);
		shard_compact(source);
	}
}

static unsigned
count_tombstones(void)
{
	const struct key_spaces spaces = view_reader_spaces(source->reader);
	struct key_count count = {0};
	struct view_scan *scan;
	bool is_end = false;
	struct error err;

	ASSERT_OK(view_reader_scan(source->reader, slice_of_string(MANY_PREFIX),
		      slice_of_string(MANY_PREFIX "z"), &scan, &err),
	    &err);
	view_scan_stored(scan, 0, NULL, &spaces);
	ASSERT_OK(view_scan_count(scan, SIZE_MAX, &count, &is_end, &err), &err);
	view_scan_close(scan);
	return (unsigned)count.keys;
}

static void
check_deletions_arrive(enum command_op op, int64_t expiry_ms, bool restarts)
{
	start(0, KIND_STRING);
	write_many(COMMAND_PUT, 0);
	move_until(SLOTS_RELEASE);
	shard_compact(source);
	if (restarts)
		world_restart(&world, source);
	write_many(op, expiry_ms);
	compact_source();
	CU_ASSERT_EQUAL(count_tombstones(), MANY_COUNT);
	world_settle(&world);
	world_advance(&world, 1);
	compact_source();
	CU_ASSERT_EQUAL(count_tombstones(), 0);
	CU_ASSERT_EQUAL(
	    contents_of_reader(target->reader,
		MANY_PREFIX "00000000000000002000", target->clock.now_ms)
		.sequence,
	    0);
	finish(target);
}

static void
r10_compaction_keeps_the_tombstones_until_the_move_ends(void)
{
	check_deletions_arrive(COMMAND_DELETE, 0, false);
}

static void
r10_compaction_keeps_them_after_a_restart(void)
{
	check_deletions_arrive(COMMAND_DELETE, 0, true);
}

/* Its compactions must end, although they cannot drop the tombstones. */
static void
r10_a_short_disk_keeps_them_too(void)
{
	start(0, KIND_STRING);
	write_many(COMMAND_PUT, 0);
	move_until(SLOTS_RELEASE);
	source->options.disk_soft_bytes = UINT64_C(1) << 50;
	world_restart(&world, source);
	write_many(COMMAND_DELETE, 0);
	for (int i = 0; i < 3; i++) {
		world_advance(&world, 2000);
		shard_compact(source);
	}
	CU_ASSERT_EQUAL(count_tombstones(), MANY_COUNT);
	finish(target);
}

static void
r10_an_expired_key_leaves_a_tombstone(void)
{
	check_deletions_arrive(COMMAND_EXPIRE, 10, false);
}

static void
r11_a_range_deletion_at_the_source_cancels(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_RELEASE);
	CU_ASSERT_EQUAL(world_flush(&world, source), 0);
	CU_ASSERT_EQUAL(
	    shard_status(source).state.cause, MOVE_CAUSE_RANGE_DELETION);
	expect_stale();
	finish(source);
}

static void
r11_a_range_deletion_at_the_target_cancels(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_PIECE);
	CU_ASSERT_EQUAL(saved_step_deliver(&saved), 0);
	CU_ASSERT_EQUAL(world_flush(&world, target), 0);
	world_settle(&world);
	CU_ASSERT_EQUAL(shard_status(source).state.cause, MOVE_CAUSE_ABANDONED);
	finish(source);
}

static void
r12_a_value_that_moves_back_does_not_meet_its_old_parts(void)
{
	struct buffer bytes = {0};

	start(0, KIND_HASH);
	fill(KIND_SET, FIRST_KEY, 100);
	fill(KIND_SET, FIRST_KEY, 200);
	move();
	elements_pop(&bytes, VALUE_SET, 250, 1);
	write_mutation(&group, FIRST_KEY, buffer_slice(&bytes));
	world_write(&world, &group);
	buffer_deinit(&bytes);
	move();
	finish(source);
}

static void
r13_a_result_that_was_built_under_a_hidden_key_moves_whole(void)
{
	start(0, KIND_STRING);
	fill(KIND_SORTED_SET, source->staged_key, 0);
	move_until(SLOTS_RELEASE);
	write_rename(&group, source->staged_key, KEY);
	world_write(&world, &group);
	finish(target);
}

static void
r14_collect_spares_a_value_that_only_the_target_finds_expired(void)
{
	start(900, KIND_LIST);
	write_expire(&group, KEY, 300);
	world_write(&world, &group);
	move_until(SLOTS_RELEASE);
	world_collect(&world, target);
	write_one(COMMAND_PERSIST, KEY);
	finish(target);
}

static void
r14_reclaim_spares_fields_that_only_the_target_finds_expired(void)
{
	start(900, KIND_TIMED_HASH);
	move_until(SLOTS_RELEASE);
	world_collect(&world, target);
	finish(target);
}

static void
r14_reclaim_deletes_the_schedule_of_a_purged_key(void)
{
	start(0, KIND_TIMED_HASH);
	/* A plain PUT leaves the entry of the schedule. */
	fill(KIND_STRING, KEY, 0);
	move();
	world_collect(&world, source);
	CU_ASSERT_EQUAL(contents_count(source->reader, ELEMENTS_DATABASE,
			    slice_of_string("\2")),
	    0);
	finish(target);
}

static void
r15_an_expired_key_does_not_return_at_a_slow_target(void)
{
	start(-900, KIND_STRING);
	write_expire(&group, KEY, 100);
	world_write(&world, &group);
	world_advance(&world, 200);
	world_check(&world);
	move_until(SLOTS_ACQUIRE);
	expect_stale();
	world_check(&world);
	finish(target);
}

static void
r16_no_tag_of_the_source_matches_at_the_target(void)
{
	uint64_t last;

	start(0, KIND_STRING);
	for (unsigned i = 0; i < 50; i++)
		fill(KIND_STRING, KEY, i);
	last = view_reader_sequence(source->reader);
	move();
	for (uint64_t tag = 1; tag <= last; tag++) {
		const struct command command = {.op = COMMAND_CHECK,
		    .flags = COMMAND_IF_SEQUENCE,
		    .key = slice_of_string(KEY),
		    .sequence = tag};

		CU_ASSERT_EQUAL(shard_submit(target, &command, 1).result,
		    GROUP_CONDITION_FAILED);
	}
	finish(target);
}

static void
r17_slots_are_imported_only_after_their_purge(void)
{
	struct move_step step = {
	    .kind = SLOTS_IMPORT, .source = 2, .target = 1};
	struct move_status status;

	start(0, KIND_STRING);
	move_until(SLOTS_PURGE);
	write_one(COMMAND_DELETE, KEY);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	status = shard_status(target);
	step.id = status.state.id;
	step.epoch = status.state.epoch;
	step.slots = status.state.slots;
	CU_ASSERT_EQUAL(shard_submit_step(source, &step), SHARD_STALE_STEP);
	finish(source);
}

static void
r17_a_late_purge_neither_deletes_nor_ends_a_later_one(void)
{
	start(0, KIND_STRING);
	move_until(SLOTS_PURGE);
	world_settle(&world);
	move();
	expect_stale();
	fill(KIND_STRING, moving_keys[1], 0);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	world_run_until(&world, source, SLOTS_PURGE, NULL);
	expect_stale();
	finish(target);
}

static void
r21_a_hash_whose_fields_have_expired_is_moved_and_purged(void)
{
	start(0, KIND_TIMED_HASH);
	world_advance(&world, FIELD_LIFETIME_MS + 1);
	move_until(SLOTS_RELEASE);
	write_fill(&group, KIND_HASH, KEY, 500, 1);
	world_write(&world, &group);
	fill(KIND_TIMED_HASH, moving_keys[1], 0);
	world_run_until(&world, source, SLOTS_PURGE, NULL);
	world_advance(&world, FIELD_LIFETIME_MS + 1);
	finish(target);
}

static void
r22_a_source_that_has_lost_what_it_sent_is_outdated(void)
{
	struct snapshot snapshot;

	start(0, KIND_STRING);
	move_until(SLOTS_RELEASE);
	snapshot_take(&snapshot, &world, source);
	CU_ASSERT_EQUAL(shard_ask_other(source), FENCE_NONE);
	fill(KIND_STRING, KEY, 1);
	world_run_until(&world, source, SLOTS_RELEASE, NULL);
	snapshot_roll_back(&snapshot, &world, source);
	CU_ASSERT_EQUAL(shard_ask_other(source), FENCE_OUTDATED);
	snapshot_deinit(&snapshot);
	saved_step_deinit(&saved);
	world_close(&world);
}

/* The last round has only a deletion, and the source forgets its start. */
static void
r23_a_target_that_has_lost_a_round_gets_it_again(void)
{
	struct snapshot snapshot;

	start(0, KIND_STRING);
	move_until(SLOTS_RELEASE);
	snapshot_take(&snapshot, &world, target);
	write_one(COMMAND_DELETE, KEY);
	world_run_until(&world, source, SLOTS_ACQUIRE, NULL);
	snapshot_roll_back(&snapshot, &world, target);
	world_restart(&world, source);
	compact_source();
	snapshot_deinit(&snapshot);
	finish(target);
}

static void
r23_a_source_keeps_its_keys_if_the_target_has_lost_the_import(void)
{
	struct snapshot snapshot;

	start(0, KIND_STRING);
	snapshot_take(&snapshot, &world, target);
	move_until(SLOTS_ACQUIRE);
	snapshot_roll_back(&snapshot, &world, target);
	for (int i = 0; i < 12; i++) {
		const struct move_action action = world_next(&world, source);

		world_perform(&world, source, source->driver, &action);
	}
	CU_ASSERT_EQUAL(shard_state(source), SLOTS_RELEASED);
	CU_ASSERT_NOT_EQUAL(shard_status(target).closed.sequence, 0);
	snapshot_deinit(&snapshot);
	saved_step_deinit(&saved);
	world_close(&world);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(r4_a_write_after_the_round_refuses_release),
	    SUITE_CASE(r4_reads_and_writes_to_other_slots_allow_release),
	    SUITE_CASE(r4_no_write_follows_release_in_its_group),
	    SUITE_CASE(r5_released_slots_are_not_taken_back),
	    SUITE_CASE(r6_the_target_keeps_a_complete_import),
	    SUITE_CASE(r7_a_piece_of_an_earlier_move_is_refused),
	    SUITE_CASE(r7_an_import_that_its_drop_has_overtaken_is_refused),
	    SUITE_CASE(r8_a_doubled_piece_is_refused),
	    SUITE_CASE(r9_a_view_from_before_the_round_sends_nothing),
	    SUITE_CASE(r10_compaction_keeps_the_tombstones_until_the_move_ends),
	    SUITE_CASE(r10_compaction_keeps_them_after_a_restart),
	    SUITE_CASE(r10_a_short_disk_keeps_them_too),
	    SUITE_CASE(r10_an_expired_key_leaves_a_tombstone),
	    SUITE_CASE(r11_a_range_deletion_at_the_source_cancels),
	    SUITE_CASE(r11_a_range_deletion_at_the_target_cancels),
	    SUITE_CASE(r12_a_value_that_moves_back_does_not_meet_its_old_parts),
	    SUITE_CASE(
		r13_a_result_that_was_built_under_a_hidden_key_moves_whole),
	    SUITE_CASE(
		r14_collect_spares_a_value_that_only_the_target_finds_expired),
	    SUITE_CASE(
		r14_reclaim_spares_fields_that_only_the_target_finds_expired),
	    SUITE_CASE(r14_reclaim_deletes_the_schedule_of_a_purged_key),
	    SUITE_CASE(r15_an_expired_key_does_not_return_at_a_slow_target),
	    SUITE_CASE(r16_no_tag_of_the_source_matches_at_the_target),
	    SUITE_CASE(r17_slots_are_imported_only_after_their_purge),
	    SUITE_CASE(r17_a_late_purge_neither_deletes_nor_ends_a_later_one),
	    SUITE_CASE(
		r21_a_hash_whose_fields_have_expired_is_moved_and_purged),
	    SUITE_CASE(r22_a_source_that_has_lost_what_it_sent_is_outdated),
	    SUITE_CASE(r23_a_target_that_has_lost_a_round_gets_it_again),
	    SUITE_CASE(
		r23_a_source_keeps_its_keys_if_the_target_has_lost_the_import),
	};

	return suite_run("move_rules", cases, SUITE_COUNT(cases), argc, argv);
}
