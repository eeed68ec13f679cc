/*
 * test_move_driver - what a move costs and reports: the size of its pieces, its
 * holds and its rate, its admission, its progress, and the change feed.
 */
#include <stdio.h>

#include "common/base/mem.h"
#include "common/engine/command/growth.h"
#include "common/engine/command/growth_bound.h"
#include "common/engine/feed/feed_reader.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/move/move_round.h"
#include "common/engine/shard/shard_map.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/elements.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/db_check.h"
#include "tests/support/move/move_contents.h"
#include "tests/support/move/move_world.h"
#include "tests/support/suite.h"

#define KEY moving_keys[0]
#define KEY_SLOT 15495
#define ACTIONS_MAX 100000

static struct world world;
static struct world_shard *const source = &world.shards[0];
static struct world_shard *const target = &world.shards[1];
static struct write_group group;

static void
fill(enum sample_kind kind, const char *key, unsigned first, unsigned count)
{
	write_fill(&group, kind, key, first, count);
	world_write(&world, &group);
}

static void
start(int64_t skew_ms, uint64_t bytes_per_s)
{
	world_open(&world, skew_ms, MOVE_PIECE_BYTES);
	fill(KIND_HASH, KEY, 0, 1000);
	CU_ASSERT_EQUAL(world_export(&world, bytes_per_s), 0);
}

static void
finish(enum move_cause cause)
{
	world_settle(&world);
	CU_ASSERT_EQUAL(shard_status(source).state.cause, cause);
	CU_ASSERT_PTR_EQUAL(
	    world_owner(&world), cause == MOVE_CAUSE_NONE ? target : source);
	world_close(&world);
}

static bool
is_piece(const struct move_action *action)
{
	return action->kind == MOVE_SEND &&
	    action->command.delta == SLOTS_PIECE;
}

struct traffic {
	uint64_t bytes;
	size_t largest_bytes;
	unsigned piece_count;
};

/* Runs the source's driver until it chooses RELEASE. */
static struct traffic
copy(void)
{
	struct traffic traffic = {0};

	for (int i = 0; i < ACTIONS_MAX; i++) {
		const struct move_action action = world_next(&world, source);
		size_t size = action.command.value.size;

		if (action.command.delta == SLOTS_RELEASE)
			break;
		if (is_piece(&action)) {
			traffic.bytes += size;
			traffic.piece_count++;
			if (size > traffic.largest_bytes)
				traffic.largest_bytes = size;
		}
		world_perform(&world, source, source->driver, &action);
	}
	return traffic;
}

/* The model would be too slow for this value. */
static void
a_long_list_moves_in_small_pieces_and_then_only_its_changes(void)
{
	struct traffic traffic;
	uint64_t digest;

	world_open(&world, 0, MOVE_PIECE_BYTES);
	for (unsigned i = 0; i <= 20; i++) {
		if (i == 20) {
			CU_ASSERT_EQUAL(world_export(&world, 0), 0);
			traffic = copy();
			CU_ASSERT_TRUE(traffic.piece_count > 10);
			CU_ASSERT_TRUE(
			    traffic.largest_bytes < MOVE_PIECE_BYTES * 9 / 8);
		}
		write_fill(&group, KIND_LIST, "{a}list", 0, i < 20 ? 5000 : 50);
		(void)shard_submit(source, group.commands, group.count);
		write_group_deinit(&group);
	}
	CU_ASSERT_TRUE(copy().bytes < 16384);
	digest = contents_of_reader(source->reader, "{a}list", 0).digest;
	world_settle(&world);
	CU_ASSERT_EQUAL(
	    contents_of_reader(target->reader, "{a}list", 0).digest, digest);
	finish(MOVE_CAUSE_NONE);
}

static void
the_largest_key_and_value_move(void)
{
	char *key = mem_new(KEY_BYTES_MAX + 1);
	uint8_t *value = mem_new(VALUE_BYTES_MAX);
	struct command put = {.op = COMMAND_PUT,
	    .key = slice_of(key, KEY_BYTES_MAX),
	    .value = slice_of(value, VALUE_BYTES_MAX)};
	uint64_t digest;

	memset(key, 'k', KEY_BYTES_MAX);
	key[0] = '{';
	key[1] = 'a';
	key[2] = '}';
	value[VALUE_BYTES_MAX - 1] = 1;
	world_open(&world, 0, MOVE_PIECE_BYTES);
	fill(KIND_DETACHED, KEY, 0, 1);
	fill(KIND_STREAM, moving_keys[5], 0, 500);
	CU_ASSERT_EQUAL(shard_submit(source, &put, 1).result, GROUP_APPLIED);
	digest = contents_of_reader(source->reader, key, 0).digest;
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	world_settle(&world);
	CU_ASSERT_EQUAL(
	    contents_of_reader(target->reader, key, 0).digest, digest);
	finish(MOVE_CAUSE_NONE);
	mem_free(key);
	mem_free(value);
}

