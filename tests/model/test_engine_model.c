/*
 * test_engine_model - random writes to an engine and to a sorted array, with
 * flushes, compactions, expiry, reopening and killing in between: what a
 * reader sees must be what the array holds, at every step.
 *
 * TEST_SEED picks the run, TEST_ROUNDS its length.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/base/mem.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

static void
assert_equal_to_model(struct engine_driver *driver)
{
	struct error err;
	uint64_t digest;

	ASSERT_OK(engine_driver_digest(driver, &digest, &err), &err);
	CU_ASSERT_EQUAL_FATAL(digest, engine_driver_model_digest(driver));
}

static void
assert_gets_equal_model(struct engine_driver *driver)
{
	struct error err;

	ASSERT_OK(view_reader_refresh(driver->reader, &err), &err);
	for (unsigned i = 0; i < DRIVER_KEYS; i++) {
		const struct kv_model_entry *expected;
		struct entry entry;
		enum lookup found;
		char key[32];

		snprintf(key, sizeof(key), "key-%04u%s", i,
		    driver->has_types && i % 2 == 0 ? "s" : "");
		expected = kv_model_find(
		    &driver->model, slice_of_string(key), driver->clock.now_ms);
		ASSERT_OK(view_reader_get(driver->reader, slice_of_string(key),
			      &entry, &found, &err),
		    &err);
		CU_ASSERT_EQUAL_FATAL(found == LOOKUP_FOUND, expected != NULL);
		if (expected != NULL) {
			CU_ASSERT_TRUE_FATAL(
			    slice_equal(entry.value, expected->value));
			CU_ASSERT_EQUAL_FATAL(
			    entry.deadline_ms, expected->deadline_ms);
			CU_ASSERT_EQUAL_FATAL(entry.type, expected->type);
		}
	}
}

/* A key of the model, or none. */
static struct slice
random_bound(struct engine_driver *driver)
{
	const struct kv_model *model = &driver->model;
	uint64_t place = rng_below(&driver->rng, model->count + 1);

	return place == model->count
	    ? SLICE_EMPTY
	    : slice_of_string(model->entries[place].key);
}

/* The digest of what the model has in a range, one way or the other. */
static uint64_t
digest_range(const struct engine_driver *driver, struct slice start,
    struct slice end, bool is_reverse)
{
	const struct kv_model *model = &driver->model;
	uint64_t digest = 0;

	for (size_t i = 0; i < model->count; i++) {
		const struct kv_model_entry *entry =
		    &model->entries[is_reverse ? model->count - 1 - i : i];
		struct slice key = slice_of_string(entry->key);

		if (slice_compare(key, start) >= 0 &&
		    (end.size == 0 || slice_compare(key, end) < 0) &&
		    kv_model_find(model, key, driver->clock.now_ms) != NULL)
			digest = kv_model_digest_add(digest,
			    &(struct kv_model_digested){key, entry->value,
				entry->deadline_ms, entry->type});
	}
	return digest;
}

static struct view_scan *
begin_scan(struct engine_driver *driver, struct slice start, struct slice end,
    bool is_reverse)
{
	struct view_scan *scan;
	struct error err;

	ASSERT_OK(
	    view_reader_scan(driver->reader, start, end, &scan, &err), &err);
	if (is_reverse)
		view_scan_reverse(scan);
	return scan;
}

/* Reads a range in pages, each by a scan of its own or by the one before. */
static void
assert_range_equals_model(struct engine_driver *driver, bool is_reverse)
{
	struct view_scan_limits limits = {
	    .entries_max = 1 + rng_below(&driver->rng, 50),
	    .bytes_max = 1 + rng_below(&driver->rng, 9000),
	    .steps_max = 1 + rng_below(&driver->rng, 100)};
	struct slice start = random_bound(driver);
	struct slice end = random_bound(driver);
	uint64_t expected = digest_range(driver, start, end, is_reverse);
	struct view_scan_page page = {0};
	struct view_scan *scan = NULL;
	struct buffer next = {0};
	uint64_t digest = 0;
	struct error err;

	ASSERT_OK(view_reader_refresh(driver->reader, &err), &err);
	while (!page.is_end) {
		if (scan == NULL)
			scan = begin_scan(driver, start, end, is_reverse);
		ASSERT_OK(view_scan_read(scan, &limits, &page, &err), &err);
		for (size_t i = 0; i < page.count; i++)
			digest = kv_model_digest_add(digest,
			    &(struct kv_model_digested){page.entries[i].key,
				page.entries[i].value,
				page.entries[i].deadline_ms,
				page.entries[i].type});
		if (page.is_end || rng_below(&driver->rng, 2) == 0)
			continue;
		buffer_clear(&next, SIZE_MAX);
		buffer_append_slice(&next, view_scan_resume_key(scan));
		*(is_reverse ? &end : &start) = buffer_slice(&next);
		view_scan_close(scan);
		scan = NULL;
	}
	CU_ASSERT_EQUAL_FATAL(digest, expected);
	view_scan_close(scan);
	buffer_deinit(&next);
}

