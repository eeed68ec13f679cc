/*
 * test_sequencer - rounds on a worker that the test controls, and their
 * outcomes in a store.
 */
#include "common/sequencer/sequencer.h"

#include <stdio.h>
#include <string.h>

#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/ipc/ipc_server.h"
#include "common/loop/loop.h"
#include "common/os/path.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_message.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define PATIENCE_MS 20000
#define DATABASES 4
#define STAMP 77

struct fixture {
	struct loop *loop;
	struct loop_timer *patience;
	struct scratch scratch;
	struct memory_store *store;
	struct ipc_server *worker;
	struct ipc_request *request; /* that has no answer yet */
	uint64_t round; /* of the last request */
	uint32_t place; /* likewise */
	struct sequencer *sequencer;
	uint64_t damaged_table; /* the last one reported */
};

/* The worker's result for a script, which is a set of its own. */
struct set {
	const char *key; /* that it writes, or NULL */
	uint8_t database;
	bool has_conflict;
	bool publishes;
	bool depends; /* on this set: */
	uint32_t place;
	uint32_t script;
};

static const struct set writer = {.key = "k"};

static void
on_request(void *context, struct ipc_request *request, enum ipc_type type,
    struct slice payload)
{
	struct fixture *fixture = context;

	loop_stop(fixture->loop);
	if (type == IPC_DAMAGE) {
		CU_ASSERT_TRUE(u64_take(&payload, &fixture->damaged_table));
		ipc_request_reply(request, STATUS_OK, SLICE_EMPTY);
		return;
	}
	CU_ASSERT_EQUAL(type, IPC_SEQUENCE);
	CU_ASSERT_TRUE(u64_take(&payload, &fixture->round));
	CU_ASSERT_TRUE(u32_take(&payload, &fixture->place));
	fixture->request = request;
}

static void
stop_loop(void *context)
{
	struct fixture *fixture = context;

	loop_stop(fixture->loop);
}

/* Runs the loop until something happens. */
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
	struct sequencer_options options = {.worker_count = workers,
	    .databases = DATABASES,
	    .hold_ms = hold_ms,
	    .silence_ms = silence_ms,
	    .on_change = stop_loop,
	    .context = fixture};
	struct error err;

	*fixture = (struct fixture){
	    .loop = loop_create(), .store = memory_store_create()};
	fixture->patience =
	    loop_timer_create(fixture->loop, stop_loop, fixture);
	scratch_init(&fixture->scratch);
	snprintf(path, sizeof(path), "%s/script-0.sock", fixture->scratch.path);
	ASSERT_OK(
	    ipc_server_create(fixture->loop, &server, &fixture->worker, &err),
	    &err);
	options.runtime_directory = fixture->scratch.path;
	/* The worker's socket also serves as that of storaged. */
	options.storaged = path;
	fixture->sequencer = sequencer_create(fixture->loop, &options);
	if (workers > 0)
		turn(fixture, PATIENCE_MS);
}

static void
tear_down(struct fixture *fixture)
{
	sequencer_close(fixture->sequencer);
	ipc_server_close(fixture->worker);
	loop_timer_close(fixture->patience);
	scratch_deinit(&fixture->scratch);
	memory_store_close(fixture->store);
	loop_close(fixture->loop);
}

static bool
add_batch(struct fixture *fixture, uint8_t id, unsigned scripts,
    unsigned placeholders)
{
	const struct batch_origin origin = {
	    .writer = {id}, .number = 5, .answered = 4};
	struct batch_builder builder = {0};
	struct buffer request = {0};
	struct batch batch;
	struct error err;
	bool is_added;

	while (scripts-- > 0)
		script_request_add(&request,
		    &(struct script_request){.text = slice_of_string("1")});
	CU_ASSERT_TRUE(script_batch_add(&builder, buffer_slice(&request)));
	while (placeholders-- > 0)
		CU_ASSERT_TRUE(script_batch_add_placeholder(&builder));
	ASSERT_OK(batch_decode(batch_builder_finish(&builder, &origin, STAMP),
		      &batch, &err),
	    &err);
	is_added = sequencer_add(fixture->sequencer, &batch, fixture);
	buffer_deinit(&request);
	batch_builder_deinit(&builder);
	return is_added;
}