/* A sparse string is the smallest large value. */
static void
a_piece_introduces_a_limited_number_of_large_values(void)
{
	const unsigned count = MOVE_PIECE_VERSIONS_MAX + 100;
	char key[32];

	world_open(&world, 0, MOVE_PIECE_BYTES);
	for (unsigned i = 0; i < count; i++) {
		snprintf(key, sizeof(key), "{a}sparse%u", i);
		(void)shard_submit(source,
		    &(struct command){.op = COMMAND_OVERWRITE,
			.key = slice_of_string(key),
			.value = slice_of_string("x"),
			.delta = 50 * STRING_CHUNK_BYTES},
		    1);
	}
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	CU_ASSERT_EQUAL(copy().piece_count, 2);
	world_settle(&world);
	CU_ASSERT_EQUAL(
	    contents_count(target->reader, 0, slice_of_string("{a}")), count);
	CU_ASSERT_EQUAL(contents_count(target->reader, ELEMENTS_DATABASE,
			    slice_of("\1", 1)),
	    2 * count);
	finish(MOVE_CAUSE_NONE);
}

/*
 * A client writes before each action unless it is held. Each piece takes
 * `piece_ms`, or `held_piece_ms` during a hold.
 */
static void
run_beside_client(uint64_t piece_ms, uint64_t held_piece_ms)
{
	uint64_t last_hold_ms = 0;

	for (unsigned i = 0; i < ACTIONS_MAX; i++) {
		struct move_action action;

		if (world_owner(&world) == source &&
		    world_now_ms(&world) >= source->hold_end_ms)
			fill(KIND_STRING, moving_keys[1], i % 10, 1);
		action = world_next(&world, source);
		if (action.kind == MOVE_IDLE)
			return;
		if (action.kind == MOVE_HOLD) {
			CU_ASSERT_TRUE(last_hold_ms == 0 ||
			    world_now_ms(&world) >=
				last_hold_ms + 2 * MOVE_HOLD_MS);
			last_hold_ms = world_now_ms(&world);
		}
		if (action.command.delta == SLOTS_DONE &&
		    shard_state(source) == SLOTS_RELEASED)
			CU_ASSERT_TRUE(action.is_held);
		world_perform(&world, source, source->driver, &action);
		if (is_piece(&action))
			world_advance(
			    &world, action.is_held ? held_piece_ms : piece_ms);
	}
	CU_FAIL("the move does not end");
}

static void
one_hold_outruns_a_busy_client(void)
{
	start(0, 0);
	run_beside_client(5, 5);
	CU_ASSERT_EQUAL(move_driver_holds(source->driver).count, 1);
	CU_ASSERT_EQUAL(move_driver_holds(source->driver).last_ms, 5);
	CU_ASSERT_EQUAL(source->hold_end_ms, 0);
	finish(MOVE_CAUSE_NONE);
}

static void
slow_rounds_that_do_not_shrink_get_a_hold(void)
{
	start(0, 0);
	run_beside_client(300, 300);
	CU_ASSERT_EQUAL(move_driver_holds(source->driver).count, 1);
	finish(MOVE_CAUSE_NONE);
}

static void
holds_that_keep_lapsing_cancel_the_move(void)
{
	start(0, 0);
	run_beside_client(150, MOVE_HOLD_MS);
	CU_ASSERT_EQUAL(
	    move_driver_holds(source->driver).lapse_count, MOVE_LAPSES_MAX);
	finish(MOVE_CAUSE_LAPSES);
}

static void
the_copy_keeps_to_its_rate(void)
{
	const uint64_t bytes_per_s = 10000;
	uint64_t began_ms;
	uint64_t wanted_ms;

	start(0, bytes_per_s);
	began_ms = world_now_ms(&world);
	(void)copy();
	wanted_ms = shard_status(target).cursor.bytes * 1000 / bytes_per_s;
	CU_ASSERT_TRUE(wanted_ms > 3000);
	CU_ASSERT_TRUE(world_now_ms(&world) - began_ms <= wanted_ms);
	CU_ASSERT_TRUE(world_now_ms(&world) - began_ms + 200 > wanted_ms);
	finish(MOVE_CAUSE_NONE);
}

