/*
 * When commands on a large value fill memtables quickly, a flush waits for a
 * few more memtables, but only briefly, and never if the flush was requested.
 */
#include <stdio.h>

#include "common/log/log.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

/* Enough for a sorted set that has nodes and buckets. */
#define MEMBERS_FIRST 400

static struct store_folders folders;
static struct engine_driver driver;
static unsigned member_count;

static void
send_one(const struct command *command)
{
	struct error err;

	ASSERT_OK(engine_driver_send(&driver, command, 1, &err), &err);
}

static void
add_member(void)
{
	struct buffer list = {0};
	uint8_t score[SCORE_BYTES];
	char member[16];

	snprintf(member, sizeof(member), "member:%u", member_count++);
	score_store(score, (double)rng_below(&driver.rng, 1000));
	ordered_begin(&list,
	    &(struct ordered_change){
		.type = VALUE_SORTED_SET, .op = ORDERED_PUT});
	ordered_add(&list, VALUE_SORTED_SET, slice_of_string(member),
	    slice_of(score, sizeof(score)));
	send_one(&(struct command){.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("scores"),
	    .value = buffer_slice(&list),
	    .delta = ORDERED_RULES});
	buffer_deinit(&list);
}

static void
put_string(void)
{
	static const uint8_t value[200];

	send_one(&(struct command){.op = COMMAND_PUT,
	    .key = slice_of_string("plain"),
	    .value = slice_of(value, sizeof(value))});
}

static size_t
frozen_count(void)
{
	struct engine_status now;

	engine_status(driver.engine, &now);
	return now.memtable_count - 1;
}

/* Time for a flush to begin and to end, if one is due. */
static void
tick(void)
{
	struct error err;

	for (int i = 0; i < 4; i++)
		ASSERT_OK(engine_tick(driver.engine, &err), &err);
}

/* Writes until one more memtable is frozen; how many wait after that. */
static size_t
fill_memtable(void (*write_one)(void), uint64_t ms_each)
{
	size_t before = frozen_count();

	while (frozen_count() == before) {
		write_one();
		manual_clock_advance(&driver.clock, ms_each);
	}
	tick();
	return frozen_count();
}

static void
set_up(void)
{
	struct error err;

	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	ASSERT_OK(engine_driver_open(&driver, file_system_real(), folders.data,
		      folders.runtime, &err),
	    &err);
	for (member_count = 0; member_count < MEMBERS_FIRST;) {
		add_member();
		tick();
	}
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
}

static void
tear_down(void)
{
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
}

static void
three_memtables_are_flushed_together(void)
{
	set_up();
	for (size_t i = 1; i <= 6; i++)
		CU_ASSERT_EQUAL(fill_memtable(add_member, 0), i % 3);
	tear_down();
}

static void
a_flush_goes_on_when_writes_end(void)
{
	set_up();
	CU_ASSERT_EQUAL(fill_memtable(add_member, 0), 1);
	manual_clock_advance(&driver.clock, 300);
	tick();
	CU_ASSERT_EQUAL(frozen_count(), 0);
	tear_down();
}

static void
a_flush_that_is_asked_for_does_not_wait(void)
{
	struct error err;

	set_up();
	CU_ASSERT_EQUAL(fill_memtable(add_member, 0), 1);
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	CU_ASSERT_EQUAL(frozen_count(), 0);
	tear_down();
}

static void
strings_and_slow_writes_are_flushed_at_once(void)
{
	set_up();
	CU_ASSERT_EQUAL(fill_memtable(put_string, 0), 0);
	CU_ASSERT_EQUAL(fill_memtable(add_member, 20), 0);
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(three_memtables_are_flushed_together),
	    SUITE_CASE(a_flush_goes_on_when_writes_end),
	    SUITE_CASE(a_flush_that_is_asked_for_does_not_wait),
	    SUITE_CASE(strings_and_slow_writes_are_flushed_at_once),
	};

	log_open("test", LOG_WARN);
	return suite_run(
	    "flush_waiting", cases, SUITE_COUNT(cases), argc, argv);
}