static bool
add(struct fixture *fixture, uint8_t id)
{
	return add_batch(fixture, id, 1, 0);
}

/* Returns true if other writes must wait. */
static bool
advance(struct fixture *fixture, uint64_t applied, uint64_t last)
{
	return sequencer_advance(fixture->sequencer, applied, last, true);
}

/* The log is applied, and the worker gets the next batch. */
static void
run(struct fixture *fixture, uint32_t place)
{
	CU_ASSERT_TRUE(advance(fixture, 7, 7));
	turn(fixture, PATIENCE_MS);
	CU_ASSERT_PTR_NOT_NULL_FATAL(fixture->request);
	CU_ASSERT_EQUAL(fixture->place, place);
}

static void
send_reply(struct fixture *fixture, enum status status, struct slice payload)
{
	ipc_request_reply(fixture->request, status, payload);
	fixture->request = NULL;
	turn(fixture, PATIENCE_MS);
}

static void
append_commit(struct buffer *reply, const struct set *set)
{
	const struct batch_origin origin = {.writer = {1}, .number = 1};
	struct batch_builder batch = {0};
	struct buffer key = {0};
	struct command command = script_dependency_encode(
	    script_set_id(set->place, set->script), &key);

	CU_ASSERT_TRUE(!set->depends || batch_builder_add(&batch, &command));
	if (set->key != NULL) {
		command = (struct command){.op = COMMAND_PUT,
		    .flags = set->has_conflict ? COMMAND_IF_PRESENT : 0,
		    .database = set->database,
		    .key = slice_of_string(set->key)};
		CU_ASSERT_TRUE(batch_builder_add(&batch, &command));
	}
	if (batch.end.command_count > 0)
		batch_builder_end_group(&batch);
	sized_append(reply,
	    batch.end.group_count > 0 ? batch_builder_finish(&batch, &origin, 0)
				      : SLICE_EMPTY);
	batch_builder_deinit(&batch);
	buffer_deinit(&key);
}

static void
append_notes(struct buffer *reply, const struct set *set)
{
	struct buffer notes = {0};

	if (set->publishes)
		script_publication_add(&notes,
		    &(struct script_publication){
			.channel = slice_of_string("news")});
	sized_append(reply, buffer_slice(&notes));
	buffer_deinit(&notes);
}

/* Each script returns ":1". */
static void
answer(struct fixture *fixture, const struct set *sets, uint32_t count)
{
	struct buffer reply = {0};

	for (uint32_t i = 0; i < count; i++)
		script_result_add(&reply,
		    &(struct script_result){
			.set = i, .reply = slice_of_string(":1\r\n")});
	for (uint32_t i = 0; i < count; i++)
		append_commit(&reply, &sets[i]);
	for (uint32_t i = 0; i < count; i++)
		append_notes(&reply, &sets[i]);
	send_reply(fixture, STATUS_OK, buffer_slice(&reply));
	buffer_deinit(&reply);
}

/*
 * Appends "r" if the group returns a valid reply, and then for each set: "g" it
 * has a group, "c" it is contended, "G" both, "." neither.
 */
static void
describe_reply(const struct reply_group *group, struct reply_cursor results,
    uint32_t count, struct buffer *out)
{
	struct script_result result;
	struct slice refusals;
	struct slice commit;
	struct slice reply;
	struct error err;

	if (!script_batch_reply(group, results, &reply)) {
		buffer_append_byte(
		    out, script_batch_is_untouched(group) ? 'u' : 'f');
		return;
	}
	ASSERT_OK(script_reply_check(reply, count, &refusals, &err), &err);
	buffer_append_byte(out, 'r');
	for (uint32_t i = 0; i < count; i++) {
		script_result_take(&reply, &result);
		CU_ASSERT_TRUE(
		    slice_equal(result.reply, slice_of_string(":1\r\n")));
	}
	for (uint32_t i = 0; i < count; i++) {
		script_batch_take(&reply, &commit);
		buffer_append_byte(out, (uint8_t) ".gcG"[commit.data[0]]);
	}
}

