/* test_script_round - scripts on an in-memory store, and their writes. */
#include "workers/script/script_round.h"

#include <stdio.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/protocols/workers/script_counts.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_message.h"
#include "common/pubsub/subscription_reader.h"
#include "common/protocols/access/rights.h"
#include "common/protocols/access/user.h"
#include "frontend/core/call/tcp_call.h"
#include "workers/script/interpreter.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

static const struct tcp_server server = {.databases = 16,
    .key_bytes_max = 65535,
    .value_bytes_max = 1 << 20,
    .payload_bytes_max = 1 << 20};

struct fixture {
	struct memory_store *store;
	struct script_round *round;
	struct subscription_reader *subscriptions;
	struct buffer scripts;
	struct buffer reply;
	struct slice refusals;
	uint32_t count;
	enum script_round_kind kind; /* of the next round */
};

/* The memory store has no position of its own. */
static struct snapshot_position position;

static struct snapshot_position
read_position(void *context)
{
	return position;
}

static void
set_up(struct fixture *fixture)
{
	struct tcp_store reads;

	*fixture = (struct fixture){.store = memory_store_create()};
	reads = memory_store_reads(fixture->store);
	reads.position = read_position;
	fixture->subscriptions = subscription_reader_create("/nonexistent", 1);
	fixture->round =
	    script_round_create(&reads, &server, fixture->subscriptions);
}

static void
tear_down(struct fixture *fixture)
{
	script_round_close(fixture->round);
	subscription_reader_close(fixture->subscriptions);
	memory_store_close(fixture->store);
	buffer_deinit(&fixture->scripts);
	buffer_deinit(&fixture->reply);
}

static void
add(struct fixture *fixture, uint32_t client, const char *text)
{
	struct script_request request = {
	    .client = client, .text = slice_of_string(text)};

	script_request_add(&fixture->scripts, &request);
	fixture->count++;
}

/* Runs what was added; the batches follow the results in `reply`. */
static struct slice
run(struct fixture *fixture)
{
	struct error err;

	buffer_clear(&fixture->reply, SIZE_MAX);
	CU_ASSERT_EQUAL_FATAL(
	    script_round_run(fixture->round, buffer_slice(&fixture->scripts),
		fixture->kind, 1000000, &fixture->reply),
	    SCRIPT_ROUND_DONE);
	if (fixture->kind == SCRIPT_ROUND_FIRST)
		fixture->kind = SCRIPT_ROUND_NEXT;
	buffer_clear(&fixture->scripts, SIZE_MAX);
	ASSERT_OK(script_reply_check(buffer_slice(&fixture->reply),
		      fixture->count, &fixture->refusals, &err),
	    &err);
	fixture->count = 0;
	return buffer_slice(&fixture->reply);
}

/* Applies a batch; what became of its group. */
static enum group_result
apply(struct fixture *fixture, struct slice bytes)
{
	struct batch_builder builder = {0};
	struct batch batch;
	struct batch_cursor cursor;
	struct command command;
	bool group_end;
	struct reply reply;
	struct reply_cursor results;
	struct reply_group group;
	struct error err;

	ASSERT_OK(batch_decode(bytes, &batch, &err), &err);
	CU_ASSERT_EQUAL(batch.group_count, 1);
	cursor = batch_cursor_at_start(&batch);
	while (batch_cursor_next(&cursor, &command, &group_end))
		CU_ASSERT_TRUE(batch_builder_add(&builder, &command));
	batch_builder_end_group(&builder);
	reply = memory_store_write(fixture->store, &builder);
	results = reply_cursor_at_start(&reply);
	CU_ASSERT_TRUE(reply_cursor_next_group(&results, &group));
	batch_builder_deinit(&builder);
	return group.result;
}

/* The next result: done, with this reply. Returns its set. */
static uint32_t
expect(struct slice *reply, const char *wanted)
{
	struct script_result result;

	script_result_take(reply, &result);
	CU_ASSERT_EQUAL(result.outcome, SCRIPT_DONE);
	if (!slice_equal(result.reply, slice_of_string(wanted)))
		printf("%.*s instead of %s\n", (int)result.reply.size,
		    (const char *)result.reply.data, wanted);
	CU_ASSERT_TRUE(slice_equal(result.reply, slice_of_string(wanted)));
	return result.set;
}