static void
disturb(struct engine_driver *driver)
{
	struct error err;

	switch (rng_below(&driver->rng, 60)) {
	case 0:
		ASSERT_OK(engine_flush(driver->engine, &err), &err);
		break;
	case 1:
		ASSERT_OK(engine_settle(driver->engine, &err), &err);
		break;
	case 2:
		/* Under sync `always` a kill and a stop leave the same. */
		engine_driver_stop(driver);
		ASSERT_OK(engine_driver_reopen(driver, &err), &err);
		CU_ASSERT_TRUE(engine_driver_repeat_is_answered(driver));
		break;
	case 3:
		manual_clock_advance(
		    &driver->clock, rng_below(&driver->rng, 900));
		break;
	case 4:
		CU_ASSERT_TRUE(engine_driver_repeat_is_answered(driver));
		break;
	case 5:
		assert_gets_equal_model(driver);
		break;
	default:
		ASSERT_OK(engine_tick(driver->engine, &err), &err);
		manual_clock_advance(
		    &driver->clock, rng_below(&driver->rng, 20));
		break;
	}
}

static void
reader_sees_what_the_sorted_array_holds(void)
{
	const char *given = getenv("TEST_ROUNDS");
	unsigned long rounds = given == NULL ? 3000 : strtoul(given, NULL, 10);
	struct store_folders folders;
	struct engine_driver driver;
	struct error err;

	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	ASSERT_OK(engine_driver_open(&driver, file_system_real(), folders.data,
		      folders.runtime, &err),
	    &err);
	for (unsigned long i = 0; i < rounds; i++) {
		ASSERT_OK(engine_driver_write(&driver, 30, &err), &err);
		disturb(&driver);
		if (i % 7 == 0)
			assert_equal_to_model(&driver);
		assert_range_equals_model(&driver, i % 3 > 0);
	}
	ASSERT_OK(engine_settle(driver.engine, &err), &err);
	assert_equal_to_model(&driver);
	assert_gets_equal_model(&driver);
	suite_count(rounds, "batches beside the model");
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
}

/* Expired entries leave the disk although nobody writes any more. */
static void
expired_data_is_reclaimed_without_writes(void)
{
	struct store_folders folders;
	struct engine_driver driver;
	struct engine_status status;
	struct error err;

	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	ASSERT_OK(engine_driver_open(&driver, file_system_real(), folders.data,
		      folders.runtime, &err),
	    &err);
	for (int i = 0; i < 300; i++) {
		ASSERT_OK(engine_driver_write(&driver, 30, &err), &err);
		ASSERT_OK(engine_tick(driver.engine, &err), &err);
	}
	/* In each database, if there are several. */
	for (unsigned i = 0;
	     i < DRIVER_KEYS * (driver.has_databases ? DRIVER_DATABASES : 1);
	     i++) {
		char key[32];
		struct command command = {.op = COMMAND_EXPIRE,
		    .database = (uint8_t)(i / DRIVER_KEYS),
		    .flags = COMMAND_EXPIRY_RELATIVE,
		    .expiry_ms = 5000};

		snprintf(key, sizeof(key), "key-%04u", i % DRIVER_KEYS);
		command.key = slice_of_string(key);
		ASSERT_OK(engine_driver_send(&driver, &command, 1, &err), &err);
		snprintf(key, sizeof(key), "key-%04un", i % DRIVER_KEYS);
		command.key = slice_of_string(key);
		ASSERT_OK(engine_driver_send(&driver, &command, 1, &err), &err);
		snprintf(key, sizeof(key), "key-%04us", i % DRIVER_KEYS);
		command.key = slice_of_string(key);
		ASSERT_OK(engine_driver_send(&driver, &command, 1, &err), &err);
		snprintf(key, sizeof(key), "key-%04usn", i % DRIVER_KEYS);
		command.key = slice_of_string(key);
		ASSERT_OK(engine_driver_send(&driver, &command, 1, &err), &err);
	}
	for (int i = 0; i < 2000; i++) {
		manual_clock_advance(&driver.clock, 100);
		ASSERT_OK(engine_tick(driver.engine, &err), &err);
	}
	assert_equal_to_model(&driver);
	CU_ASSERT_EQUAL(driver.model.count > 0, true);
	engine_status(driver.engine, &status);
	/* The last key of all stays where there are databases. */
	CU_ASSERT_EQUAL(status.table_count, driver.has_databases);
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
}

