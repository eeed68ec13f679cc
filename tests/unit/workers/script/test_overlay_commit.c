/*
 * test_overlay_commit - the commit of a script leaves the store as the script
 * saw it at its end, whether it is replayed or merged. COMMIT_STEPS=n makes the
 * random cases longer.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/codec/append.h"
#include "common/engine/command/batch.h"
#include "common/engine/command/key_space.h"
#include "common/engine/feed/change.h"
#include "common/protocols/workers/script_batch.h"
#include "common/protocols/workers/script_message.h"
#include "workers/script/script_round.h"
#include "frontend/core/call/tcp_call.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define NOW_MS 1000000u

/* Defines state(), a digest of all keys with their values and deadlines. */
#define STATE                                                                \
	"local c, p = redis.call, redis.pcall "                              \
	"local function sorted(t) table.sort(t) return t end "               \
	"local function fields(k) local h, t = c('hgetall', k), {} "         \
	"  for i = 1, #h, 2 do t[#t + 1] = h[i] .. '=' .. h[i + 1] end "     \
	"  return sorted(t) end "                                            \
	"local reads = {hash = fields, "                                     \
	"  string = function(k) return c('get', k) end, "                    \
	"  set = function(k) return sorted(c('smembers', k)) end, "          \
	"  list = function(k) return c('lrange', k, 0, -1) end, "            \
	"  zset = function(k) return c('zrange', k, 0, -1, 'withscores') "   \
	"  end, "                                                            \
	"  stream = function(k) local i = c('xinfo', 'stream', k) "          \
	"    return {c('xrange', k, '-', '+'), i[8], i[10], i[12]} end} "    \
	"local function state() local t = {} "                               \
	"  for _, k in ipairs(sorted(c('keys', '*'))) do "                   \
	"    t[#t + 1] = k .. ':' .. c('pexpiretime', k) .. ':' .. "         \
	"      redis.sha1hex(cmsgpack.pack(reads[c('type', k).ok](k))) end " \
	"  return table.concat(t, ' ') end "

static const struct tcp_server server = {.databases = 16,
    .key_bytes_max = 65535,
    .value_bytes_max = 16 << 20,
    .payload_bytes_max = 64 << 20};

struct fixture {
	struct memory_store *store;
	struct script_round *round;
	enum script_round_kind kind; /* of the next round */
	struct buffer message;
	struct slice reply; /* of the last script */
	struct batch commit; /* likewise */
};

static void
write_command(struct fixture *fixture, const struct command *command)
{
	struct batch_builder builder = {0};

	CU_ASSERT_TRUE(batch_builder_add(&builder, command));
	batch_builder_end_group(&builder);
	(void)memory_store_write(fixture->store, &builder);
	batch_builder_deinit(&builder);
}

static void
set_up(struct fixture *fixture, bool has_events)
{
	const struct command events = {.op = COMMAND_PUT,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(CHANGE_EVENT_CLASSES_KEY),
	    .value = slice_of_string(has_events ? "KA" : "")};
	const struct command chunks = command_enable_chunks();
	const struct command apply_v2 = command_enable_apply_v2();
	struct tcp_store reads;

	*fixture = (struct fixture){.store = memory_store_create()};
	/* A worker evaluates by the rules of the floor. */
	write_command(fixture, &chunks);
	write_command(fixture, &apply_v2);
	memory_store_set_now(fixture->store, NOW_MS);
	write_command(fixture, &events);
	reads = memory_store_reads(fixture->store);
	fixture->round = script_round_create(&reads, &server, NULL);
}

static void
tear_down(struct fixture *fixture)
{
	script_round_close(fixture->round);
	memory_store_close(fixture->store);
	buffer_deinit(&fixture->message);
}

/* Runs a script without applying its commit. */
static void
run_script(struct fixture *fixture, const char *text)
{
	struct buffer source = {0};
	struct buffer request = {0};
	struct script_result result;
	struct slice rest;
	struct slice batch;
	struct error err;

	buffer_printf(&source, "%s%s", STATE, text);
	script_request_add(
	    &request, &(struct script_request){.text = buffer_slice(&source)});
	buffer_clear(&fixture->message, 0);
	CU_ASSERT_EQUAL_FATAL(
	    script_round_run(fixture->round, buffer_slice(&request),
		fixture->kind, NOW_MS, &fixture->message),
	    SCRIPT_ROUND_DONE);
	rest = buffer_slice(&fixture->message);
	script_result_take(&rest, &result);
	script_batch_take(&rest, &batch);
	fixture->reply = result.reply;
	fixture->commit = (struct batch){0};
	if (batch.size > 0)
		ASSERT_OK(batch_decode(batch, &fixture->commit, &err), &err);
	buffer_deinit(&request);
	buffer_deinit(&source);
}