static void
each_sees_what_those_before_it_wrote(void)
{
	struct fixture fixture;
	struct slice reply;
	struct slice batch;

	set_up(&fixture);
	add(&fixture, 1, "return redis.call('incr', 'n')");
	add(&fixture, 2, "return redis.call('incr', 'n')");
	add(&fixture, 3, "return redis.call('set', 'other', 'x')");
	reply = run(&fixture);
	CU_ASSERT_EQUAL(expect(&reply, ":1\r\n"), 0);
	CU_ASSERT_EQUAL(expect(&reply, ":2\r\n"), 0);
	CU_ASSERT_EQUAL(expect(&reply, "+OK\r\n"), 1);
	script_batch_take(&reply, &batch);
	CU_ASSERT_EQUAL(apply(&fixture, batch), GROUP_APPLIED);
	/* It was absent when they ran, and is not now. */
	CU_ASSERT_EQUAL(apply(&fixture, batch), GROUP_CONDITION_FAILED);
	add(&fixture, 1, "return redis.call('get', 'n')");
	reply = run(&fixture);
	expect(&reply, "$1\r\n2\r\n");
	script_batch_take(&reply, &batch);
	CU_ASSERT_EQUAL(batch.size, 0);
	tear_down(&fixture);
}

/* Copies the batch of a round with one set, whose first reply is this. */
static struct buffer
run_one(struct fixture *fixture, const char *text, const char *wanted)
{
	struct buffer copy = {0};
	struct slice reply;
	struct slice batch;

	add(fixture, 1, text);
	reply = run(fixture);
	expect(&reply, wanted);
	script_batch_take(&reply, &batch);
	buffer_append_slice(&copy, batch);
	return copy;
}

/* Writes the mark that a sequencer adds to the commit of that set. */
static void
mark_set(struct fixture *fixture, uint32_t place, uint32_t script)
{
	struct batch_builder builder = {0};
	struct buffer key = {0};
	struct command mark =
	    script_dependency_encode(script_set_id(place, script), &key);

	mark.op = COMMAND_PUT;
	mark.flags = 0;
	CU_ASSERT_TRUE(batch_builder_add(&builder, &mark));
	batch_builder_end_group(&builder);
	(void)memory_store_write(fixture->store, &builder);
	batch_builder_deinit(&builder);
	buffer_deinit(&key);
}

static bool
applies(struct fixture *fixture, const struct buffer *batch)
{
	return apply(fixture, buffer_slice(batch)) == GROUP_APPLIED;
}

static void
expect_refusal(struct fixture *fixture, const char *text)
{
	add(fixture, 1, text);
	buffer_clear(&fixture->reply, SIZE_MAX);
	CU_ASSERT_EQUAL(
	    script_round_run(fixture->round, buffer_slice(&fixture->scripts),
		SCRIPT_ROUND_NEXT, 1000000, &fixture->reply),
	    SCRIPT_ROUND_REFUSED);
	CU_ASSERT_EQUAL(buffer_size(&fixture->reply), 0);
	buffer_clear(&fixture->scripts, SIZE_MAX);
	fixture->count = 0;
	fixture->kind = SCRIPT_ROUND_FIRST;
}