static void
clocks_that_differ_by_over_a_second_cancel(void)
{
	start(MOVE_CLOCK_SKEW_MS_MAX + 100, 0);
	finish(MOVE_CAUSE_CLOCKS);
	start(-(int64_t)MOVE_CLOCK_SKEW_MS_MAX - 100, 0);
	finish(MOVE_CAUSE_CLOCKS);
}

/* The clock of a cluster stands still while it has no leader. */
static void
a_clock_that_catches_up_does_not_cancel(void)
{
	const uint64_t lag_ms = MOVE_CLOCK_SKEW_MS_MAX + 100;

	start(-(int64_t)lag_ms, 0);
	for (int i = 0; i < 10; i++) {
		const struct move_action action = world_next(&world, source);

		world_perform(&world, source, source->driver, &action);
	}
	target->clock.now_ms += lag_ms / 2;
	finish(MOVE_CAUSE_NONE);
}

static void
a_piece_adds_to_database_0_and_a_full_target_cancels(void)
{
	struct growth_count count = {0};
	struct saved_step piece;

	start(0, 0);
	world_run_until(&world, source, SLOTS_PIECE, &piece);
	growth_count_add(&count, &piece.command, 0);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
	CU_ASSERT_EQUAL(growth_database(&piece.command), 0);
	CU_ASSERT_TRUE(growth_bound(&piece.command) > 30000);
	CU_ASSERT_TRUE(
	    (command_features(&piece.command) & FEATURE_CHUNKED_STRINGS) != 0);
	saved_step_deinit(&piece);
	move_driver_on_outcome(source->driver, MOVE_FULL);
	finish(MOVE_CAUSE_TARGET_FULL);
}

static void
a_source_at_its_soft_limit_gives_up_slots(void)
{
	struct engine_log_state state;

	world_open(&world, 0, MOVE_PIECE_BYTES);
	fill(KIND_HASH, KEY, 0, 1000);
	source->options.disk_soft_bytes = UINT64_C(1) << 50;
	world_restart(&world, source);
	world_advance(&world, 2000);
	engine_log_state(source->engine, &state);
	CU_ASSERT_EQUAL(state.space, SPACE_SOFT);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	finish(MOVE_CAUSE_NONE);
}

static void
shards_that_export_to_each_other_do_not_wait(void)
{
	struct move_step step = {.kind = SLOTS_EXPORT, .target = 1};

	start(0, 0);
	slot_set_add(&step.slots, 11000, 11001);
	CU_ASSERT_EQUAL(shard_submit_step(target, &step), 0);
	finish(MOVE_CAUSE_TARGET_BUSY);
}

/* Gives the shard a table with one state for the slots of its move. */
static uint8_t
assign(struct world_shard *shard, enum slot_state state)
{
	const struct move_status status = shard_status(shard);
	struct buffer bytes = {0};
	struct slot_table *table;
	uint8_t reason;

	slot_table_encode(view_reader_slots(shard->reader), &bytes);
	table = slot_table_decode_stored(buffer_slice(&bytes));
	slot_table_change(table, &status.state.slots, state, 0);
	buffer_clear(&bytes, SIZE_MAX);
	slot_table_encode(table, &bytes);
	reason = shard_submit(shard,
	    &(struct command){.op = COMMAND_SLOTS,
		.database = SYSTEM_DATABASE,
		.key = slice_of_string(SLOTS_KEY),
		.value = buffer_slice(&bytes),
		.delta = SLOTS_ASSIGN},
	    1)
		     .reason;
	slot_table_close(table);
	buffer_deinit(&bytes);
	return reason;
}

static void
an_assigned_table_ends_the_export(void)
{
	start(0, 0);
	(void)copy();
	CU_ASSERT_EQUAL(
	    assign(source, SLOTS_EXPORTING), SHARD_WRONG_SLOT_TABLE);
	CU_ASSERT_EQUAL(assign(source, SLOTS_SERVED), 0);
	finish(MOVE_CAUSE_OPERATOR);
}