static void
apply_commit(struct fixture *fixture)
{
	struct batch_builder builder = {0};
	struct reply_cursor results;
	struct reply_group group;
	struct reply reply;

	if (fixture->commit.command_count == 0)
		return;
	batch_builder_add_groups(&builder, &fixture->commit, 0, 1);
	reply = memory_store_write(fixture->store, &builder);
	results = reply_cursor_at_start(&reply);
	CU_ASSERT_TRUE(reply_cursor_next_group(&results, &group));
	CU_ASSERT_EQUAL(group.result, GROUP_APPLIED);
	batch_builder_deinit(&builder);
}

static void
expect_reply(
    const struct fixture *fixture, struct slice wanted, const char *text)
{
	if (!slice_equal(fixture->reply, wanted))
		printf("%s\n%.*sinstead of\n%.*s", text,
		    (int)fixture->reply.size, (const char *)fixture->reply.data,
		    (int)wanted.size, (const char *)wanted.data);
	CU_ASSERT_TRUE_FATAL(slice_equal(fixture->reply, wanted));
}

/* Commits a script, and checks the store. Returns the commit's commands. */
static uint32_t
check_commit(struct fixture *fixture, const char *text)
{
	struct buffer script = {0};
	struct buffer seen = {0};
	uint32_t command_count;

	buffer_printf(&script, "%s return state()%c", text, '\0');
	run_script(fixture, (const char *)script.data);
	if (fixture->reply.data[0] != '$')
		expect_reply(fixture, slice_of_string("a digest\n"), text);
	buffer_append_slice(&seen, fixture->reply);
	command_count = fixture->commit.command_count;
	apply_commit(fixture);
	run_script(fixture, "return state()");
	expect_reply(fixture, buffer_slice(&seen), text);
	buffer_deinit(&seen);
	buffer_deinit(&script);
	return command_count;
}

/* In these `i` counts the iterations, and r(n) is random from 1 to n. */
static const char *const loop_bodies[] = {
    "p('hset', 'h', r(9000), i)",
    "p('hincrby', 'h', r(50), 1)",
    "p('hdel', 'h', r(9000))",
    "p('sadd', 's', r(9000))",
    "p('srem', 's', r(9000))",
    "p('spop', 's')",
    "p('smove', 's', 's2', r(9000))",
    "p('zadd', 'z', r(100), r(9000))",
    "p('zincrby', 'z', 1, r(50))",
    "p('zrem', 'z', r(9000))",
    "p('zpopmin', 'z')",
    "p('lpush', 'l', i)",
    "p('rpush', 'l', i, r(9))",
    "p('lpop', 'l')",
    "p('rpop', 'l')",
    "p('lset', 'l', r(500), i)",
    "p('lmove', 'l', 'l2', 'left', 'right')",
    "p('lmove', 'l', 'l', 'right', 'left')",
    "p('lmpop', 2, 'l2', 'l', 'left')",
    "p('xadd', 'x', '*', 'f', i)",
    "p('xadd', 'x', 'maxlen', 500, '*', 'f', i)",
    "p('xdel', 'x', '1000000-' .. r(9000))",
    "p('incr', 'n' .. r(9))",
};

static const char *const single_commands[] = {
    "p('del', k())",
    "p('pexpire', k(), 5000 + r(5000))",
    "p('pexpireat', k(), 2e6 + r(5000), 'gt')",
    "p('persist', k())",
    "p('rename', 'l', 'l2')",
    "p('rename', 's2', 's')",
    "local a = k() p('rename', a, 'tmp') p('rename', 'tmp', a)",
    "p('copy', 'l2', 'l', 'replace')",
    "p('sunionstore', 's2', 's', 's2')",
    "p('ltrim', 'l', r(300), -r(300))",
    "p('xtrim', 'x', 'maxlen', r(3000))",
    "p('zremrangebyscore', 'z', r(100), r(100))",
    "if r(4) == 1 then p('flushdb') end",
};