/* The store has nothing of it yet: all that was written is in the batches. */
static void
a_continued_round_sees_what_the_last_one_wrote(void)
{
	static const char add_one[] = "redis.call('get', 'guard') "
				      "return redis.call('incr', 'n')";
	struct fixture fixture;
	struct buffer batches[4];

	set_up(&fixture);
	memory_store_put(
	    fixture.store, slice_of_string("guard"), slice_of_string("1"));
	fixture.kind = SCRIPT_ROUND_FIRST;
	batches[0] = run_one(&fixture, add_one, ":1\r\n");
	batches[1] = run_one(&fixture, add_one, ":2\r\n");
	batches[2] = run_one(&fixture,
	    "redis.call('get', 'guard') return redis.call('get', 'n')",
	    "$1\r\n2\r\n");
	batches[3] = run_one(&fixture,
	    "redis.call('del', 'n') return redis.call('exists', 'n')",
	    ":0\r\n");
	CU_ASSERT_TRUE(applies(&fixture, &batches[0]));
	CU_ASSERT_FALSE(applies(&fixture, &batches[1]));
	mark_set(&fixture, 0, 0);
	CU_ASSERT_TRUE(applies(&fixture, &batches[1]));
	/* A reader depends on the last writer, and nothing depends on it. */
	CU_ASSERT_FALSE(applies(&fixture, &batches[2]));
	CU_ASSERT_FALSE(applies(&fixture, &batches[3]));
	mark_set(&fixture, 1, 0);
	CU_ASSERT_TRUE(applies(&fixture, &batches[2]));
	/* The store's original value is a condition of each that read it. */
	memory_store_put(
	    fixture.store, slice_of_string("guard"), slice_of_string("1"));
	CU_ASSERT_FALSE(applies(&fixture, &batches[1]));
	CU_ASSERT_FALSE(applies(&fixture, &batches[2]));
	CU_ASSERT_TRUE(applies(&fixture, &batches[3]));
	for (size_t i = 0; i < SUITE_COUNT(batches); i++)
		buffer_deinit(&batches[i]);
	tear_down(&fixture);
}

static void
a_set_depends_only_on_the_writers_of_its_keys(void)
{
	struct fixture fixture;
	struct buffer batches[3];

	set_up(&fixture);
	fixture.kind = SCRIPT_ROUND_FIRST;
	add(&fixture, 1, "return redis.call('incr', 'a')");
	add(&fixture, 2, "return redis.call('incr', 'b')");
	(void)run(&fixture);
	batches[0] =
	    run_one(&fixture, "return redis.call('incr', 'c')", ":1\r\n");
	batches[1] =
	    run_one(&fixture, "return redis.call('incr', 'b')", ":2\r\n");
	batches[2] =
	    run_one(&fixture, "return #redis.call('keys', '*')", ":3\r\n");
	CU_ASSERT_TRUE(applies(&fixture, &batches[0]));
	mark_set(&fixture, 0, 1);
	CU_ASSERT_TRUE(applies(&fixture, &batches[1]));
	/* A scan has seen the keys of all. */
	mark_set(&fixture, 1, 0);
	mark_set(&fixture, 2, 0);
	CU_ASSERT_FALSE(applies(&fixture, &batches[2]));
	mark_set(&fixture, 0, 0);
	CU_ASSERT_TRUE(applies(&fixture, &batches[2]));
	for (size_t i = 0; i < SUITE_COUNT(batches); i++)
		buffer_deinit(&batches[i]);
	tear_down(&fixture);
}

/* A replayed RPUSH would create the list again, without its deadline. */
static void
a_carried_key_that_expires_before_the_commit_fails_it(void)
{
	struct fixture fixture;
	struct buffer batches[2];

	set_up(&fixture);
	fixture.kind = SCRIPT_ROUND_FIRST;
	batches[0] = run_one(&fixture,
	    "for i = 1, 9000 do redis.call('rpush', 'l', 1e9 + i) end "
	    "return redis.call('pexpire', 'l', 5)",
	    ":1\r\n");
	batches[1] = run_one(
	    &fixture, "return redis.call('rpush', 'l', 0)", ":9001\r\n");
	memory_store_set_now(fixture.store, 1000010);
	CU_ASSERT_TRUE(applies(&fixture, &batches[0]));
	mark_set(&fixture, 0, 0);
	CU_ASSERT_FALSE(applies(&fixture, &batches[1]));
	for (size_t i = 0; i < SUITE_COUNT(batches); i++)
		buffer_deinit(&batches[i]);
	tear_down(&fixture);
}