/*
 * Takes the next batch, and applies it. `wanted` describes its first group:
 * "u" untouched, "f" failed, or as describe_reply() does. For each further
 * group it has "+" if that was applied, and otherwise "-".
 */
static void
expect_batch(
    struct fixture *fixture, uint8_t id, uint32_t scripts, const char *wanted)
{
	struct batch_builder builder = {0};
	struct sequenced_batch taken;
	struct reply_cursor results;
	struct buffer found = {0};
	struct reply_group group;
	struct batch batch;
	struct reply reply;
	struct error err;

	CU_ASSERT_TRUE_FATAL(sequencer_take(fixture->sequencer, &taken));
	ASSERT_OK(batch_decode(taken.bytes, &batch, &err), &err);
	CU_ASSERT_PTR_EQUAL(taken.owner, fixture);
	CU_ASSERT_EQUAL(batch.origin.writer[0], id);
	CU_ASSERT_EQUAL(batch.origin.number, 5);
	CU_ASSERT_EQUAL(batch.stamp_ms, STAMP);
	CU_ASSERT_EQUAL(batch.group_count, taken.original->group_count);
	batch_builder_add_groups(&builder, &batch, 0, batch.group_count);
	reply = memory_store_write(fixture->store, &builder);
	results = reply_cursor_at_start(&reply);
	CU_ASSERT_TRUE_FATAL(reply_cursor_next_group(&results, &group));
	describe_reply(&group, results, scripts, &found);
	while (reply_cursor_next_group(&results, &group))
		buffer_append_byte(
		    &found, group.result == GROUP_APPLIED ? '+' : '-');
	buffer_append_byte(&found, '\0');
	if (strcmp((const char *)found.data, wanted) != 0)
		printf("%s instead of %s\n", (const char *)found.data, wanted);
	CU_ASSERT_STRING_EQUAL(found.data, wanted);
	buffer_deinit(&found);
	batch_builder_deinit(&builder);
}

static void
expect_end(struct fixture *fixture)
{
	struct sequenced_batch taken;

	CU_ASSERT_TRUE(sequencer_is_done(fixture->sequencer));
	CU_ASSERT_FALSE(sequencer_take(fixture->sequencer, &taken));
	sequencer_release(fixture->sequencer);
	CU_ASSERT_FALSE(sequencer_has_round(fixture->sequencer));
}

static void
waiting_batches_run_in_one_round(void)
{
	struct fixture fixture;
	uint64_t round;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_FALSE(sequencer_advance(fixture.sequencer, 7, 7, false));
	run(&fixture, 0);
	round = fixture.round;
	/* One that arrives meanwhile joins it. */
	CU_ASSERT_TRUE(add(&fixture, 2));
	answer(&fixture, &writer, 1);
	run(&fixture, 1);
	CU_ASSERT_EQUAL(fixture.round, round);
	answer(&fixture, &(struct set){.key = "k", .depends = true}, 1);
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	expect_batch(&fixture, 1, 1, "rc");
	expect_batch(&fixture, 2, 1, "rc");
	expect_end(&fixture);
	/* The mark of that round does not serve the next. */
	CU_ASSERT_TRUE(add(&fixture, 1) && add(&fixture, 2));
	run(&fixture, 0);
	answer(&fixture, &(struct set){.key = "x", .has_conflict = true}, 1);
	run(&fixture, 1);
	answer(&fixture, &(struct set){.key = "k", .depends = true}, 1);
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	expect_batch(&fixture, 1, 1, "f");
	expect_batch(&fixture, 2, 1, "f");
	tear_down(&fixture);
}

static void
a_failing_set_fails_only_those_that_depend_on_it(void)
{
	static const struct set first[] = {{.key = "a", .has_conflict = true},
	    {.key = "b"}, {.key = "c", .database = SYSTEM_DATABASE}, {0}};
	static const struct set second[] = {{.key = "a", .depends = true},
	    {.key = "b", .depends = true, .script = 1},
	    {.depends = true, .script = 2}, {.key = "d"}};
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add_batch(&fixture, 1, 4, 4));
	CU_ASSERT_TRUE(add_batch(&fixture, 2, 4, 5));
	run(&fixture, 0);
	answer(&fixture, first, 4);
	run(&fixture, 1);
	answer(&fixture, second, 4);
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	expect_batch(&fixture, 1, 4, "rGGG.-+--");
	expect_batch(&fixture, 2, 4, "rGGGg-+-+-");
	expect_end(&fixture);
	tear_down(&fixture);
}