static void
add_random_step(struct buffer *text, struct rng *rng)
{
	static const unsigned iterations[] = {3, 40, 600, 5000};

	if (rng_below(rng, 3) == 0) {
		buffer_printf(text, "%s ",
		    single_commands[rng_below(
			rng, SUITE_COUNT(single_commands))]);
		return;
	}
	buffer_printf(text, "for i = 1, %u do ",
	    iterations[rng_below(rng, SUITE_COUNT(iterations))]);
	for (uint64_t left = 1 + rng_below(rng, 3); left > 0; left--)
		buffer_printf(text, "%s ",
		    loop_bodies[rng_below(rng, SUITE_COUNT(loop_bodies))]);
	buffer_printf(text, "end ");
}

#define FILL                                                         \
	"for i = 1, 9000 do c('hset', 'h', i, i) c('sadd', 's', i) " \
	"c('zadd', 'z', i % 100, i) c('rpush', 'l', i, i) "          \
	"c('xadd', 'x', '*', 'f', i) end "

/* With this the script's set is merged even if events are enabled. */
#define BALLAST                                                               \
	"local v = ('x'):rep(1024):rep(1024) for i = 1, 50 do c('set', 'b', " \
	"v) end c('del', 'b') "

/* With this the log is dropped. */
#define LOG_OVERFLOW                                                          \
	"local v = ('x'):rep(1024):rep(1024) for i = 1, 65 do c('set', 'b', " \
	"v) end c('del', 'b') "

static unsigned long
count_steps(void)
{
	const char *steps = getenv("COMMIT_STEPS");

	return steps != NULL ? strtoul(steps, NULL, 10) : 10;
}

static void
check_random_scripts(bool has_events)
{
	unsigned long step_count = count_steps();
	struct rng rng = rng_seeded(suite_seed() + has_events);
	struct fixture fixture;

	set_up(&fixture, has_events);
	for (unsigned long step = 0; step < step_count; step++) {
		uint64_t weight = rng_below(&rng, 6);
		struct buffer text = {0};

		if (step % 10 == 0)
			(void)check_commit(&fixture, "c('flushall') " FILL);
		buffer_printf(&text,
		    "math.randomseed(%u) local r = math.random "
		    "local function k() return ({'h', 's', 'z', 'l', "
		    "'x'})[r(5)] end %s",
		    (unsigned)rng_below(&rng, INT32_MAX),
		    weight == 0       ? LOG_OVERFLOW
			: weight == 1 ? BALLAST
				      : "");
		for (uint64_t left = 1 + rng_below(&rng, 6); left > 0; left--)
			add_random_step(&text, &rng);
		buffer_append_byte(&text, '\0');
		(void)check_commit(&fixture, (const char *)text.data);
		buffer_deinit(&text);
	}
	tear_down(&fixture);
}

static void
random_scripts_commit_what_they_saw(void)
{
	check_random_scripts(false);
}

static void
random_scripts_commit_what_they_saw_with_events(void)
{
	check_random_scripts(true);
}

#define CONTINUED_ROUNDS 4

/* Applies the commit of a continued round, and writes the mark of its set. */
static void
apply_continued(struct fixture *fixture, uint32_t place, struct slice commit)
{
	struct buffer key = {0};
	struct command mark =
	    script_dependency_encode(script_set_id(place, 0), &key);
	struct error err;

	fixture->commit = (struct batch){0};
	if (commit.size > 0)
		ASSERT_OK(batch_decode(commit, &fixture->commit, &err), &err);
	apply_commit(fixture);
	mark.op = COMMAND_PUT;
	mark.flags = 0;
	write_command(fixture, &mark);
	buffer_deinit(&key);
}