static void
some_rounds_cannot_be_continued(void)
{
	static const char aborted[] =
	    "redis.call('set', 'k', 'x') redis.pcall('set', '', 1)";
	static const char *const firsts[] = {"redis.call('flushall')", aborted};
	struct fixture fixture;

	set_up(&fixture);
	/* A frontend's round keeps no writes. */
	add(&fixture, 1, "return 1");
	(void)run(&fixture);
	expect_refusal(&fixture, "return 1");
	for (size_t i = 0; i < SUITE_COUNT(firsts); i++) {
		add(&fixture, 1, firsts[i]);
		(void)run(&fixture);
		expect_refusal(&fixture, "return 1");
	}
	add(&fixture, 1, "return 1");
	(void)run(&fixture);
	expect_refusal(&fixture, aborted);
	/* The snapshot may have other parts of the collection now. */
	add(&fixture, 1,
	    "for i = 1, 9000 do redis.call('rpush', 'l', 1e9 + i) end");
	(void)run(&fixture);
	position.sequence++;
	expect_refusal(&fixture, "return 1");
	tear_down(&fixture);
}

static void
those_of_one_client_hang_together(void)
{
	struct fixture fixture;
	struct slice reply;

	set_up(&fixture);
	add(&fixture, 1, "return redis.call('set', 'a', 1)");
	add(&fixture, 1, "return 5");
	add(&fixture, 2, "return 6");
	reply = run(&fixture);
	CU_ASSERT_EQUAL(expect(&reply, "+OK\r\n"), 0);
	CU_ASSERT_EQUAL(expect(&reply, ":5\r\n"), 0);
	CU_ASSERT_EQUAL(expect(&reply, ":6\r\n"), 1);
	tear_down(&fixture);
}

/* A key that is read but not written is a condition, too. */
static void
a_group_hangs_on_all_that_was_read(void)
{
	struct fixture fixture;
	struct slice reply;
	struct slice batch;

	set_up(&fixture);
	memory_store_put(
	    fixture.store, slice_of_string("guard"), slice_of_string("1"));
	add(&fixture, 1,
	    "if redis.call('get', 'guard') == '1' then "
	    "return redis.call('set', 'a', 1) end");
	reply = run(&fixture);
	expect(&reply, "+OK\r\n");
	script_batch_take(&reply, &batch);
	memory_store_put(
	    fixture.store, slice_of_string("guard"), slice_of_string("1"));
	CU_ASSERT_EQUAL(apply(&fixture, batch), GROUP_CONDITION_FAILED);
	tear_down(&fixture);
}

/* A lock that is taken and released leaves no trace. */
static void
what_is_as_it_was_is_not_written(void)
{
	struct fixture fixture;
	struct slice reply;
	struct slice batch;

	set_up(&fixture);
	fixture.kind = SCRIPT_ROUND_FIRST;
	add(&fixture, 1, "return redis.call('set', 'lock', 'me', 'nx')");
	add(&fixture, 1, "return redis.call('del', 'lock')");
	reply = run(&fixture);
	expect(&reply, "+OK\r\n");
	expect(&reply, ":1\r\n");
	script_batch_take(&reply, &batch);
	CU_ASSERT_EQUAL(batch.size, 0);
	/* Another client takes it: a continued round must see that. */
	memory_store_put(
	    fixture.store, slice_of_string("lock"), slice_of_string("other"));
	add(&fixture, 1, "return redis.call('set', 'lock', 'me', 'nx')");
	reply = run(&fixture);
	expect(&reply, "$-1\r\n");
	fixture.kind = SCRIPT_ROUND_ALONE;
	/* One that was there is deleted. */
	add(&fixture, 1, "redis.call('set', 'lock', 'me')");
	add(&fixture, 1, "return redis.call('del', 'lock')");
	reply = run(&fixture);
	expect(&reply, "$-1\r\n");
	expect(&reply, ":1\r\n");
	script_batch_take(&reply, &batch);
	CU_ASSERT_EQUAL(apply(&fixture, batch), GROUP_APPLIED);
	add(&fixture, 1, "return redis.call('exists', 'lock')");
	reply = run(&fixture);
	expect(&reply, ":0\r\n");
	tear_down(&fixture);
}

