/*
 * test_engine_clock - a store whose wall clock leaps: a wrong time hides keys
 * at most as long as it lasts, and none of them leaves the disk by it.
 *
 * TEST_SEED picks the run.
 */
#include <stdio.h>
#include <string.h>

#include "common/engine/lsm/view/view_reader.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

#define SECOND_MS 1000
#define MINUTE_MS 60000
#define HOUR_MS 3600000
#define DAY_MS (24 * (uint64_t)HOUR_MS)

/* Key number n lives for so many times ten minutes. */
#define KEYS 60
#define KEY_STEP_MS (10 * MINUTE_MS)

/* Longer than a leap is in doubt. */
#define PROOF_MS (12 * SECOND_MS)

struct stage {
	struct store_folders folders;
	struct engine_driver driver;
	unsigned boots;
	uint64_t deadlines_ms[KEYS];
};

/* On a machine that has been up for so long. */
static void
stage_init_at(struct stage *stage, uint64_t since_boot_ms)
{
	struct error err;

	*stage = (struct stage){0};
	store_folders_init(&stage->folders);
	engine_driver_init(&stage->driver, suite_seed());
	stage->driver.clock.since_boot_ms = since_boot_ms;
	ASSERT_OK(engine_driver_open(&stage->driver, file_system_real(),
		      stage->folders.data, stage->folders.runtime, &err),
	    &err);
}

static void
stage_init(struct stage *stage)
{
	stage_init_at(stage, DAY_MS);
}

static void
stage_deinit(struct stage *stage)
{
	engine_driver_deinit(&stage->driver);
	store_folders_deinit(&stage->folders);
}

/* Only the engine begins anew, as when its worker ends. */
static void
restart_worker(struct stage *stage)
{
	struct error err;

	engine_driver_stop(&stage->driver);
	ASSERT_OK(engine_driver_reopen(&stage->driver, &err), &err);
}

/* The whole node does: what lay in memory is gone, the clock may be another. */
static void
restart_node(struct stage *stage, int64_t leap_ms)
{
	char name[32];

	snprintf(name, sizeof(name), "run-%u", ++stage->boots);
	path_join(stage->folders.runtime, stage->folders.scratch.path, name);
	store_folder_make(stage->folders.runtime);
	stage->driver.clock.now_ms += (uint64_t)leap_ms;
	stage->driver.options.runtime_directory = stage->folders.runtime;
	restart_worker(stage);
}

static void
pass(struct stage *stage, uint64_t ms)
{
	uint64_t step_ms = ms > HOUR_MS ? 5 * SECOND_MS : 100;
	struct error err;

	for (uint64_t passed = 0; passed < ms; passed += step_ms) {
		manual_clock_advance(&stage->driver.clock, step_ms);
		ASSERT_OK(engine_tick(stage->driver.engine, &err), &err);
	}
}

static void
settle(struct stage *stage)
{
	struct error err;

	ASSERT_OK(engine_settle(stage->driver.engine, &err), &err);
}

static void
put(struct stage *stage, const char *key, uint32_t flag, uint64_t expiry_ms)
{
	struct command command = {.op = COMMAND_PUT,
	    .key = slice_of_string(key),
	    .value = slice_of_string("a value of some bytes"),
	    .flags = flag,
	    .expiry_ms = (int64_t)expiry_ms};
	struct error err;

	ASSERT_OK(engine_driver_send(&stage->driver, &command, 1, &err), &err);
}

static void
put_keys(struct stage *stage)
{
	char key[32];

	for (unsigned i = 0; i < KEYS; i++) {
		stage->deadlines_ms[i] =
		    stage->driver.clock.now_ms + (i + 1) * KEY_STEP_MS;
		snprintf(key, sizeof(key), "key-%u", i);
		put(stage, key, COMMAND_EXPIRY_RELATIVE, (i + 1) * KEY_STEP_MS);
	}
}

