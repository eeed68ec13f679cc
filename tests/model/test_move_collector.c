/*
 * test_move_collector - what the collector's scans propose during and after a
 * move. Applying spares the same values (R14 in test_move_rules.c), so a wrong
 * proposal would be repeated, and counted, in every round.
 */
#include "common/engine/lsm/view/view_reader.h"
#include "frontend/core/collector/field_scan.h"
#include "common/engine/reader/key_reader.h"
#include "tests/support/move/move_contents.h"
#include "tests/support/move/move_world.h"
#include "tests/support/suite.h"

#define PIECE_BYTES 1024
#define SET_KEY moving_keys[0]
#define HASH_KEY moving_keys[5]

static struct world world;
static struct world_shard *const source = &world.shards[0];
static struct world_shard *const target = &world.shards[1];
static struct write_group group;

static void
apply_round(struct world_shard *shard, const struct garbage_round *round)
{
	struct batch_cursor cursor =
	    batch_builder_since(&round->writes, &(struct batch_mark){0});
	struct command command;
	bool is_group_end;

	while (batch_cursor_next(&cursor, &command, &is_group_end))
		CU_ASSERT_EQUAL(
		    shard_submit(shard, &command, 1).result, GROUP_APPLIED);
}

/* Runs a sweep, and applies it. The result has only the counts. */
static struct garbage_round
sweep(struct world_shard *shard)
{
	struct key_reader keys = {.view = shard_open_reader(shard)};
	struct garbage_scan *scan = garbage_scan_create(&keys, "", true);
	struct garbage_pass pass = {.end_ms = UINT64_MAX};
	struct garbage_round round = {0};

	garbage_scan_run(scan, &pass, &round);
	(void)field_scan_run(
	    &keys, view_reader_now_ms(keys.view), &pass, &round);
	CU_ASSERT_FALSE(round.has_leftovers);
	apply_round(shard, &round);
	batch_builder_deinit(&round.writes);
	garbage_scan_close(scan);
	key_reader_deinit(&keys);
	view_reader_close(keys.view);
	return round;
}

static unsigned
count_parts(const struct world_shard *shard)
{
	return contents_count(shard->reader, ELEMENTS_DATABASE, SLICE_EMPTY);
}

/* A set that expires, and a hash whose fields do at the same time. */
static void
start(int64_t skew_ms)
{
	world_open(&world, skew_ms, PIECE_BYTES);
	write_fill(&group, KIND_SET, SET_KEY, 0, LARGE_ELEMENT_COUNT);
	write_expire(&group, SET_KEY, FIELD_LIFETIME_MS);
	write_fill(&group, KIND_TIMED_HASH, HASH_KEY, 0, LARGE_ELEMENT_COUNT);
	world_write(&world, &group);
	CU_ASSERT_EQUAL(world_export(&world, 0), 0);
}

static void
the_target_collects_only_after_acquire(void)
{
	struct garbage_round round;
	unsigned collected_count;

	start(FIELD_LIFETIME_MS + 100);
	world_run_until(&world, source, SLOTS_ACQUIRE, NULL);
	round = sweep(target);
	CU_ASSERT_EQUAL(round.checked_count, 3);
	CU_ASSERT_EQUAL(round.kept_count, 3);
	CU_ASSERT_EQUAL(round.collected_count, 0);
	CU_ASSERT_EQUAL(round.field_count, 0);

	world_run_until(&world, source, SLOTS_DONE, NULL);
	round = sweep(target);
	CU_ASSERT(round.field_count > 0);
	collected_count = round.collected_count;
	collected_count += sweep(target).collected_count;
	CU_ASSERT_EQUAL(collected_count, 2);
	CU_ASSERT_EQUAL(count_parts(target), 0);
	world_close(&world);
}

static void
the_source_keeps_released_fields_until_the_purge(void)
{
	start(0);
	world_run_until(&world, source, SLOTS_ACQUIRE, NULL);
	world_advance(&world, FIELD_LIFETIME_MS + 100);
	CU_ASSERT_EQUAL(sweep(source).field_count, 0);

	world_run_until(&world, source, SLOTS_PURGE, NULL);
	CU_ASSERT(sweep(source).field_count > 0);
	CU_ASSERT_EQUAL(sweep(source).field_count, 0);
	world_close(&world);
}

/* The deletion adds a due time to that of the import. */
static void
a_value_with_two_due_times_counts_once(void)
{
	struct garbage_round round;

	start(0);
	world_run_until(&world, source, SLOTS_RELEASE, NULL);
	(void)write_add(&group, COMMAND_DELETE, SET_KEY);
	world_write(&world, &group);
	world_run_until(&world, source, SLOTS_DONE, NULL);
	round = sweep(target);
	CU_ASSERT_EQUAL(round.checked_count - round.kept_count, 2);
	CU_ASSERT_EQUAL(round.collected_count, 1);
	CU_ASSERT_EQUAL(sweep(target).collected_count, 0);
	world_close(&world);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_target_collects_only_after_acquire),
	    SUITE_CASE(the_source_keeps_released_fields_until_the_purge),
	    SUITE_CASE(a_value_with_two_due_times_counts_once),
	};

	return suite_run(
	    "move_collector", cases, SUITE_COUNT(cases), argc, argv);
}
