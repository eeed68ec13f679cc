/*
 * test_scripts - scripts that run at the leader, on a worker that the test
 * controls.
 */
#include "replicator/writes/scripts.h"

#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/ipc/ipc_server.h"
#include "common/protocols/workers/script_message.h"
#include "common/loop/loop.h"
#include "common/os/path.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define PATIENCE_MS 20000

struct fixture {
	struct loop *loop;
	struct loop_timer *patience;
	struct scratch scratch;
	struct ipc_server *worker;
	struct ipc_request *request; /* that has no answer yet */
	struct buffer rounds; /* the numbers of requests */
	struct scripts *scripts;
	struct buffer mark; /* that the last batch leaves */
	uint64_t damaged_table; /* the last one reported */
};

static void
on_request(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct fixture *fixture = context;

	if (type == IPC_DAMAGE) {
		CU_ASSERT_TRUE(u64_take(&payload, &fixture->damaged_table));
		ipc_request_reply(request, STATUS_OK, SLICE_EMPTY);
		loop_stop(fixture->loop);
		return;
	}
	CU_ASSERT_EQUAL(type, IPC_SCRIPT);
	buffer_append_slice(&fixture->rounds, slice_of(payload.data, 8));
	fixture->request = request;
	loop_stop(fixture->loop);
}

static void
on_change(void *context)
{
	struct fixture *fixture = context;

	loop_stop(fixture->loop);
}

static void
on_time(void *context)
{
	struct fixture *fixture = context;

	loop_stop(fixture->loop);
}

/* Until something happens. */
static void
turn(struct fixture *fixture, unsigned patience_ms)
{
	loop_timer_start(fixture->patience, patience_ms);
	loop_run(fixture->loop);
	loop_timer_stop(fixture->patience);
}

static void
set_up(struct fixture *fixture, unsigned workers, uint64_t hold_ms,
    uint64_t silence_ms)
{
	char path[PATH_BYTES_MAX];
	struct ipc_server_options server = {
	    .path = path, .on_request = on_request, .context = fixture};
	struct scripts_options options = {.worker_count = workers,
	    .hold_ms = hold_ms,
	    .silence_ms = silence_ms,
	    .on_change = on_change,
	    .context = fixture};
	struct error err;

	*fixture = (struct fixture){.loop = loop_create()};
	fixture->patience = loop_timer_create(fixture->loop, on_time, fixture);
	scratch_init(&fixture->scratch);
	snprintf(path, sizeof(path), "%s/script-0.sock", fixture->scratch.path);
	ASSERT_OK(
	    ipc_server_create(fixture->loop, &server, &fixture->worker, &err),
	    &err);
	options.runtime_directory = fixture->scratch.path;
	/* The worker's socket also serves as that of storaged. */
	options.storaged = path;
	fixture->scripts = scripts_create(fixture->loop, &options);
	/* The worker is there. */
	if (workers > 0)
		turn(fixture, PATIENCE_MS);
}

static void
tear_down(struct fixture *fixture)
{
	scripts_close(fixture->scripts);
	ipc_server_close(fixture->worker);
	loop_timer_close(fixture->patience);
	scratch_deinit(&fixture->scratch);
	buffer_deinit(&fixture->rounds);
	buffer_deinit(&fixture->mark);
	loop_close(fixture->loop);
}

static bool
add(struct fixture *fixture, uint8_t writer)
{
	struct batch_origin origin = {.writer = {writer}, .number = 5};
	struct buffer request = {0};
	bool is_added;

	script_request_add(&request,
	    &(struct script_request){.text = slice_of_string("return 1")});
	is_added =
	    scripts_add(fixture->scripts, &origin, buffer_slice(&request));
	buffer_deinit(&request);
	return is_added;
}

/* The log is applied, and the worker gets the next batch. */
static void
run(struct fixture *fixture)
{
	CU_ASSERT_TRUE(scripts_advance(fixture->scripts, 7, 7, true));
	turn(fixture, PATIENCE_MS);
	CU_ASSERT_PTR_NOT_NULL_FATAL(fixture->request);
}