/* The deadline of a key, 1 if it has none; 0 if it is not there. */
static uint64_t
deadline_of(struct stage *stage, const char *key)
{
	struct entry entry;
	enum lookup found;
	struct error err;

	ASSERT_OK(view_reader_refresh(stage->driver.reader, &err), &err);
	ASSERT_OK(view_reader_get(stage->driver.reader, slice_of_string(key),
		      &entry, &found, &err),
	    &err);
	return found != LOOKUP_FOUND ? 0
	    : entry.deadline_ms == 0 ? 1
				     : entry.deadline_ms;
}

static bool
is_seen(struct stage *stage, const char *key)
{
	return deadline_of(stage, key) != 0;
}

/* Exactly those whose deadline is still to come, by the wall clock. */
static void
assert_keys_live_by_the_clock(struct stage *stage)
{
	char key[32];

	for (unsigned i = 0; i < KEYS; i++) {
		snprintf(key, sizeof(key), "key-%u", i);
		CU_ASSERT_EQUAL_FATAL(is_seen(stage, key),
		    stage->deadlines_ms[i] > stage->driver.clock.now_ms);
	}
}

static uint64_t
table_entries_bytes(struct stage *stage)
{
	struct engine_status status;

	engine_status(stage->driver.engine, &status);
	return status.table_bytes;
}

static void
clock_ahead_at_one_start_costs_no_key(void)
{
	struct stage stage;

	stage_init(&stage);
	put_keys(&stage);
	settle(&stage);
	restart_node(&stage, 5 * HOUR_MS);
	assert_keys_live_by_the_clock(&stage);
	/* Whatever is flushed and compacted, and however often it starts. */
	for (unsigned i = 0; i < 3; i++) {
		put(&stage, "another", 0, 0);
		settle(&stage);
		pass(&stage, 20 * MINUTE_MS);
		assert_keys_live_by_the_clock(&stage);
		if (i == 0)
			restart_worker(&stage);
		else
			restart_node(&stage, 0);
	}
	restart_node(&stage, -5 * HOUR_MS);
	assert_keys_live_by_the_clock(&stage);
	put(&stage, "another", COMMAND_EXPIRY_ABSOLUTE,
	    stage.driver.clock.now_ms + MINUTE_MS);
	CU_ASSERT_TRUE(is_seen(&stage, "another"));
	settle(&stage);
	pass(&stage, MINUTE_MS);
	CU_ASSERT_FALSE(is_seen(&stage, "another"));
	restart_worker(&stage);
	assert_keys_live_by_the_clock(&stage);
	pass(&stage, 10 * HOUR_MS);
	assert_keys_live_by_the_clock(&stage);
	stage_deinit(&stage);
}

static void
leap_under_way_is_followed_soon_in_both_directions(void)
{
	static const int64_t leaps_ms[] = {
	    5 * HOUR_MS, -5 * HOUR_MS, -HOUR_MS, 3 * HOUR_MS, -2 * HOUR_MS};
	struct stage stage;

	stage_init(&stage);
	put_keys(&stage);
	for (size_t i = 0; i < SUITE_COUNT(leaps_ms); i++) {
		stage.driver.clock.now_ms += (uint64_t)leaps_ms[i];
		pass(&stage, PROOF_MS);
		assert_keys_live_by_the_clock(&stage);
		if (i % 2 == 0)
			settle(&stage);
		pass(&stage, 3 * MINUTE_MS);
		assert_keys_live_by_the_clock(&stage);
		if (i % 2 == 1)
			restart_worker(&stage);
		assert_keys_live_by_the_clock(&stage);
	}
	stage_deinit(&stage);
}

/* Nor may a restart of the worker alone make it be believed. */
static void
leap_that_does_not_last_hides_nothing(void)
{
	struct stage stage;

	stage_init(&stage);
	put_keys(&stage);
	for (unsigned i = 0; i < 10; i++) {
		stage.driver.clock.now_ms += HOUR_MS;
		pass(&stage, 5 * SECOND_MS);
		restart_worker(&stage);
		CU_ASSERT_TRUE(is_seen(&stage, "key-2"));
		pass(&stage, 4 * SECOND_MS);
		CU_ASSERT_TRUE(is_seen(&stage, "key-2"));
		stage.driver.clock.now_ms -= HOUR_MS;
		pass(&stage, SECOND_MS);
		assert_keys_live_by_the_clock(&stage);
	}
	stage_deinit(&stage);
}

