/*
 * A runtime folder that others fill to the last page, at any moment: writes
 * are refused and say so, the engine does not end, and once there is space
 * again it goes on by itself with everything that it acknowledged.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/log/log.h"
#include "common/engine/lsm/view/memtable_place.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/os/path.h"
#include "storaged/tree/tree.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/scratch.h"
#include "tests/support/disk/small_disk.h"
#include "tests/support/suite.h"

#define RUNTIME_BYTES (4u << 20)
#define ROUNDS 40
#define COMMANDS_MAX 25
#define WRITES_MAX 2000

struct stage {
	struct scratch scratch;
	char data[PATH_BYTES_MAX];
	char runtime[PATH_BYTES_MAX];
	struct small_disk *memory;
	struct engine_driver driver;
	unsigned long long refused;
	unsigned long long written;
};

static void
make_folder(const char *path)
{
	struct error err;

	ASSERT_OK(directory_create(file_system_real(), path, 0700, &err), &err);
}

static void
set_up(struct stage *stage)
{
	struct error err;

	*stage = (struct stage){0};
	scratch_init(&stage->scratch);
	path_join(stage->data, stage->scratch.path, "data");
	path_join(stage->runtime, stage->scratch.path, "run");
	make_folder(stage->data);
	make_folder(stage->runtime);
	stage->memory = small_disk_create(stage->runtime, RUNTIME_BYTES);
	engine_driver_init(&stage->driver, suite_seed());
	ASSERT_OK(
	    engine_driver_open(&stage->driver, small_disk_table(stage->memory),
		stage->data, stage->runtime, &err),
	    &err);
}

static void
tear_down(struct stage *stage)
{
	suite_count(stage->refused, "refusals for want of memory");
	suite_count(stage->written, "writes kept through them");
	engine_driver_deinit(&stage->driver);
	small_disk_close(stage->memory);
	scratch_deinit(&stage->scratch);
}

static void
run(const char *command, const char *folder)
{
	char line[2 * PATH_BYTES_MAX];

	snprintf(line, sizeof(line), "cd '%s' && %s", folder, command);
	CU_ASSERT_EQUAL_FATAL(system(line), 0);
}

static void
tick(struct stage *stage)
{
	struct error err;

	manual_clock_advance(&stage->driver.clock, 1000);
	ASSERT_OK(engine_tick(stage->driver.engine, &err), &err);
	ASSERT_OK(view_reader_refresh(stage->driver.reader, &err), &err);
}

static void
check(struct stage *stage)
{
	uint64_t digest;
	struct error err;

	ASSERT_OK(engine_driver_digest(&stage->driver, &digest, &err), &err);
	CU_ASSERT_EQUAL_FATAL(
	    digest, engine_driver_model_digest(&stage->driver));
}

/* Others leave a page or two, or take also what the engine gives back. */
static void
fill(struct stage *stage, unsigned pages)
{
	uint64_t free_bytes = small_disk_free_bytes(stage->memory);

	if (pages == 0)
		small_disk_set_foreign(stage->memory, RUNTIME_BYTES);
	else if (free_bytes > pages * 4096)
		small_disk_set_foreign(
		    stage->memory, free_bytes - pages * 4096);
}

/* Memtables go to the disk; without room for views writes are refused. */
static void
write_on(struct stage *stage)
{
	struct rng *rng = &stage->driver.rng;
	enum status status = STATUS_OK;
	struct error err;

	for (int i = 0; i < WRITES_MAX && status == STATUS_OK; i++) {
		status =
		    engine_driver_write(&stage->driver, COMMANDS_MAX, &err);
		stage->written += status == STATUS_OK;
		if (rng_below(rng, 8) == 0)
			tick(stage);
	}
	if (status != STATUS_OK && status != STATUS_NO_SPACE &&
	    status != STATUS_BUSY)
		fprintf(stderr, "%s\n", err.text);
	CU_ASSERT_TRUE_FATAL(status == STATUS_OK || status == STATUS_NO_SPACE ||
	    status == STATUS_BUSY);
	stage->refused += status != STATUS_OK;
}