/* As in the batches of release 0.7.0. */
static void
sets_without_placeholders_share_the_first_group(void)
{
	static const struct set sets[] = {{.key = "a"}, {.key = "b"}};
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	for (uint8_t i = 0; i < 2; i++) {
		CU_ASSERT_TRUE(add_batch(&fixture, i + 1, 2, i));
		run(&fixture, i);
		answer(&fixture, sets, 2);
	}
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	expect_batch(&fixture, 1, 2, "r..");
	expect_batch(&fixture, 2, 2, "r..-");
	tear_down(&fixture);
}

static void
only_the_databases_of_clients_are_written(void)
{
	static const uint8_t databases[] = {
	    DATABASES - 1, DATABASES, SYSTEM_DATABASE};
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	for (size_t i = 0; i < SUITE_COUNT(databases); i++) {
		CU_ASSERT_TRUE(add(&fixture, 1));
		run(&fixture, 0);
		answer(&fixture,
		    &(struct set){.key = "k", .database = databases[i]}, 1);
		CU_ASSERT_FALSE(advance(&fixture, 7, 7));
		expect_batch(&fixture, 1, 1, i == 0 ? "r." : "u");
		expect_end(&fixture);
	}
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
	run(&fixture, 0);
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
	CU_ASSERT_TRUE(advance(&fixture, 6, 7));
	/* Entries appended since then do not matter. */
	CU_ASSERT_TRUE(advance(&fixture, 6, 9));
	turn(&fixture, 10);
	CU_ASSERT_PTR_NULL(fixture.request);
	CU_ASSERT_TRUE(advance(&fixture, 7, 9));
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
	run(&fixture, 0);
	CU_ASSERT_TRUE(add(&fixture, 2));
	answer(&fixture, &writer, 1);
	CU_ASSERT_FALSE(advance(&fixture, 7, 8));
	expect_batch(&fixture, 1, 1, "r.");
	expect_end(&fixture);
	CU_ASSERT_TRUE(advance(&fixture, 7, 9));
	turn(&fixture, 10);
	CU_ASSERT_PTR_NULL(fixture.request);
	CU_ASSERT_TRUE(advance(&fixture, 9, 9));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_PTR_NOT_NULL(fixture.request);
	tear_down(&fixture);
}

static void
a_batch_that_cannot_continue_a_round_begins_the_next(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1) && add(&fixture, 2));
	run(&fixture, 0);
	answer(&fixture, &writer, 1);
	run(&fixture, 1);
	send_reply(&fixture, STATUS_CONFLICT, SLICE_EMPTY);
	expect_batch(&fixture, 1, 1, "r.");
	expect_end(&fixture);
	run(&fixture, 0);
	answer(&fixture, &writer, 1);
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	expect_batch(&fixture, 2, 1, "r.");
	tear_down(&fixture);
}

static void
others_wait_only_so_long(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, 1, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_TRUE(advance(&fixture, 6, 7));
	/* The hold ends, and then the time in which none is held back. */
	for (int i = 0; i < 2; i++) {
		turn(&fixture, PATIENCE_MS);
		CU_ASSERT_FALSE(advance(&fixture, 6, 7));
	}
	/* It runs even so. */
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_PTR_NOT_NULL_FATAL(fixture.request);
	answer(&fixture, &writer, 1);
	CU_ASSERT_FALSE(advance(&fixture, 7, 7));
	expect_batch(&fixture, 1, 1, "r.");
	tear_down(&fixture);
}

/* Two batches are queued, and the worker has the first. */
static void
expect_worker_is_left(struct fixture *fixture)
{
	CU_ASSERT_FALSE(advance(fixture, 7, 7));
	expect_batch(fixture, 1, 1, "u");
	expect_batch(fixture, 2, 1, "u");
	expect_end(fixture);
	/* No script waits for the new connection. */
	CU_ASSERT_FALSE(add(fixture, 3));
	turn(fixture, PATIENCE_MS);
	CU_ASSERT_TRUE(add(fixture, 3));
}