static void
leap_that_nobody_takes_back_gives_the_space_back(void)
{
	uint64_t before;
	struct stage stage;

	stage_init(&stage);
	put_keys(&stage);
	settle(&stage);
	before = table_entries_bytes(&stage);
	restart_node(&stage, 20 * HOUR_MS);
	put(&stage, "another", COMMAND_EXPIRY_RELATIVE, MINUTE_MS);
	settle(&stage);
	pass(&stage, 10 * MINUTE_MS);
	/* What was written since is not kept, the rest is: for a day. */
	CU_ASSERT_EQUAL(table_entries_bytes(&stage), before);
	pass(&stage, DAY_MS);
	CU_ASSERT_EQUAL(table_entries_bytes(&stage), 0);
	stage_deinit(&stage);
}

/* A clock that was not set when the machine started says 1970. */
static void
clock_that_is_not_set_is_not_followed(void)
{
	struct stage stage;
	uint64_t right_ms;

	stage_init(&stage);
	put_keys(&stage);
	pass(&stage, 15 * MINUTE_MS);
	right_ms = stage.driver.clock.now_ms;
	restart_node(&stage, -(int64_t)right_ms + MINUTE_MS);
	CU_ASSERT_FALSE(is_seen(&stage, "key-0"));
	CU_ASSERT_TRUE(is_seen(&stage, "key-1"));
	pass(&stage, 20 * SECOND_MS);
	CU_ASSERT_FALSE(is_seen(&stage, "key-0"));
	CU_ASSERT_TRUE(is_seen(&stage, "key-1"));
	stage.driver.clock.now_ms = right_ms + 2 * HOUR_MS;
	pass(&stage, PROOF_MS);
	assert_keys_live_by_the_clock(&stage);
	stage_deinit(&stage);
}

/*
 * NTP sets the clock a moment after the start: a time to live that was given
 * before is kept, and a point in time, too.
 */
static void
clock_that_is_set_after_the_start_changes_no_lifetime(void)
{
	static const int64_t offs_ms[] = {
	    -5 * HOUR_MS, 5 * HOUR_MS, -23 * HOUR_MS};
	char key[32];

	for (size_t i = 0; i < SUITE_COUNT(offs_ms); i++) {
		struct stage stage;
		uint64_t right_ms;
		uint64_t since_ms;

		stage_init_at(&stage, 20 * SECOND_MS);
		right_ms = stage.driver.clock.now_ms;
		since_ms = stage.driver.clock.since_boot_ms;
		restart_node(&stage, offs_ms[i]);
		put(&stage, "lock", COMMAND_EXPIRY_RELATIVE, 5 * SECOND_MS);
		put(&stage, "session", COMMAND_EXPIRY_RELATIVE, HOUR_MS);
		put(&stage, "point", COMMAND_EXPIRY_RELATIVE, HOUR_MS);
		put(&stage, "point", COMMAND_EXPIRY_ABSOLUTE,
		    right_ms + 20 * HOUR_MS);
		put(&stage, "kept", COMMAND_EXPIRY_RELATIVE, HOUR_MS);
		put(&stage, "kept", 0, 0);
		for (unsigned k = 0; k < 600; k++) {
			snprintf(key, sizeof(key), "many-%u", k);
			put(&stage, key, COMMAND_EXPIRY_RELATIVE, HOUR_MS);
		}
		pass(&stage, 30 * SECOND_MS);
		stage.driver.clock.now_ms -= (uint64_t)offs_ms[i];
		pass(&stage, PROOF_MS);
		CU_ASSERT_EQUAL(stage.driver.clock.now_ms - right_ms,
		    stage.driver.clock.since_boot_ms - since_ms);
		CU_ASSERT_FALSE(is_seen(&stage, "lock"));
		CU_ASSERT_EQUAL(
		    deadline_of(&stage, "session"), right_ms + HOUR_MS);
		CU_ASSERT_EQUAL(
		    deadline_of(&stage, "many-599"), right_ms + HOUR_MS);
		CU_ASSERT_EQUAL(
		    deadline_of(&stage, "point"), right_ms + 20 * HOUR_MS);
		CU_ASSERT_EQUAL(deadline_of(&stage, "kept"), 1);
		pass(&stage, HOUR_MS);
		CU_ASSERT_FALSE(is_seen(&stage, "session"));
		stage_deinit(&stage);
	}
}