/* What the exporter tells balancers by. */
static enum control_write_state
write_state(const struct stage *stage)
{
	struct control_state state;
	struct control *control;
	char path[PATH_BYTES_MAX];
	struct error err;

	path_join(path, stage->runtime, "shard-0/control");
	ASSERT_OK(control_open(path, 0, &control, &err), &err);
	control_load(control, &state);
	control_close(control);
	return state.write_state;
}

static void
full_memory_refuses_and_comes_back_by_itself(void)
{
	struct stage stage;
	struct engine_status now;
	struct error err;

	set_up(&stage);
	for (unsigned round = 0; round < ROUNDS; round++) {
		struct rng *rng = &stage.driver.rng;

		for (uint64_t i = rng_below(rng, 60); i > 0; i--)
			ASSERT_OK(engine_driver_write(
				      &stage.driver, COMMANDS_MAX, &err),
			    &err);
		fill(&stage, (unsigned)rng_below(rng, 4));
		write_on(&stage);
		/* What memtables give back is taken, too. */
		small_disk_set_foreign(stage.memory, RUNTIME_BYTES);
		write_on(&stage);
		for (int i = 0; i < 5; i++)
			tick(&stage);
		CU_ASSERT_EQUAL(write_state(&stage), CONTROL_WRITES_READ_ONLY);
		check(&stage);
		small_disk_set_foreign(stage.memory, 0);
		for (int i = 0; i < 3; i++)
			tick(&stage);
		CU_ASSERT_NOT_EQUAL(
		    write_state(&stage), CONTROL_WRITES_READ_ONLY);
		ASSERT_OK(
		    engine_driver_write(&stage.driver, COMMANDS_MAX, &err),
		    &err);
		check(&stage);
		ASSERT_OK(engine_settle(stage.driver.engine, &err), &err);
		check(&stage);
		engine_status(stage.driver.engine, &now);
		CU_ASSERT_STRING_EQUAL(now.trouble, "");
	}
	CU_ASSERT_TRUE(stage.refused > 0);
	tear_down(&stage);
}

static enum status
count_memtable(void *context, const char *name, struct error *err)
{
	*(unsigned *)context += strncmp(name, "memtable-", 9) == 0;
	return STATUS_OK;
}

static unsigned
memtables_on_disk(const struct stage *stage)
{
	char path[PATH_BYTES_MAX];
	unsigned count = 0;
	struct error err;

	path_join(path, stage->data, "shard-0");
	ASSERT_OK(directory_list(path, count_memtable, &count, &err), &err);
	return count;
}

static void
put_large(struct stage *stage, size_t size)
{
	uint8_t *value = mem_new(size);
	struct command command = {.op = COMMAND_PUT,
	    .key = slice_of_string("large"),
	    .value = slice_of(value, size)};
	struct error err;

	ASSERT_OK(engine_driver_send(&stage->driver, &command, 1, &err), &err);
	mem_free(value);
}

static void
what_memory_has_no_room_for_goes_to_the_disk(void)
{
	struct stage stage;
	unsigned seen = 0;
	struct error err;

	set_up(&stage);
	/* A batch that is larger than all of it, and its recovery. */
	put_large(&stage, RUNTIME_BYTES + 1000);
	check(&stage);
	CU_ASSERT_EQUAL(memtables_on_disk(&stage), 1);
	engine_driver_stop(&stage.driver);
	ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	check(&stage);
	/* Others leave room for views alone. */
	ASSERT_OK(engine_settle(stage.driver.engine, &err), &err);
	small_disk_set_foreign(stage.memory,
	    small_disk_free_bytes(stage.memory) -
		MEMTABLE_PLACE_VIEWS_BYTES / 2);
	for (int i = 0; i < WRITES_MAX; i++) {
		ASSERT_OK(
		    engine_driver_write(&stage.driver, COMMANDS_MAX, &err),
		    &err);
		if (i % 8 == 0)
			tick(&stage);
		seen += memtables_on_disk(&stage) > 0;
	}
	CU_ASSERT_TRUE(seen > 0);
	check(&stage);
	/* What a start finds there goes, with the runtime directory or not. */
	engine_driver_stop(&stage.driver);
	small_disk_set_foreign(stage.memory, 0);
	run("rm -r shard-0", stage.runtime);
	ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	CU_ASSERT_EQUAL(memtables_on_disk(&stage), 0);
	check(&stage);
	tear_down(&stage);
}