/* A key that was absent is watched, and a script before that writes it. */
static void
a_watched_key_is_as_it_was_or_nothing_is_done(void)
{
	static const char *const names[] = {"other", "lock"};

	for (size_t i = 0; i < SUITE_COUNT(names); i++) {
		struct script_request request = {
		    .client = 2, .is_multi = true, .argument_count = 1};
		struct buffer watched = {0};
		struct buffer watches = {0};
		struct buffer commands = {0};
		struct fixture fixture;
		struct slice reply;

		set_up(&fixture);
		add(&fixture, 1, "return redis.call('set', 'lock', 1)");
		buffer_append_byte(&watched, 0);
		u64_append(&watched, 0);
		buffer_append_slice(&watched, slice_of_string(names[i]));
		sized_append(&watches, buffer_slice(&watched));
		u32_append(&commands, 2);
		sized_append(&commands, slice_of_string("incr"));
		sized_append(&commands, slice_of_string("n"));
		request.arguments = buffer_slice(&watches);
		request.text = buffer_slice(&commands);
		script_request_add(&fixture.scripts, &request);
		fixture.count++;
		reply = run(&fixture);
		expect(&reply, "+OK\r\n");
		expect(&reply, i == 0 ? "*1\r\n:1\r\n" : "*-1\r\n");
		buffer_deinit(&watched);
		buffer_deinit(&watches);
		buffer_deinit(&commands);
		tear_down(&fixture);
	}
}

/* The same script on both has the same reply. */
static void
compare(struct fixture *one, struct fixture *other, const char *text)
{
	struct script_result result;
	struct slice reply;
	char wanted[1024];

	add(one, 1, text);
	reply = run(one);
	script_result_take(&reply, &result);
	snprintf(wanted, sizeof(wanted), "%.*s", (int)result.reply.size,
	    (const char *)result.reply.data);
	add(other, 1, text);
	reply = run(other);
	expect(&reply, wanted);
}

#define MODEL_KEYS 6
#define MODEL_STEPS 400

/*
 * Scripts of random commands, and the same commands one by one on another
 * store: both have the same replies, and the same keys at the end.
 */
static void
a_script_does_what_its_commands_do(void)
{
	static const char *const commands[] = {
	    "return redis.call('set', 'k%u', '%u')",
	    "return redis.pcall('incrby', 'k%u', %u)",
	    "return redis.call('del', 'k%u', 'k%u')",
	    "return redis.call('get', 'k%u') or %u",
	    "return redis.call('append', 'k%u', '%u')",
	    "return redis.call('copy', 'k%u', 'k%u')",
	    "return redis.call('dbsize')",
	    "return redis.call('flushdb')",
	    "return #redis.call('keys', '*')",
	    "return redis.call('expire', 'k%u', %u)",
	    "return redis.call('setnx', 'k%u', %u)",
	};
	struct fixture together;
	struct fixture alone;
	struct rng rng;

	set_up(&together);
	set_up(&alone);
	rng = rng_seeded(suite_seed());
	for (unsigned step = 0; step < MODEL_STEPS; step++) {
		char texts[8][128];
		unsigned count = 1 + (unsigned)rng_below(&rng, 8);
		struct slice reply;
		struct slice batch;

		for (unsigned i = 0; i < count; i++) {
			snprintf(texts[i], sizeof(texts[i]),
			    commands[rng_below(&rng, SUITE_COUNT(commands))],
			    (unsigned)rng_below(&rng, MODEL_KEYS),
			    (unsigned)rng_below(&rng, MODEL_KEYS));
			add(&together, 1, texts[i]);
		}
		reply = run(&together);
		for (unsigned i = 0; i < count; i++) {
			struct script_result result;
			char wanted[256];
			struct slice one;

			add(&alone, 1, texts[i]);
			one = run(&alone);
			script_result_take(&one, &result);
			snprintf(wanted, sizeof(wanted), "%.*s",
			    (int)result.reply.size,
			    (const char *)result.reply.data);
			script_batch_take(&one, &batch);
			if (batch.size > 0)
				CU_ASSERT_EQUAL(
				    apply(&alone, batch), GROUP_APPLIED);
			expect(&reply, wanted);
		}
		script_batch_take(&reply, &batch);
		if (batch.size > 0)
			CU_ASSERT_EQUAL(apply(&together, batch), GROUP_APPLIED);
	}
	compare(&together, &alone,
	    "return redis.call('mget', 'k0', 'k1', 'k2', 'k3', 'k4', 'k5')");
	tear_down(&together);
	tear_down(&alone);
}