/* The worker says that it returns ":1", and writes a key of that database. */
static void
answer(struct fixture *fixture, uint8_t database)
{
	struct script_result result = {.reply = slice_of_string(":1\r\n")};
	struct command command = {.op = COMMAND_PUT,
	    .database = database,
	    .key = slice_of_string("k")};
	struct batch_origin origin = {.writer = {1}, .number = 1};
	struct batch_builder batch = {0};
	struct buffer reply = {0};

	CU_ASSERT_TRUE(batch_builder_add(&batch, &command));
	batch_builder_end_group(&batch);
	script_result_add(&reply, &result);
	sized_append(&reply, batch_builder_finish(&batch, &origin, 0));
	ipc_request_reply(fixture->request, STATUS_OK, buffer_slice(&reply));
	fixture->request = NULL;
	turn(fixture, PATIENCE_MS);
	buffer_deinit(&reply);
	batch_builder_deinit(&batch);
}

/* The worker says that the script has only read. */
static void
answer_without_writes(struct fixture *fixture)
{
	struct script_result result = {.reply = slice_of_string(":1\r\n")};
	struct buffer reply = {0};

	script_result_add(&reply, &result);
	sized_append(&reply, SLICE_EMPTY);
	ipc_request_reply(fixture->request, STATUS_OK, buffer_slice(&reply));
	fixture->request = NULL;
	turn(fixture, PATIENCE_MS);
	buffer_deinit(&reply);
}

/* Takes the next one, of that writer; its commands, `count` of them. */
static void
take(struct fixture *fixture, uint8_t writer, struct command *commands,
    uint32_t count)
{
	struct batch_origin origin;
	struct batch_cursor cursor;
	struct batch batch;
	struct slice bytes;
	bool group_end;
	struct error err;

	CU_ASSERT_TRUE_FATAL(scripts_take(fixture->scripts, &origin, &bytes));
	ASSERT_OK(batch_decode(bytes, &batch, &err), &err);
	CU_ASSERT_EQUAL(origin.writer[0], writer);
	CU_ASSERT_EQUAL(batch.origin.writer[0], writer);
	CU_ASSERT_EQUAL(batch.origin.number, 5);
	CU_ASSERT_EQUAL(batch.group_count, 1);
	CU_ASSERT_EQUAL_FATAL(batch.command_count, count);
	cursor = batch_cursor_at_start(&batch);
	/* The commands' data is valid until the next batch is taken. */
	for (; batch_cursor_next(&cursor, commands, &group_end); commands++)
		if (commands->database == SYSTEM_DATABASE &&
		    commands->op == COMMAND_PUT) {
			buffer_clear(&fixture->mark, SIZE_MAX);
			buffer_append_slice(&fixture->mark, commands->value);
		}
}

/* The next one is to be proposed as it is. */
static void
take_nothing(struct fixture *fixture, uint8_t writer)
{
	struct batch_origin origin;
	struct slice batch;

	CU_ASSERT_TRUE_FATAL(scripts_take(fixture->scripts, &origin, &batch));
	CU_ASSERT_EQUAL(origin.writer[0], writer);
	CU_ASSERT_EQUAL(batch.size, 0);
}

static void
expect_end(struct fixture *fixture)
{
	struct batch_origin origin;
	struct slice batch;

	CU_ASSERT_FALSE(scripts_take(fixture->scripts, &origin, &batch));
	CU_ASSERT_FALSE(scripts_are_done(fixture->scripts));
}