static void
start_in_full_memory_is_refused_until_there_is_space(void)
{
	struct stage stage;
	struct error err;

	set_up(&stage);
	for (int i = 0; i < 50; i++)
		ASSERT_OK(
		    engine_driver_write(&stage.driver, COMMANDS_MAX, &err),
		    &err);
	engine_driver_stop(&stage.driver);
	small_disk_set_foreign(stage.memory, RUNTIME_BYTES);
	CU_ASSERT_EQUAL(
	    engine_driver_reopen(&stage.driver, &err), STATUS_NO_SPACE);
	small_disk_set_foreign(stage.memory, 0);
	ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	check(&stage);
	tear_down(&stage);
}

/* More than the folder has room for is written, again after a start. */
static void
memtables_that_are_too_large_for_the_memory_are_made_smaller(void)
{
	struct stage stage;
	struct engine_status now;
	struct error err;

	set_up(&stage);
	engine_driver_stop(&stage.driver);
	stage.driver.options.memtable_bytes = RUNTIME_BYTES * 5 / 8;
	for (int start = 0; start < 2; start++) {
		uint64_t written = 0;

		ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
		while (written < 2 * RUNTIME_BYTES) {
			ASSERT_OK(engine_driver_write(
				      &stage.driver, COMMANDS_MAX, &err),
			    &err);
			written += buffer_size(&stage.driver.last_batch);
			if (++stage.written % 8 == 0)
				tick(&stage);
		}
		engine_status(stage.driver.engine, &now);
		CU_ASSERT_TRUE(now.table_count > 0);
		check(&stage);
		engine_driver_stop(&stage.driver);
	}
	ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	tear_down(&stage);
}

/* Whoever ends it starts it again, and all is there. */
static void
folder_that_somebody_removes_ends_the_engine(void)
{
	struct stage stage;
	char command[PATH_BYTES_MAX + 16];
	struct error err;

	set_up(&stage);
	for (int i = 0; i < 50; i++)
		ASSERT_OK(
		    engine_driver_write(&stage.driver, COMMANDS_MAX, &err),
		    &err);
	check(&stage);
	snprintf(command, sizeof(command), "rm -r '%s'/*", stage.runtime);
	CU_ASSERT_EQUAL(system(command), 0);
	/* Those that have it open read on. */
	check(&stage);
	manual_clock_advance(&stage.driver.clock, 1000);
	CU_ASSERT_EQUAL(
	    engine_tick(stage.driver.engine, &err), STATUS_UNAVAILABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, "was removed"));
	check(&stage);
	engine_driver_stop(&stage.driver);
	ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	check(&stage);
	ASSERT_OK(engine_driver_write(&stage.driver, COMMANDS_MAX, &err), &err);
	check(&stage);
	tear_down(&stage);
}

/* Memtables wait, and there is only little more than one would take. */
static void
start_needs_room_for_one_memtable(void)
{
	struct stage stage;
	struct engine_status now;
	struct error err;
	uint64_t taken;

	set_up(&stage);
	do {
		ASSERT_OK(
		    engine_driver_write(&stage.driver, COMMANDS_MAX, &err),
		    &err);
		engine_status(stage.driver.engine, &now);
	} while (now.memtable_count < 7);
	engine_driver_stop(&stage.driver);
	taken = RUNTIME_BYTES - small_disk_free_bytes(stage.memory);
	small_disk_set_foreign(stage.memory,
	    RUNTIME_BYTES - taken - MEMTABLE_PLACE_VIEWS_BYTES -
		3 * stage.driver.options.memtable_bytes / 2);
	ASSERT_OK(engine_driver_reopen(&stage.driver, &err), &err);
	check(&stage);
	small_disk_set_foreign(stage.memory, 0);
	tick(&stage);
	ASSERT_OK(engine_driver_write(&stage.driver, COMMANDS_MAX, &err), &err);
	check(&stage);
	tear_down(&stage);
}