/* As many as Lua passes to any function, and Redis takes. */
static void
a_command_has_up_to_8000_arguments(void)
{
	struct fixture fixture;
	struct slice reply;

	set_up(&fixture);
	add(&fixture, 1,
	    "local keys = {} for i = 1, 7999 do keys[i] = i end "
	    "redis.call('set', 7999, 'x') "
	    "return redis.call('del', unpack(keys))");
	reply = run(&fixture);
	expect(&reply, ":1\r\n");
	tear_down(&fixture);
}

static void
expect_only_counts(struct slice notes)
{
	struct script_refusal note;

	while (script_refusal_take(&notes, &note))
		CU_ASSERT_EQUAL(note.access, SCRIPT_COUNTS);
}

static void
what_its_user_may_not_do_is_told(void)
{
	struct fixture fixture;
	struct script_request request = {.client = 2,
	    .is_limited = true,
	    .text = slice_of_string("redis.pcall('incr', 'a') "
				    "redis.pcall('get', 'b') "
				    "return redis.acl_check_cmd('del', 'a')")};
	struct user *user = user_create();
	struct buffer bytes = {0};
	struct script_refusal refusal;
	struct slice reply;
	struct slice list;
	struct error err;

	set_up(&fixture);
	ASSERT_OK(user_apply(user, slice_of_string("+get"), &err), &err);
	ASSERT_OK(user_apply(user, slice_of_string("~a"), &err), &err);
	user_encode(user, &bytes);
	request.user = buffer_slice(&bytes);
	add(&fixture, 1, "return redis.call('incr', 'a')");
	script_request_add(&fixture.scripts, &request);
	fixture.count++;
	reply = run(&fixture);
	expect(&reply, ":1\r\n");
	expect(&reply, "$-1\r\n");
	list = script_refusals_decode(&fixture.refusals);
	expect_only_counts(list);
	list = script_refusals_decode(&fixture.refusals);
	CU_ASSERT_TRUE(script_refusal_take(&list, &refusal));
	CU_ASSERT_EQUAL(refusal.access, ACCESS_NO_COMMAND);
	CU_ASSERT_TRUE(slice_equal(refusal.object, slice_of_string("incr")));
	CU_ASSERT_TRUE(script_refusal_take(&list, &refusal));
	CU_ASSERT_EQUAL(refusal.access, ACCESS_NO_KEY);
	CU_ASSERT_TRUE(slice_equal(refusal.object, slice_of_string("b")));
	expect_only_counts(list);
	/* The next round starts afresh. */
	add(&fixture, 1, "return 1");
	reply = run(&fixture);
	CU_ASSERT_EQUAL(fixture.refusals.size, 0);
	user_close(user);
	buffer_deinit(&bytes);
	tear_down(&fixture);
}