static void
a_worker_that_hangs_is_left(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, 50);
	CU_ASSERT_TRUE(add(&fixture, 1) && add(&fixture, 2));
	run(&fixture, 0);
	turn(&fixture, PATIENCE_MS);
	expect_worker_is_left(&fixture);
	tear_down(&fixture);
}

static void
a_worker_with_a_slow_script_is_left(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1) && add(&fixture, 2));
	run(&fixture, 0);
	send_reply(&fixture, STATUS_BUSY, SLICE_EMPTY);
	expect_worker_is_left(&fixture);
	tear_down(&fixture);
}

static void
an_aborted_round_returns_all_batches(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1) && add(&fixture, 2));
	run(&fixture, 0);
	sequencer_abort(fixture.sequencer);
	expect_worker_is_left(&fixture);
	tear_down(&fixture);
}

static void
a_log_that_is_not_applied_is_not_waited_for(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, 50);
	CU_ASSERT_TRUE(add(&fixture, 1));
	CU_ASSERT_TRUE(advance(&fixture, 6, 7));
	turn(&fixture, PATIENCE_MS);
	CU_ASSERT_FALSE(advance(&fixture, 6, 7));
	expect_batch(&fixture, 1, 1, "u");
	expect_end(&fixture);
	tear_down(&fixture);
}

static void
a_worker_that_dies_takes_no_script_with_it(void)
{
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add(&fixture, 1) && add_batch(&fixture, 2, 1, 1));
	run(&fixture, 0);
	answer(&fixture, &writer, 1);
	run(&fixture, 1);
	ipc_server_close(fixture.worker);
	fixture.worker = NULL;
	turn(&fixture, PATIENCE_MS);
	expect_batch(&fixture, 1, 1, "r.");
	expect_batch(&fixture, 2, 1, "u-");
	expect_end(&fixture);
	tear_down(&fixture);
}

static void
a_batch_that_publishes_ends_its_round(void)
{
	const struct set sets[] = {{0}, {.key = "k", .publishes = true}};
	struct fixture fixture;

	set_up(&fixture, 1, PATIENCE_MS, PATIENCE_MS);
	CU_ASSERT_TRUE(add_batch(&fixture, 1, 2, 0));
	CU_ASSERT_TRUE(add(&fixture, 2));
	run(&fixture, 0);
	answer(&fixture, sets, 2);
	CU_ASSERT_TRUE_FATAL(sequencer_is_done(fixture.sequencer));
	expect_batch(&fixture, 1, 2, "r..");
	expect_end(&fixture);
	run(&fixture, 0);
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

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(waiting_batches_run_in_one_round),
	    SUITE_CASE(a_failing_set_fails_only_those_that_depend_on_it),
	    SUITE_CASE(sets_without_placeholders_share_the_first_group),
	    SUITE_CASE(only_the_databases_of_clients_are_written),
	    SUITE_CASE(a_table_that_the_worker_finds_damaged_is_reported),
	    SUITE_CASE(they_run_on_all_that_was_in_the_log),
	    SUITE_CASE(a_late_batch_sees_the_entries_before_its_arrival),
	    SUITE_CASE(a_batch_that_cannot_continue_a_round_begins_the_next),
	    SUITE_CASE(a_batch_that_publishes_ends_its_round),
	    SUITE_CASE(others_wait_only_so_long),
	    SUITE_CASE(a_worker_that_hangs_is_left),
	    SUITE_CASE(a_worker_with_a_slow_script_is_left),
	    SUITE_CASE(an_aborted_round_returns_all_batches),
	    SUITE_CASE(a_log_that_is_not_applied_is_not_waited_for),
	    SUITE_CASE(a_worker_that_dies_takes_no_script_with_it),
	    SUITE_CASE(without_workers_none_is_taken),
	};

	return suite_run("sequencer", cases, SUITE_COUNT(cases), argc, argv);
}