/* The store gets the commits only after the last of the rounds. */
static void
check_continued_rounds(struct fixture *fixture, struct rng *rng)
{
	struct buffer commits[CONTINUED_ROUNDS] = {0};
	struct buffer text = {0};
	struct buffer seen = {0};

	for (unsigned i = 0; i < CONTINUED_ROUNDS; i++) {
		buffer_printf(&text,
		    "do math.randomseed(%u) local r = math.random "
		    "local function k() return ({'h', 's', 'z', 'l', "
		    "'x'})[r(5)] end local function p(name, ...) "
		    "if name ~= 'flushdb' then redis.pcall(name, ...) end end ",
		    (unsigned)rng_below(rng, INT32_MAX));
		for (uint64_t left = 1 + rng_below(rng, 4); left > 0; left--)
			add_random_step(&text, rng);
		buffer_printf(&text, "end %s%c",
		    i + 1 < CONTINUED_ROUNDS ? "" : "return state()", '\0');
		fixture->kind = i == 0 ? SCRIPT_ROUND_FIRST : SCRIPT_ROUND_NEXT;
		run_script(fixture, (const char *)text.data);
		CU_ASSERT_EQUAL(fixture->reply.data[0], '$');
		buffer_append_slice(&commits[i], fixture->commit.bytes);
		buffer_deinit(&text);
	}
	buffer_append_slice(&seen, fixture->reply);
	for (unsigned i = 0; i < CONTINUED_ROUNDS; i++) {
		apply_continued(fixture, i, buffer_slice(&commits[i]));
		buffer_deinit(&commits[i]);
	}
	fixture->kind = SCRIPT_ROUND_ALONE;
	run_script(fixture, "return state()");
	expect_reply(fixture, buffer_slice(&seen), "continued rounds");
	buffer_deinit(&seen);
}

static void
continued_rounds_commit_what_they_saw(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct fixture fixture;

	for (unsigned has_events = 0; has_events < 2; has_events++) {
		set_up(&fixture, has_events);
		for (unsigned long step = 0; step < count_steps() / 2; step++) {
			if (step % 5 == 0)
				(void)check_commit(
				    &fixture, "c('flushall') " FILL);
			check_continued_rounds(&fixture, &rng);
		}
		tear_down(&fixture);
	}
}

static void
a_busy_collection_commits_only_its_changes(void)
{
	static const char *const bodies[] = {
	    "c('hincrby', 'h', i % 5, 1) c('hdel', 'h', 9 + i % 5)",
	    "c('sadd', 's', -(i % 5)) c('srem', 's', 1 + i % 5)",
	    "c('zincrby', 'z', 1, i % 5) c('zrem', 'z', 9 + i % 5)",
	    "c('lpop','l') c('rpush','l',i) c('lpush','l',i) c('rpop','l')",
	    "c('xadd', 'x', 'maxlen', 9000, '*', 'f', i)",
	};
	struct fixture fixture;
	char text[512];

	set_up(&fixture, false);
	(void)check_commit(&fixture, FILL);
	for (size_t i = 0; i < SUITE_COUNT(bodies); i++) {
		snprintf(text, sizeof(text), "%s for i = 1, 100 do %s end",
		    LOG_OVERFLOW, bodies[i]);
		run_script(&fixture, text);
		CU_ASSERT_TRUE(fixture.commit.command_count > 0);
		CU_ASSERT_TRUE(fixture.commit.bytes.size < 4096);
		(void)check_commit(&fixture, text);
	}
	tear_down(&fixture);
}

static void
a_rename_beside_a_merged_key_does_not_copy(void)
{
	struct fixture fixture;

	set_up(&fixture, false);
	(void)check_commit(&fixture, FILL);
	run_script(&fixture, BALLAST "c('rename', 'z', 'moved')");
	CU_ASSERT_TRUE(fixture.commit.command_count > 0);
	CU_ASSERT_TRUE(fixture.commit.bytes.size < 256);
	tear_down(&fixture);
}

/* Each LSET counts 2 MiB. The list has no delta, and no room for a rebuild. */
static void
rewriting_too_much_is_refused_before_the_commit(void)
{
	struct fixture fixture;

	set_up(&fixture, false);
	for (unsigned i = 0; i < 66; i++) {
		run_script(
		    &fixture, "c('rpush', 'l', ('x'):rep(1024):rep(1024))");
		apply_commit(&fixture);
	}
	run_script(&fixture,
	    "local v = ('y'):rep(1024):rep(1024) "
	    "for i = 1, 36 do c('lset', 'l', i, v) end");
	CU_ASSERT_TRUE(slice_starts_with(fixture.reply,
	    slice_of_string(
		"-ERR not applied: the writes rewrite over 64 MiB")));
	CU_ASSERT_EQUAL(fixture.commit.command_count, 0);
	tear_down(&fixture);
}