static void
messages_are_told_of_those_that_had_room(void)
{
	struct script_publication publication;
	struct script_result result;
	struct fixture fixture;
	struct slice reply;
	struct slice list;

	set_up(&fixture);
	add(&fixture, 1, "return redis.call('publish', 'a', 'x')");
	add(&fixture, 2, "return redis.call('spublish', 'b', 'y')");
	reply = run(&fixture);
	/* No frontend shares its counts, so there may be subscribers. */
	expect(&reply, ":1\r\n");
	expect(&reply, ":1\r\n");
	list = script_refusals_decode(&fixture.refusals);
	CU_ASSERT_TRUE_FATAL(script_publication_take(&list, &publication));
	CU_ASSERT_FALSE(publication.is_sharded);
	CU_ASSERT_TRUE(slice_equal(publication.text, slice_of_string("x")));
	CU_ASSERT_FALSE(script_publication_take(&list, &publication));
	list = script_refusals_decode(&fixture.refusals);
	CU_ASSERT_TRUE_FATAL(script_publication_take(&list, &publication));
	CU_ASSERT_TRUE(publication.is_sharded);
	CU_ASSERT_TRUE(slice_equal(publication.channel, slice_of_string("b")));
	/* One that publishes too much has done nothing at all. */
	add(&fixture, 1,
	    "local text = string.rep('x', 1048576) redis.call('set', 'k', 1) "
	    "for i = 1, 33 do redis.pcall('publish', 'a', text) end");
	reply = run(&fixture);
	script_result_take(&reply, &result);
	CU_ASSERT_TRUE(
	    slice_starts_with(result.reply, slice_of_string("-ERR ")));
	list = script_refusals_decode(&fixture.refusals);
	CU_ASSERT_FALSE(script_publication_take(&list, &publication));
	tear_down(&fixture);
}

/* Adds a script whose calls are to be reported. */
static void
add_traced(struct fixture *fixture, bool is_multi, struct slice text)
{
	struct script_request request = {.client = 1,
	    .is_multi = is_multi,
	    .reports_calls = true,
	    .text = text};

	script_request_add(&fixture->scripts, &request);
	fixture->count++;
}

/*
 * Expects a call with these two words, or a note of `left_out` omitted calls.
 */
static void
expect_call(struct slice *notes, unsigned database, const char *name,
    const char *key, uint32_t left_out)
{
	struct script_called called;
	struct slice word = SLICE_EMPTY;

	CU_ASSERT_TRUE_FATAL(script_called_take(notes, &called));
	CU_ASSERT_EQUAL(called.database, database);
	CU_ASSERT_EQUAL(called.left_out, left_out);
	if (name == NULL) {
		CU_ASSERT_EQUAL(called.words.size, 0);
		return;
	}
	CU_ASSERT_TRUE(sized_take(&called.words, &word));
	CU_ASSERT_TRUE(slice_equal(word, slice_of_string(name)));
	CU_ASSERT_TRUE(sized_take(&called.words, &word));
	CU_ASSERT_TRUE(slice_equal(word, slice_of_string(key)));
}

static void
what_was_called_is_told_to_who_asks(void)
{
	static const char *const words[][3] = {
	    {"get", "a", NULL},
	    {"eval", "return redis.call('incr', 'b')", "0"},
	};
	struct script_called called;
	struct buffer commands = {0};
	struct fixture fixture;
	struct slice notes;

	set_up(&fixture);
	for (unsigned i = 0; i < SUITE_COUNT(words); i++) {
		uint32_t count = words[i][2] == NULL ? 2 : 3;

		u32_append(&commands, count);
		for (uint32_t word = 0; word < count; word++)
			sized_append(
			    &commands, slice_of_string(words[i][word]));
	}
	add(&fixture, 1, "return redis.call('get', 'a')");
	add_traced(&fixture, false,
	    slice_of_string("redis.call('Set', 'a', 1) redis.pcall('none') "
			    "redis.pcall('set') redis.pcall('auth', 'x') "
			    "redis.call('select', '2') "
			    "redis.call('publish', 'c', 'x')"));
	add_traced(&fixture, true, buffer_slice(&commands));
	(void)run(&fixture);
	expect_only_counts(script_refusals_decode(&fixture.refusals));
	notes = script_refusals_decode(&fixture.refusals);
	expect_call(&notes, 0, "Set", "a", 0);
	expect_call(&notes, 2, "select", "2", 0);
	expect_call(&notes, 2, "publish", "c", 0);
	CU_ASSERT_FALSE(script_called_take(&notes, &called));
	/* The MULTI's own commands are already known, and not reported. */
	notes = script_refusals_decode(&fixture.refusals);
	expect_call(&notes, 0, "incr", "b", 0);
	CU_ASSERT_FALSE(script_called_take(&notes, &called));
	buffer_deinit(&commands);
	tear_down(&fixture);
}