/*
 * The recovery point has a later time than the journal behind it: a key that a
 * command there saved must not be dropped before, by either.
 */
static void
key_that_lives_again_outlives_a_crash(void)
{
	struct command persist = {
	    .op = COMMAND_PERSIST, .key = slice_of_string("saved")};
	struct stage stage;
	struct error err;

	stage_init(&stage);
	put(&stage, "saved", COMMAND_EXPIRY_RELATIVE, 30 * SECOND_MS);
	pass(&stage, 25 * SECOND_MS);
	stage.driver.clock.now_ms -= 30 * SECOND_MS;
	pass(&stage, 6 * SECOND_MS);
	CU_ASSERT_FALSE(is_seen(&stage, "saved"));
	settle(&stage);
	pass(&stage, 6 * SECOND_MS);
	CU_ASSERT_TRUE(is_seen(&stage, "saved"));
	ASSERT_OK(engine_driver_send(&stage.driver, &persist, 1, &err), &err);
	for (unsigned i = 0; i < 8; i++) {
		pass(&stage, 5 * SECOND_MS);
		restart_worker(&stage);
		CU_ASSERT_TRUE(is_seen(&stage, "saved"));
	}
	stage_deinit(&stage);
}

/* Recovery itself flushes what the journal has before time goes back in it. */
static void
recovery_waits_for_time_to_go_back(void)
{
	struct command persist = {
	    .op = COMMAND_PERSIST, .key = slice_of_string("saved")};
	static const uint8_t value[10000];
	struct command fill = {.op = COMMAND_PUT,
	    .key = slice_of_string("other"),
	    .value = slice_of(value, sizeof(value))};
	struct stage stage;
	struct error err;

	stage_init(&stage);
	put(&stage, "saved", COMMAND_EXPIRY_RELATIVE, 30 * SECOND_MS);
	pass(&stage, 25 * SECOND_MS);
	stage.driver.clock.now_ms -= 30 * SECOND_MS;
	pass(&stage, 8 * SECOND_MS);
	/* Several memtables, which nobody has the time to flush. */
	for (unsigned i = 0; i < 30; i++)
		ASSERT_OK(
		    engine_driver_send(&stage.driver, &fill, 1, &err), &err);
	manual_clock_advance(&stage.driver.clock, 3 * SECOND_MS);
	ASSERT_OK(engine_driver_send(&stage.driver, &persist, 1, &err), &err);
	restart_worker(&stage);
	CU_ASSERT_TRUE(is_seen(&stage, "saved"));
	pass(&stage, MINUTE_MS);
	CU_ASSERT_TRUE(is_seen(&stage, "saved"));
	stage_deinit(&stage);
}

/*
 * What a command found alive is alive when the journal is replayed, wherever
 * time has gone and whatever was compacted meanwhile.
 */