static void
the_source_keeps_keys_that_the_target_has_not_acquired(void)
{
	start(0, 0);
	world_run_until(&world, source, SLOTS_ACQUIRE, NULL);
	CU_ASSERT_EQUAL(assign(target, SLOTS_ABSENT), SHARD_WRONG_SLOT_TABLE);
	CU_ASSERT_EQUAL(assign(target, SLOTS_PURGING), 0);
	for (int i = 0; i < 20; i++) {
		const struct move_action action = world_next(&world, source);

		world_perform(&world, source, source->driver, &action);
	}
	CU_ASSERT_EQUAL(shard_state(source), SLOTS_RELEASED);
	CU_ASSERT_EQUAL(assign(source, SLOTS_SERVED), 0);
	world_settle(&world);
	CU_ASSERT_PTR_EQUAL(world_owner(&world), source);
	world_close(&world);
}

/* `owner` is that of the map of both tables, or 0. */
static void
expect_stage(enum move_stage stage, unsigned owner, bool waits)
{
	const struct move_status statuses[] = {
	    shard_status(source), shard_status(target)};
	const struct move_progress progress =
	    move_progress_of(&statuses[0], &statuses[1]);
	const struct shard_info *found;
	struct shard_map map = {0};

	CU_ASSERT_EQUAL(progress.stage, stage);
	CU_ASSERT_EQUAL(
	    progress.slot_count, stage == MOVE_STAGE_IDLE ? 0 : 2000);
	if (stage == MOVE_STAGE_CATCHING_UP)
		CU_ASSERT_TRUE(
		    progress.bytes > 30000 && progress.key_count == 1);
	for (int i = 0; i < 2; i++)
		shard_map_put(&map,
		    &(struct shard_info){
			.table = slot_table_retain(
			    view_reader_slots(world.shards[i].reader))});
	found = shard_map_owner(&map, KEY_SLOT);
	CU_ASSERT_EQUAL(found != NULL ? found->table->shard : 0, owner);
	shard_map_deinit(&map);
	CU_ASSERT_EQUAL(
	    slot_table_must_wait(view_reader_slots(target->reader), KEY_SLOT),
	    waits);
	CU_ASSERT_EQUAL(
	    slot_table_successor(view_reader_slots(source->reader), KEY_SLOT),
	    stage == MOVE_STAGE_HANDING_OVER || stage == MOVE_STAGE_PURGING
		? 2
		: 0);
}

static void
progress_and_routing_follow_the_steps(void)
{
	start(0, 0);
	expect_stage(MOVE_STAGE_OPENING, 1, false);
	world_run_until(&world, source, SLOTS_PIECE, NULL);
	expect_stage(MOVE_STAGE_COPYING, 1, false);
	world_run_until(&world, source, SLOTS_RELEASE, NULL);
	expect_stage(MOVE_STAGE_CATCHING_UP, 1, true);
	world_run_until(&world, source, SLOTS_ACQUIRE, NULL);
	expect_stage(MOVE_STAGE_HANDING_OVER, 0, true);
	world_run_until(&world, source, SLOTS_PURGE, NULL);
	expect_stage(MOVE_STAGE_PURGING, 2, false);
	world_settle(&world);
	expect_stage(MOVE_STAGE_IDLE, 2, false);
	finish(MOVE_CAUSE_NONE);
}

static void
print_damage(void *context, bool is_damage, const char *text)
{
	if (is_damage)
		fprintf(stderr, "%s\n", text);
}

static void
expect_no_damage(const struct world_shard *shard)
{
	const struct db_check_options options = {.on_finding = print_damage};
	struct db_check_report report;
	struct data_folder *folder;
	struct error err;

	ASSERT_OK(data_folder_open(shard->folders.data, &folder, &err), &err);
	ASSERT_OK(db_check_run(folder, &options, &report, &err), &err);
	CU_ASSERT_EQUAL(report.damage_count, 0);
	CU_ASSERT_EQUAL(
	    report.last_sequence, view_reader_sequence(shard->reader));
	data_folder_close(folder);
}

static void
db_check_passes_during_and_after_a_move(void)
{
	struct saved_step piece;

	world_open(&world, 0, 1024);
	for (int i = 0; i < KIND_COUNT; i++)
		fill((enum sample_kind)i, moving_keys[i], 0, 200);
	for (int i = 0; i < 2; i++)
		store_folders_identify(
		    &world.shards[i].folders, world.shards[i].options.store_id);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
	world_run_until(&world, source, SLOTS_PIECE, &piece);
	CU_ASSERT_EQUAL(saved_step_deliver(&piece), 0);
	saved_step_deinit(&piece);
	CU_ASSERT_NOT_EQUAL(shard_status(target).cursor.version, 0);
	expect_no_damage(target);
	world_settle(&world);
	expect_no_damage(source);
	expect_no_damage(target);
	finish(MOVE_CAUSE_NONE);
}