static void
each_takes_effect_only_behind_the_one_before(void)
{
	struct fixture fixture;
	struct command first[3];
	struct command second[4];
	struct script_result result;
	struct slice reply;
	struct slice refusals;
	struct slice batch;
	struct error err;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 7, true));
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 7, false));
	run(&fixture);
	/* One that comes meanwhile goes with it. */
	CU_ASSERT_TRUE(add(&fixture, 2));
	answer(&fixture, 0);
	run(&fixture);
	answer(&fixture, 0);
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 7, true));
	CU_ASSERT_TRUE(scripts_are_done(fixture.scripts));
	/* So the worker lets the second see what the first has written. */
	CU_ASSERT_EQUAL_FATAL(buffer_size(&fixture.rounds), 16);
	CU_ASSERT_EQUAL(
	    memcmp(fixture.rounds.data, fixture.rounds.data + 8, 8), 0);
	take(&fixture, 1, first, 3);
	CU_ASSERT_EQUAL(first[0].op, COMMAND_PUT);
	CU_ASSERT_EQUAL(first[0].database, 0);
	CU_ASSERT_EQUAL(first[1].op, COMMAND_PUT);
	CU_ASSERT_EQUAL(first[1].database, SYSTEM_DATABASE);
	CU_ASSERT_EQUAL(first[2].op, COMMAND_CHECK);
	CU_ASSERT_EQUAL(first[2].flags, COMMAND_RETURN_OLD);
	/* Its return value is the reply, with nothing left to write. */
	reply = buffer_slice(&fixture.mark);
	ASSERT_OK(script_reply_check(reply, 1, &refusals, &err), &err);
	script_result_take(&reply, &result);
	CU_ASSERT_TRUE(slice_equal(result.reply, slice_of_string(":1\r\n")));
	script_batch_take(&reply, &batch);
	CU_ASSERT_EQUAL(batch.size, 0);
	take(&fixture, 2, second, 4);
	CU_ASSERT_EQUAL(second[0].op, COMMAND_DELETE);
	CU_ASSERT_EQUAL(second[0].flags, COMMAND_IF_PRESENT);
	/* The last one leaves no mark. */
	CU_ASSERT_EQUAL(second[3].op, COMMAND_DELETE);
	CU_ASSERT_EQUAL(second[3].flags, COMMAND_RETURN_OLD);
	expect_end(&fixture);
	tear_down(&fixture);
}

static void
a_table_that_the_worker_finds_damaged_is_reported(void)
{
	const struct script_result result = {.outcome = SCRIPT_AGAIN};
	struct buffer reply = {0};
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	run(&fixture);
	script_result_add(&reply, &result);
	script_reply_add_damage(&reply, 1, 77);
	ipc_request_reply(fixture.request, STATUS_OK, buffer_slice(&reply));
	for (unsigned i = 0; i < 3 && fixture.damaged_table == 0; i++)
		turn(&fixture, PATIENCE_MS);
	CU_ASSERT_EQUAL(fixture.damaged_table, 77);
	buffer_deinit(&reply);
	tear_down(&fixture);
}

static void
they_run_on_all_that_was_in_the_log(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_TRUE(scripts_advance(fixture.scripts, 6, 7, true));
	/* Entries appended since then do not matter. */
	CU_ASSERT_TRUE(scripts_advance(fixture.scripts, 6, 9, true));
	turn(&fixture, 10);
	CU_ASSERT_PTR_NULL(fixture.request);
	CU_ASSERT_TRUE(scripts_advance(fixture.scripts, 7, 9, true));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_PTR_NOT_NULL(fixture.request);
	tear_down(&fixture);
}

/* Entry 8 may be acknowledged already, by a follower that has applied it. */
static void
a_late_batch_sees_the_entries_before_its_arrival(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	run(&fixture);
	CU_ASSERT_TRUE(add(&fixture, 2));
	answer(&fixture, 0);
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 8, true));
	CU_ASSERT_TRUE_FATAL(scripts_are_done(fixture.scripts));
	take(&fixture, 1, (struct command[3]){0}, 3);
	expect_end(&fixture);
	CU_ASSERT_TRUE(scripts_advance(fixture.scripts, 7, 9, true));
	turn(&fixture, 10);
	CU_ASSERT_PTR_NULL(fixture.request);
	CU_ASSERT_TRUE(scripts_advance(fixture.scripts, 9, 9, true));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_PTR_NOT_NULL(fixture.request);
	tear_down(&fixture);
}

/* Runs a reader, a writer, a reader and a writer. The log then ends there. */
static void
run_readers_and_writers(struct fixture *fixture, uint64_t last)
{
	set_up(fixture, 1, PATIENCE_MS, PATIENCE_MS);
	for (uint8_t writer = 1; writer <= 4; writer++) {
		CU_ASSERT_TRUE(add(fixture, writer));
		run(fixture);
		if (writer % 2 == 0)
			answer(fixture, 0);
		else
			answer_without_writes(fixture);
	}
	CU_ASSERT_FALSE(scripts_advance(fixture->scripts, 7, last, true));
	take(fixture, 1, (struct command[2]){0}, 2);
	take(fixture, 2, (struct command[4]){0}, 4);
}

static void
a_reader_may_see_earlier_batches_of_its_round(void)
{
	struct fixture fixture;

	run_readers_and_writers(&fixture, 7);
	take(&fixture, 3, (struct command[3]){0}, 3);
	take(&fixture, 4, (struct command[4]){0}, 4);
	expect_end(&fixture);
	tear_down(&fixture);
}

