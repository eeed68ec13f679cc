/*
 * test_feed_copy - a copy that applies all changes from an engine's feed
 * matches the store, across flushes, compactions, expiry and restarts.
 *
 * TEST_SEED picks the run, TEST_ROUNDS its length.
 */
#include <stdlib.h>
#include <string.h>

#include "common/engine/command/key_space.h"
#include "common/engine/feed/feed_reader.h"
#include "common/os/path.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

#define FEED_BYTES (1u << 20)

struct stage {
	struct store_folders folders;
	struct engine_driver driver;
	struct kv_model copy;
	struct feed *feed;
	struct feed_reader *reader;
	uint64_t sequence; /* of the last change */
	unsigned long long changes;
	struct buffer list;
};

static void
do_to_copy(struct stage *stage, const struct command *command)
{
	kv_model_note(&stage->copy, command);
	kv_model_apply(&stage->copy, command, 0);
}

static void
copy_put(struct stage *stage, const struct change *change)
{
	struct command put = {.op = COMMAND_PUT,
	    .database = change->database,
	    .key = change->key,
	    .value = change->value};
	struct command expire = {.op = COMMAND_EXPIRE,
	    .database = change->database,
	    .flags = COMMAND_EXPIRY_ABSOLUTE,
	    .key = change->key,
	    .expiry_ms = (int64_t)change->deadline_ms};

	CU_ASSERT_TRUE_FATAL(change->has_value);
	if (value_type_is_opaque(change->type)) {
		put.op = COMMAND_EXTENSION;
		put.delta = EXTENSION_PUT_ANY_TYPE;
	} else if (change->type != VALUE_STRING) {
		buffer_clear(&stage->list, SIZE_MAX);
		CU_ASSERT_TRUE_FATAL(
		    elements_replace(&stage->list, change->value));
		put.op = COMMAND_ELEMENTS;
		put.value = buffer_slice(&stage->list);
		put.delta = ELEMENTS_RULES;
	}
	do_to_copy(stage, &put);
	if (change->deadline_ms > 0)
		do_to_copy(stage, &expire);
}

static void
copy_change(struct stage *stage, const struct change *change)
{
	struct command command = {.op = COMMAND_DELETE,
	    .database = change->database,
	    .key = change->key,
	    .value = change->value};

	CU_ASSERT_TRUE_FATAL(change->sequence > stage->sequence);
	stage->sequence = change->sequence;
	stage->changes++;
	if (change->kind == CHANGE_PUT) {
		copy_put(stage, change);
		return;
	}
	if (change->kind == CHANGE_DELETE_RANGE)
		command.op = COMMAND_DELETE_RANGE;
	do_to_copy(stage, &command);
}

static void
catch_up(struct stage *stage)
{
	enum feed_result result;
	struct change change;
	uint64_t sequence;

	while ((result = feed_reader_next(stage->reader, &change, &sequence)) ==
	    FEED_CHANGE)
		copy_change(stage, &change);
	CU_ASSERT_EQUAL_FATAL(result, FEED_NOTHING);
	CU_ASSERT_TRUE(sequence >= stage->sequence);
}

static void
assert_copy_is_store(struct stage *stage)
{
	struct error err;
	uint64_t digest;

	catch_up(stage);
	ASSERT_OK(engine_driver_digest(&stage->driver, &digest, &err), &err);
	CU_ASSERT_EQUAL_FATAL(
	    digest, kv_model_digest(&stage->copy, stage->driver.clock.now_ms));
}

/* The driver's store is new, and nothing was written that could be missed. */
static void
open_stage(struct stage *stage)
{
	struct engine_driver *driver = &stage->driver;
	char folder[PATH_BYTES_MAX];
	uint64_t sequence;
	struct error err;

	memset(stage, 0, sizeof(*stage));
	store_folders_init(&stage->folders);
	engine_driver_init(driver, suite_seed());
	ASSERT_OK(engine_driver_open(driver, file_system_real(),
		      stage->folders.data, stage->folders.runtime, &err),
	    &err);
	engine_driver_stop(driver);
	driver->options.feed_bytes = FEED_BYTES;
	ASSERT_OK(engine_driver_reopen(driver, &err), &err);
	path_join(folder, stage->folders.runtime, "shard-0");
	ASSERT_OK(feed_open(folder, &stage->feed, &err), &err);
	manual_clock_advance(&driver->clock, 200);
	ASSERT_OK(engine_tick(driver->engine, &err), &err);
	CU_ASSERT_TRUE_FATAL(feed_is_live(stage->feed, &sequence));
	CU_ASSERT_TRUE_FATAL(
	    feed_reader_open(stage->feed, sequence, &stage->reader));
}

static void
close_stage(struct stage *stage)
{
	feed_reader_close(stage->reader);
	feed_close(stage->feed);
	engine_driver_deinit(&stage->driver);
	kv_model_deinit(&stage->copy);
	buffer_deinit(&stage->list);
	store_folders_deinit(&stage->folders);
}

static void
disturb(struct stage *stage)
{
	struct engine_driver *driver = &stage->driver;
	struct error err;

	switch (rng_below(&driver->rng, 40)) {
	case 0:
		ASSERT_OK(engine_flush(driver->engine, &err), &err);
		break;
	case 1:
		/* Writes since the last flush are replayed. */
		engine_driver_stop(driver);
		ASSERT_OK(engine_driver_reopen(driver, &err), &err);
		CU_ASSERT_TRUE(feed_is_current(stage->feed));
		break;
	case 2:
		assert_copy_is_store(stage);
		break;
	case 3:
		manual_clock_advance(
		    &driver->clock, rng_below(&driver->rng, 900));
		break;
	default:
		ASSERT_OK(engine_tick(driver->engine, &err), &err);
		break;
	}
}

static void
a_copy_by_the_feed_is_the_store(void)
{
	const char *given = getenv("TEST_ROUNDS");
	unsigned long rounds = given == NULL ? 3000 : strtoul(given, NULL, 10);
	struct stage stage;
	struct error err;

	open_stage(&stage);
	for (unsigned long i = 0; i < rounds; i++) {
		ASSERT_OK(engine_driver_write(&stage.driver, 30, &err), &err);
		disturb(&stage);
		if (i % 20 == 0)
			catch_up(&stage);
	}
	assert_copy_is_store(&stage);
	CU_ASSERT_TRUE(stage.changes > rounds);
	suite_count(stage.changes, "changes followed");
	close_stage(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_copy_by_the_feed_is_the_store),
	};

	return suite_run("feed_copy", cases, SUITE_COUNT(cases), argc, argv);
}