/* Nor does that need a write after a start: the journal must not grow. */
static void
expired_data_is_reclaimed_after_a_quiet_start(void)
{
	struct command command = {.op = COMMAND_PUT,
	    .key = slice_of_string("key"),
	    .value = slice_of_string("value"),
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .expiry_ms = 5000};
	struct store_folders folders;
	struct engine_driver driver;
	struct engine_status status;
	struct error err;

	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	ASSERT_OK(engine_driver_open(&driver, file_system_real(), folders.data,
		      folders.runtime, &err),
	    &err);
	ASSERT_OK(engine_driver_send(&driver, &command, 1, &err), &err);
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	engine_driver_stop(&driver);
	ASSERT_OK(engine_driver_reopen(&driver, &err), &err);
	for (int i = 0; i < 2000; i++) {
		manual_clock_advance(&driver.clock, 100);
		ASSERT_OK(engine_tick(driver.engine, &err), &err);
	}
	engine_status(driver.engine, &status);
	CU_ASSERT_EQUAL(status.table_count, 0);
	CU_ASSERT_EQUAL(status.recovery_sequence, status.sequence);
	assert_equal_to_model(&driver);
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
}

/* Their bounds take more than the memtable that was there before. */
static void
range_deletions_with_the_longest_bounds_find_room(void)
{
	struct command commands[8] = {0};
	struct store_folders folders;
	struct engine_driver driver;
	uint8_t *start = mem_new(KEY_BYTES_MAX);
	uint8_t *end = mem_new(KEY_BYTES_MAX);
	struct error err;

	store_folders_init(&folders);
	engine_driver_init(&driver, suite_seed());
	ASSERT_OK(engine_driver_open(&driver, file_system_real(), folders.data,
		      folders.runtime, &err),
	    &err);
	memset(start, 'a', KEY_BYTES_MAX);
	memset(end, 'b', KEY_BYTES_MAX);
	for (size_t i = 0; i < SUITE_COUNT(commands); i++)
		commands[i] = (struct command){.op = COMMAND_DELETE_RANGE,
		    .key = slice_of(start, KEY_BYTES_MAX),
		    .value = slice_of(end, KEY_BYTES_MAX)};
	for (size_t count = 1; count <= SUITE_COUNT(commands); count++) {
		ASSERT_OK(engine_driver_write(&driver, 30, &err), &err);
		ASSERT_OK(
		    engine_driver_send(&driver, commands, count, &err), &err);
		ASSERT_OK(engine_tick(driver.engine, &err), &err);
	}
	assert_equal_to_model(&driver);
	engine_driver_stop(&driver);
	ASSERT_OK(engine_driver_reopen(&driver, &err), &err);
	assert_equal_to_model(&driver);
	engine_driver_deinit(&driver);
	store_folders_deinit(&folders);
	mem_free(start);
	mem_free(end);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(reader_sees_what_the_sorted_array_holds),
	    SUITE_CASE(expired_data_is_reclaimed_without_writes),
	    SUITE_CASE(expired_data_is_reclaimed_after_a_quiet_start),
	    SUITE_CASE(range_deletions_with_the_longest_bounds_find_room),
	};

	return suite_run("engine_model", cases, SUITE_COUNT(cases), argc, argv);
}