static void
calls_without_room_are_counted(void)
{
	struct script_called called;
	struct fixture fixture;
	struct slice notes;

	set_up(&fixture);
	add_traced(&fixture, false,
	    slice_of_string("for i = 1, 9 do redis.call('set', 'k', "
			    "string.rep('x', 524288)) end"));
	(void)run(&fixture);
	notes = script_refusals_decode(&fixture.refusals);
	for (unsigned i = 0; i < 3; i++)
		expect_call(&notes, 0, "set", "k", 0);
	expect_call(&notes, 0, NULL, NULL, 6);
	CU_ASSERT_FALSE(script_called_take(&notes, &called));
	/* The script's writes and reply take almost all of the room. */
	add_traced(&fixture, false,
	    slice_of_string("local s = string.rep('x', 524288) "
			    "for i = 1, 122 do redis.call('set', i, s) end "
			    "return s .. s .. s .. s"));
	(void)run(&fixture);
	notes = script_refusals_decode(&fixture.refusals);
	expect_call(&notes, 0, NULL, NULL, 122);
	CU_ASSERT_FALSE(script_called_take(&notes, &called));
	CU_ASSERT_TRUE(buffer_size(&fixture.reply) > 60u << 20);
	tear_down(&fixture);
}

/* A client that puts its arguments into the text compiles with each EVAL. */
#define DISTINCT_SCRIPTS 25000

static void
function_numbers_do_not_grow_with_the_scripts_compiled(void)
{
	struct interpreter *interpreter = interpreter_create(NULL);
	int highest = 0;

	for (int i = 0; i < DISTINCT_SCRIPTS; i++) {
		char text[32];
		struct error err;
		int function;

		snprintf(text, sizeof(text), "return %d", i);
		ASSERT_OK(interpreter_load(interpreter, text,
			      slice_of_string(text), &function, &err),
		    &err);
		highest = function > highest ? function : highest;
	}
	CU_ASSERT_TRUE(highest < DISTINCT_SCRIPTS / 2);
	interpreter_close(interpreter);
}

static void
a_cached_script_is_not_confused_with_a_later_one(void)
{
	struct fixture fixture;

	set_up(&fixture);
	for (int i = 0; i < DISTINCT_SCRIPTS; i++) {
		char text[32];
		struct slice reply;

		snprintf(text, sizeof(text), "return %d", i);
		add(&fixture, 1, "return 'same'");
		add(&fixture, 1, text);
		reply = run(&fixture);
		expect(&reply, "$4\r\nsame\r\n");
	}
	tear_down(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_sees_what_those_before_it_wrote),
	    SUITE_CASE(a_continued_round_sees_what_the_last_one_wrote),
	    SUITE_CASE(a_set_depends_only_on_the_writers_of_its_keys),
	    SUITE_CASE(a_carried_key_that_expires_before_the_commit_fails_it),
	    SUITE_CASE(some_rounds_cannot_be_continued),
	    SUITE_CASE(those_of_one_client_hang_together),
	    SUITE_CASE(a_group_hangs_on_all_that_was_read),
	    SUITE_CASE(what_is_as_it_was_is_not_written),
	    SUITE_CASE(a_watched_key_is_as_it_was_or_nothing_is_done),
	    SUITE_CASE(a_script_does_what_its_commands_do),
	    SUITE_CASE(a_command_has_up_to_8000_arguments),
	    SUITE_CASE(what_its_user_may_not_do_is_told),
	    SUITE_CASE(messages_are_told_of_those_that_had_room),
	    SUITE_CASE(what_was_called_is_told_to_who_asks),
	    SUITE_CASE(calls_without_room_are_counted),
	    SUITE_CASE(function_numbers_do_not_grow_with_the_scripts_compiled),
	    SUITE_CASE(a_cached_script_is_not_confused_with_a_later_one),
	};

	return suite_run("script_round", cases, SUITE_COUNT(cases), argc, argv);
}