static void
recovery_finds_the_same_whatever_the_clock_did(void)
{
	struct stage stage;
	struct rng *rng;
	uint64_t before;
	uint64_t after;
	struct error err;

	stage_init(&stage);
	rng = &stage.driver.rng;
	for (unsigned i = 0; i < 3000; i++) {
		uint64_t dice = rng_below(rng, 100);

		ASSERT_OK(engine_driver_write(&stage.driver, 10, &err), &err);
		pass(&stage, 100 * rng_below(rng, 10));
		if (dice < 3) {
			uint64_t span_ms = i % 2 == 0 ? HOUR_MS : MINUTE_MS;

			stage.driver.clock.now_ms +=
			    rng_below(rng, span_ms) - span_ms / 2;
		}
		if (dice < 5)
			pass(&stage, PROOF_MS);
		if (dice == 5)
			settle(&stage);
		if (dice > 8)
			continue;
		ASSERT_OK(
		    engine_driver_digest(&stage.driver, &before, &err), &err);
		restart_worker(&stage);
		ASSERT_OK(
		    engine_driver_digest(&stage.driver, &after, &err), &err);
		CU_ASSERT_EQUAL_FATAL(before, after);
	}
	stage_deinit(&stage);
}

/* The two clocks start their milliseconds at different moments. */
static void
reads_expire_keys_by_the_wall_clocks_millisecond(void)
{
	struct stage stage;
	struct manual_clock *clock = &stage.driver.clock;

	stage_init(&stage);
	put(&stage, "first", COMMAND_EXPIRY_RELATIVE, 1);
	clock->since_boot_ms++;
	CU_ASSERT_TRUE(is_seen(&stage, "first"));
	put(&stage, "second", COMMAND_EXPIRY_RELATIVE, 1);
	CU_ASSERT_TRUE(is_seen(&stage, "first"));
	clock->now_ms++;
	CU_ASSERT_FALSE(is_seen(&stage, "first"));
	CU_ASSERT_FALSE(is_seen(&stage, "second"));
	stage_deinit(&stage);
}

static void
worker_restart_does_not_expire_a_key_early(void)
{
	struct stage stage;

	stage_init(&stage);
	put(&stage, "key", COMMAND_EXPIRY_RELATIVE, 1);
	stage.driver.clock.since_boot_ms++;
	restart_worker(&stage);
	CU_ASSERT_TRUE(is_seen(&stage, "key"));
	stage_deinit(&stage);
}

/* Reads the wall clock as a thread that was preempted just before. */
static uint64_t
read_wall_clock_late(const struct clock *clock)
{
	struct manual_clock *manual = (struct manual_clock *)(uintptr_t)clock;

	manual_clock_advance(manual, 20);
	return manual->now_ms;
}

static void
preempted_writer_does_not_put_readers_ahead(void)
{
	struct stage stage;
	struct manual_clock *clock = &stage.driver.clock;
	struct clock punctual;
	struct error err;

	stage_init(&stage);
	punctual = clock->clock;
	clock->clock.wall_ms = read_wall_clock_late;
	put(&stage, "key", COMMAND_EXPIRY_RELATIVE, MINUTE_MS);
	clock->clock = punctual;
	ASSERT_OK(view_reader_refresh(stage.driver.reader, &err), &err);
	CU_ASSERT_EQUAL(view_reader_now_ms(stage.driver.reader), clock->now_ms);
	stage_deinit(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(clock_ahead_at_one_start_costs_no_key),
	    SUITE_CASE(leap_under_way_is_followed_soon_in_both_directions),
	    SUITE_CASE(leap_that_does_not_last_hides_nothing),
	    SUITE_CASE(leap_that_nobody_takes_back_gives_the_space_back),
	    SUITE_CASE(clock_that_is_not_set_is_not_followed),
	    SUITE_CASE(clock_that_is_set_after_the_start_changes_no_lifetime),
	    SUITE_CASE(key_that_lives_again_outlives_a_crash),
	    SUITE_CASE(recovery_waits_for_time_to_go_back),
	    SUITE_CASE(recovery_finds_the_same_whatever_the_clock_did),
	    SUITE_CASE(reads_expire_keys_by_the_wall_clocks_millisecond),
	    SUITE_CASE(worker_restart_does_not_expire_a_key_early),
	    SUITE_CASE(preempted_writer_does_not_put_readers_ahead),
	};

	return suite_run("engine_clock", cases, SUITE_COUNT(cases), argc, argv);
}