static struct feed *
open_feed(const struct world_shard *shard)
{
	char folder[PATH_BYTES_MAX];
	struct feed *feed;
	struct error err;

	path_join(folder, shard->folders.runtime, "shard-0");
	ASSERT_OK(feed_open(folder, &feed, &err), &err);
	world_advance(&world, 200);
	return feed;
}

static struct feed_reader *
follow(struct feed *feed)
{
	struct feed_reader *reader = NULL;
	uint64_t sequence;

	CU_ASSERT_TRUE_FATAL(feed_is_live(feed, &sequence) &&
	    feed_reader_open(feed, sequence, &reader));
	return reader;
}

static void
expect_next(struct feed_reader *reader, enum feed_result result)
{
	struct change change;
	uint64_t sequence;

	CU_ASSERT_EQUAL(feed_reader_next(reader, &change, &sequence), result);
}

static void
the_feed_has_the_handover_and_no_pieces_or_purges(void)
{
	struct feed_reader *readers[2];
	struct buffer absent = {0};
	struct feed *feeds[2];

	start(0, 0);
	for (int i = 0; i < 2; i++) {
		feeds[i] = open_feed(&world.shards[i]);
		readers[i] = follow(feeds[i]);
	}
	/* The first write changes nothing but MOVE_WRITTEN_KEY. */
	elements_begin(&absent, ELEMENTS_REMOVE, VALUE_HASH);
	elements_add(&absent, slice_of_string("absent"), SLICE_EMPTY);
	write_mutation(&group, KEY, buffer_slice(&absent));
	world_write(&world, &group);
	fill(KIND_HASH, KEY, 5000, 1);
	world_run_until(&world, source, SLOTS_RELEASE, NULL);
	expect_next(readers[0], FEED_CHANGE);
	expect_next(readers[0], FEED_NOTHING);
	expect_next(readers[1], FEED_NOTHING);
	world_run_until(&world, source, SLOTS_DONE, NULL);
	for (int i = 0; i < 2; i++) {
		struct change change = {0};
		uint64_t sequence;

		CU_ASSERT_EQUAL(
		    feed_reader_next(readers[i], &change, &sequence),
		    FEED_CHANGE);
		CU_ASSERT_TRUE(change_is_handover(&change) && change.is_last);
	}
	world_settle(&world);
	for (int i = 0; i < 2; i++) {
		expect_next(readers[i], FEED_NOTHING);
		feed_reader_close(readers[i]);
		feed_close(feeds[i]);
	}
	buffer_deinit(&absent);
	finish(MOVE_CAUSE_NONE);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		a_long_list_moves_in_small_pieces_and_then_only_its_changes),
	    SUITE_CASE(the_largest_key_and_value_move),
	    SUITE_CASE(a_piece_introduces_a_limited_number_of_large_values),
	    SUITE_CASE(one_hold_outruns_a_busy_client),
	    SUITE_CASE(slow_rounds_that_do_not_shrink_get_a_hold),
	    SUITE_CASE(holds_that_keep_lapsing_cancel_the_move),
	    SUITE_CASE(the_copy_keeps_to_its_rate),
	    SUITE_CASE(clocks_that_differ_by_over_a_second_cancel),
	    SUITE_CASE(a_clock_that_catches_up_does_not_cancel),
	    SUITE_CASE(a_piece_adds_to_database_0_and_a_full_target_cancels),
	    SUITE_CASE(a_source_at_its_soft_limit_gives_up_slots),
	    SUITE_CASE(shards_that_export_to_each_other_do_not_wait),
	    SUITE_CASE(an_assigned_table_ends_the_export),
	    SUITE_CASE(the_source_keeps_keys_that_the_target_has_not_acquired),
	    SUITE_CASE(progress_and_routing_follow_the_steps),
	    SUITE_CASE(db_check_passes_during_and_after_a_move),
	    SUITE_CASE(the_feed_has_the_handover_and_no_pieces_or_purges),
	};

	return suite_run("move_driver", cases, SUITE_COUNT(cases), argc, argv);
}