/* The store hashes the members of a new set with another seed. */
static void
spop_on_a_new_large_set_removes_what_it_returned(void)
{
	struct fixture fixture;

	set_up(&fixture, false);
	(void)check_commit(&fixture,
	    "for i = 1, 1000 do c('sadd', 's', i) end "
	    "c('spop', 's') c('spop', 's', 10)");
	tear_down(&fixture);
}

static void
a_deadline_that_passes_before_the_commit_still_applies(void)
{
	struct fixture fixture;

	set_up(&fixture, true);
	run_script(&fixture,
	    "c('set', 'gone', 1, 'px', 5) c('incr', 'gone') "
	    "c('set', 'kept', 1, 'pxat', 1000005) c('persist', 'kept') "
	    "c('set', 'a', 1, 'px', 5) c('rename', 'a', 'b') "
	    "c('set', 'late', 1, 'px', 50) c('incr', 'late')");
	memory_store_set_now(fixture.store, NOW_MS + 10);
	apply_commit(&fixture);
	run_script(&fixture,
	    "return c('exists', 'gone', 'a', 'b') .. ' ' .. "
	    "c('pexpiretime', 'kept') .. ' ' .. c('pexpiretime', 'late')");
	expect_reply(&fixture, slice_of_string("$12\r\n0 -1 1000050\r\n"), "");
	tear_down(&fixture);
}

static void
edits_of_a_long_string_equal_those_of_the_store(void)
{
	static const char edits[] =
	    "math.randomseed(7) local r, t = math.random, {} "
	    "local edits = {function() return 'append', 'k', r(1e6) end, "
	    "  function() return 'setrange', 'k', r(9000), r(1e6) end, "
	    "  function() return 'setbit', 'k', r(80000), r(2) - 1 end, "
	    "  function() return 'bitfield', 'k', 'get', 'u8', r(1e5), "
	    "    'overflow', 'fail', 'incrby', 'i5', r(90000), r(20) end} "
	    "c('set', 'k', ('x'):rep(5000)) "
	    "for i = 1, 200 do t[i] = c(edits[r(4)]()) end ";
	struct buffer script = {0};
	struct fixture fixture;

	/* With events the store replays each command. */
	set_up(&fixture, true);
	CU_ASSERT_TRUE(check_commit(&fixture, edits) > 100);
	buffer_printf(&script,
	    "%s return c('append', 'k', 'ab') - c('strlen', 'k') .. "
	    "c('setbit', 'k', 2e5, 1) .. c('setbit', 'k', 2e5, 0) .. "
	    "c('bitfield', 'k', 'incrby', 'u8', 2e5, 7)[1]%c",
	    edits, '\0');
	run_script(&fixture, (const char *)script.data);
	expect_reply(&fixture, slice_of_string("$4\r\n0017\r\n"), "");
	buffer_deinit(&script);
	tear_down(&fixture);
}

static void
scan_sees_the_keys_written_between_its_pages(void)
{
	struct fixture fixture;

	set_up(&fixture, false);
	run_script(&fixture,
	    "for i = 1, 300 do c('set', 'k' .. (i * 7919 % 1000), i) "
	    "  if i % 3 == 0 then c('del', 'k' .. (i * 7919 % 1000)) end "
	    "  if #c('keys', 'k*') ~= i - math.floor(i / 3) then return i end "
	    "end return 0");
	expect_reply(&fixture, slice_of_string(":0\r\n"), "");
	tear_down(&fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(random_scripts_commit_what_they_saw),
	    SUITE_CASE(random_scripts_commit_what_they_saw_with_events),
	    SUITE_CASE(continued_rounds_commit_what_they_saw),
	    SUITE_CASE(a_busy_collection_commits_only_its_changes),
	    SUITE_CASE(a_rename_beside_a_merged_key_does_not_copy),
	    SUITE_CASE(rewriting_too_much_is_refused_before_the_commit),
	    SUITE_CASE(spop_on_a_new_large_set_removes_what_it_returned),
	    SUITE_CASE(a_deadline_that_passes_before_the_commit_still_applies),
	    SUITE_CASE(edits_of_a_long_string_equal_those_of_the_store),
	    SUITE_CASE(scan_sees_the_keys_written_between_its_pages),
	};

	return suite_run(
	    "overlay_commit", cases, SUITE_COUNT(cases), argc, argv);
}