/* It would have seen batch 2 without entry 8, which the log has before that. */
static void
a_reader_runs_again_if_an_entry_overtakes_its_round(void)
{
	struct fixture fixture;

	run_readers_and_writers(&fixture, 8);
	take_nothing(&fixture, 3);
	take_nothing(&fixture, 4);
	expect_end(&fixture);
	tear_down(&fixture);
}

static void
others_wait_only_so_long(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, 1, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_TRUE(scripts_advance(fixture.scripts, 6, 7, true));
	/* That is over, and then the time in which none is held back. */
	for (int i = 0; i < 2; i++) {
		turn(&fixture, PATIENCE_MS);
		CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 6, 7, true));
	}
	/* It runs even so. */
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 7, true));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_PTR_NOT_NULL_FATAL(fixture.request);
	answer(&fixture, 0);
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 7, true));
	CU_ASSERT_TRUE(scripts_are_done(fixture.scripts));
	tear_down(&fixture);
}

static void
a_worker_that_hangs_is_left(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, 50);
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_TRUE(add(&fixture, 2));
	run(&fixture);
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 7, true));
	CU_ASSERT_TRUE(scripts_are_done(fixture.scripts));
	take_nothing(&fixture, 1);
	take_nothing(&fixture, 2);
	expect_end(&fixture);
	/* No script waits for one that is not there; when it is, they run. */
	CU_ASSERT_FALSE(add(&fixture, 3));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 3));
	tear_down(&fixture);
}

static void
a_log_that_is_not_applied_is_not_waited_for(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, 50);
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_TRUE(scripts_advance(fixture.scripts, 6, 7, true));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 6, 7, true));
	CU_ASSERT_TRUE(scripts_are_done(fixture.scripts));
	take_nothing(&fixture, 1);
	expect_end(&fixture);
	tear_down(&fixture);
}

static void
a_worker_that_dies_takes_no_script_with_it(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	run(&fixture);
	answer(&fixture, 0);
	CU_ASSERT_TRUE(add(&fixture, 2));
	run(&fixture);
	ipc_server_close(fixture.worker);
	fixture.worker = NULL;
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_TRUE(scripts_are_done(fixture.scripts));
	/* The script that had already run is still used, and leaves no mark. */
	take(&fixture, 1, (struct command[3]){0}, 3);
	take_nothing(&fixture, 2);
	expect_end(&fixture);
	tear_down(&fixture);
}

static void
without_workers_none_is_taken(void)
{
	struct fixture fixture;

	set_up(&fixture, 0, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_FALSE(add(&fixture, 1));
	tear_down(&fixture);
}

static void
what_is_not_clients_data_is_not_written(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	run(&fixture);
	answer(&fixture, SYSTEM_DATABASE);
	take_nothing(&fixture, 1);
	tear_down(&fixture);
}

static void
who_leads_no_more_forgets_them(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	run(&fixture);
	scripts_forget(fixture.scripts);
	answer(&fixture, 0);
	CU_ASSERT_FALSE(scripts_advance(fixture.scripts, 7, 7, true));
	expect_end(&fixture);
	CU_ASSERT_TRUE(add(&fixture, 2));
	run(&fixture);
	tear_down(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_takes_effect_only_behind_the_one_before),
	    SUITE_CASE(a_table_that_the_worker_finds_damaged_is_reported),
	    SUITE_CASE(they_run_on_all_that_was_in_the_log),
	    SUITE_CASE(a_late_batch_sees_the_entries_before_its_arrival),
	    SUITE_CASE(a_reader_may_see_earlier_batches_of_its_round),
	    SUITE_CASE(a_reader_runs_again_if_an_entry_overtakes_its_round),
	    SUITE_CASE(others_wait_only_so_long),
	    SUITE_CASE(a_worker_that_hangs_is_left),
	    SUITE_CASE(a_log_that_is_not_applied_is_not_waited_for),
	    SUITE_CASE(a_worker_that_dies_takes_no_script_with_it),
	    SUITE_CASE(without_workers_none_is_taken),
	    SUITE_CASE(what_is_not_clients_data_is_not_written),
	    SUITE_CASE(who_leads_no_more_forgets_them),
	};

	return suite_run("scripts", cases, SUITE_COUNT(cases), argc, argv);
}