static struct engine_request
deletions_of(struct batch_builder *builder, uint8_t writer, uint64_t number)
{
	struct batch_origin origin = {{writer}, number, number - (number > 0)};
	struct command command = {.op = COMMAND_DELETE_RANGE,
	    .key = slice_of_string("a"),
	    .value = slice_of_string("b")};
	struct slice bytes;

	batch_builder_reset(builder);
	for (int i = 0; number > 0 && i < 60; i++) {
		CU_ASSERT_TRUE_FATAL(batch_builder_add(builder, &command));
		batch_builder_end_group(builder);
	}
	bytes = batch_builder_finish(builder, &origin, 0);
	return (struct engine_request){
	    .batch = (uint8_t *)(uintptr_t)bytes.data,
	    .batch_size = bytes.size};
}

/* A memtable has only so many: what is journaled must find its room. */
static void
ranges_of_many_writers_at_once_find_their_room(void)
{
	struct batch_builder builders[5] = {0};
	struct engine_request requests[5];
	struct stage stage;
	struct error err;

	set_up(&stage);
	tick(&stage);
	for (uint64_t number = 0; number < 2; number++) {
		for (uint8_t i = 0; i < 5; i++)
			requests[i] = deletions_of(
			    &builders[i], (uint8_t)(100 + i), number);
		if (number == 1)
			fill(&stage, 0);
		ASSERT_OK(
		    engine_write(stage.driver.engine, requests, 5, &err), &err);
		for (int i = 0; i < 5; i++) {
			CU_ASSERT_TRUE(requests[i].status == STATUS_OK ||
			    (number > 0 &&
				requests[i].status == STATUS_NO_SPACE));
			buffer_deinit(&requests[i].reply);
		}
	}
	for (int i = 0; i < 5; i++)
		batch_builder_deinit(&builders[i]);
	tear_down(&stage);
}

/* Each of them has made memtables before it finds that it cannot go on. */
static void
starts_that_fail_do_not_fill_the_memory(void)
{
	struct stage stage;
	uint64_t left_by_first = 0;
	struct error err;

	set_up(&stage);
	for (int i = 0; i < 60; i++)
		ASSERT_OK(
		    engine_driver_write(&stage.driver, COMMANDS_MAX, &err),
		    &err);
	engine_driver_stop(&stage.driver);
	run("rm \"$(ls -d shard-0/journal/*.log | tail -n 1)\"", stage.data);
	for (int i = 0; i < 5; i++) {
		CU_ASSERT_EQUAL(
		    engine_driver_reopen(&stage.driver, &err), STATUS_CORRUPT);
		if (i == 0)
			left_by_first = small_disk_free_bytes(stage.memory);
		CU_ASSERT_EQUAL(
		    small_disk_free_bytes(stage.memory), left_by_first);
	}
	tear_down(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(full_memory_refuses_and_comes_back_by_itself),
	    SUITE_CASE(what_memory_has_no_room_for_goes_to_the_disk),
	    SUITE_CASE(start_in_full_memory_is_refused_until_there_is_space),
	    SUITE_CASE(
		memtables_that_are_too_large_for_the_memory_are_made_smaller),
	    SUITE_CASE(folder_that_somebody_removes_ends_the_engine),
	    SUITE_CASE(start_needs_room_for_one_memtable),
	    SUITE_CASE(ranges_of_many_writers_at_once_find_their_room),
	    SUITE_CASE(starts_that_fail_do_not_fill_the_memory),
	};

	log_open("test", LOG_ERROR);
	return suite_run(
	    "engine_runtime", cases, SUITE_COUNT(cases), argc, argv);
}
