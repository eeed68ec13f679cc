/*
 * test_resp_transaction - what is queued after MULTI, and what EXEC answers.
 *
 * The replies were compared with those of Redis 7.0.15, but for what is
 * refused here.
 */
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "common/base/check.h"
#include "frontend/redis/commands/transactions/multi_route.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_table.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define WORDS_MAX 16
struct fixture {
	struct memory_store *store;
	struct tcp_store reads;
	struct tcp_server server;
	struct tcp_task task;
	struct resp_session session;
	struct resp_transaction *transaction;
	struct batch_builder batch;
	struct slice words[WORDS_MAX];
	struct buffer out;
};

static enum resp_route
route_of(const struct resp_transaction *transaction)
{
	return multi_route_choose(resp_transaction_facts(transaction)).route;
}

static void
fixture_init(struct fixture *fixture)
{
	*fixture = (struct fixture){.store = memory_store_create()};
	fixture->transaction = resp_transaction_create(&fixture->session);
	fixture->reads = memory_store_reads(fixture->store);
	fixture->server.key_bytes_max = KEY_BYTES_MAX;
	fixture->server.value_bytes_max = VALUE_BYTES_MAX;
	fixture->server.payload_bytes_max = 1000;
}

static void
fixture_deinit(struct fixture *fixture)
{
	resp_transaction_close(fixture->transaction);
	resp_session_deinit(&fixture->session);
	batch_builder_deinit(&fixture->batch);
	buffer_deinit(&fixture->out);
	memory_store_close(fixture->store);
}

static struct resp_call
call_of(struct fixture *fixture)
{
	buffer_clear(&fixture->out, SIZE_MAX);
	return (struct resp_call){
	    .arguments = fixture->words,
	    .session = &fixture->session,
	    .server = &fixture->server,
	    .store = &fixture->reads,
	    .task = &fixture->task,
	    .batch = &fixture->batch,
	    .out = &fixture->out,
	};
}

static const char *
text(struct fixture *fixture)
{
	buffer_append_byte(&fixture->out, '\0');
	return (const char *)fixture->out.data + fixture->out.start;
}

/* Queues a command, its words parted by blanks; the reply. */
static const char *
queue(struct fixture *fixture, const char *command)
{
	struct resp_call call = call_of(fixture);
	enum request_class class;

	while (*command != '\0') {
		size_t size = strcspn(command, " ");

		CHECK(call.count < WORDS_MAX);
		fixture->words[call.count++] = slice_of(command, size);
		command += size + (command[size] == ' ');
	}
	if (resp_call_find(&call, &class) == ANSWER_AGAIN)
		resp_transaction_queue(fixture->transaction, &call);
	else
		resp_transaction_break(fixture->transaction);
	return text(fixture);
}

static void
queue_all(struct fixture *fixture, const char *const *commands, size_t count)
{
	for (size_t i = 0; i < count; i++)
		CU_ASSERT_STRING_EQUAL(
		    queue(fixture, commands[i]), "+QUEUED\r\n");
}

static void
reply_to(struct fixture *fixture, const struct reply *reply)
{
	struct reply_cursor cursor = reply_cursor_at_start(reply);
	struct reply_group group;

	CU_ASSERT_TRUE(reply_cursor_next_group(&cursor, &group));
	if (resp_transaction_begin(
		fixture->transaction, &group, &cursor, &fixture->out))
		while (
		    resp_transaction_next(fixture->transaction, &fixture->out))
			continue;
}

/* What EXEC answers; the next command begins another transaction. */
static const char *
execute(struct fixture *fixture)
{
	struct resp_transaction *transaction = fixture->transaction;
	struct resp_call call = call_of(fixture);
	struct reply reply;
	struct error err;

	if (route_of(transaction) == ROUTE_WRITE)
		ASSERT_OK(
		    resp_transaction_encode(transaction, &call, NULL, &err),
		    &err);
	if (fixture->batch.end.group_count == 0) {
		call.batch = NULL;
		resp_transaction_run(transaction, &call);
	} else {
		reply = memory_store_write(fixture->store, &fixture->batch);
		reply_to(fixture, &reply);
	}
	resp_transaction_close(transaction);
	fixture->transaction = resp_transaction_create(&fixture->session);
	return text(fixture);
}

static void
run(const char *const *commands, size_t count, const char *reply)
{
	struct fixture fixture;

	fixture_init(&fixture);
	queue_all(&fixture, commands, count);
	CU_ASSERT_STRING_EQUAL(execute(&fixture), reply);
	fixture_deinit(&fixture);
}

#define RUN(commands, reply) run(commands, SUITE_COUNT(commands), reply)

static void
one_that_fails_leaves_the_others_alone(void)
{
	static const char *const commands[] = {"SET a x", "INCR a",
	    "SET a 1 NX", "SET b 1 EX x", "MSET b 5 c 6", "INCRBY b 2",
	    "DEL a b x", "EXPIRE c 0"};

	RUN(commands,
	    "*8\r\n+OK\r\n"
	    "-ERR value is not an integer or out of range\r\n$-1\r\n"
	    "-ERR value is not an integer or out of range\r\n+OK\r\n:7\r\n"
	    ":2\r\n:1\r\n");
}

static void
reads_see_the_writes_in_front_of_them(void)
{
	static const char *const commands[] = {"GET a", "SET a one", "GET a",
	    "STRLEN a", "MGET a b a", "EXISTS a b a", "TYPE a", "TYPE b",
	    "GETDEL a", "GET a", "STRLEN a", "EXISTS a", "SET b 2 GET"};

	RUN(commands,
	    "*13\r\n$-1\r\n+OK\r\n$3\r\none\r\n:3\r\n"
	    "*3\r\n$3\r\none\r\n$-1\r\n$3\r\none\r\n:2\r\n+string\r\n+none\r\n"
	    "$3\r\none\r\n$-1\r\n:0\r\n:0\r\n$-1\r\n");
}

/* Reads that take the write route; try_without_example() has others. */
static const char *const key_reads[] = {"GET a", "MGET b a none a b",
    "EXISTS a x", "TOUCH x a a", "STRLEN b", "TYPE a", "GETRANGE b 1 3",
    "SUBSTR b 0 1", "LCS b a IDX", "GETBIT b 3", "BITCOUNT b 0 1", "BITPOS b 1",
    "BITFIELD_RO b GET u8 0", "HGET h g", "HMGET h x f g", "HLEN h",
    "HSTRLEN h g", "HEXISTS h x", "SISMEMBER s 2", "SMISMEMBER s 1 9",
    "SCARD s", "PFCOUNT none a", "LLEN l", "ZCARD z", "XLEN x1"};

/* The same where the value has another type. */
static const char *const reads_of_others[] = {"GET h", "MGET a h", "TYPE h",
    "TYPE s", "EXISTS h", "STRLEN s", "LCS a h", "HGET a f", "LLEN s",
    "ZCARD s", "XLEN s"};

/* Whether it has one reply among reads alone, and where there is a write. */
static bool
says_the_same(struct fixture *fixture, const char *read)
{
	struct buffer alone = {0};
	bool is_same;

	(void)queue(fixture, read);
	(void)execute(fixture);
	buffer_append_slice(&alone, buffer_slice(&fixture->out));
	(void)queue(fixture, read);
	(void)queue(fixture, "SET c 1");
	(void)execute(fixture);
	/* "*1" has become "*2", and an OK is behind it. */
	alone.data[1] = '2';
	alone.end--;
	buffer_append(&alone, "+OK\r\n", 6);
	is_same =
	    slice_equal(buffer_slice(&alone), buffer_slice(&fixture->out));
	buffer_deinit(&alone);
	return is_same;
}

/*
 * A command that has no example reads a string, with ones for what else it
 * takes. If that is an error, it needs an example.
 */
static void
try_without_example(struct fixture *fixture, const struct resp_command *command)
{
	struct buffer read = {0};

	if (command->container != NULL)
		buffer_printf(&read, "%s ", command->container);
	buffer_printf(&read, "%s ", command->name);
	for (size_t i = 0; i < SUITE_COUNT(key_reads); i++)
		if (strncasecmp(key_reads[i], (const char *)read.data,
			buffer_size(&read)) == 0) {
			buffer_deinit(&read);
			return;
		}
	buffer_append_byte(&read, 'b');
	for (int i = (int)resp_first_key(command) + 1; i < abs(command->arity);
	     i++)
		buffer_append(&read, " 1", 2);
	buffer_append_byte(&read, 0);
	CU_ASSERT_TRUE(says_the_same(fixture, (const char *)read.data));
	CU_ASSERT_TRUE(slice_starts_with(
	    buffer_slice(&fixture->out), slice_of_string("*2\r\n")));
	CU_ASSERT_FALSE(slice_starts_with(
	    buffer_slice(&fixture->out), slice_of_string("*2\r\n-")));
	buffer_deinit(&read);
}

/* So whoever adds a command need not know of transactions. */
static void
every_read_says_the_same_among_writes(void)
{
	static const char *const values[] = {"SET a text", "SET b another",
	    "HSET h f 1 g 22", "SADD s 1 2 3", "SADD t 3 4", "RPUSH l 1 2 3 2",
	    "ZADD z 1 a 2 b 3 c", "XADD x1 1-2 f v", "XADD x1 3 g w h x",
	    "XGROUP CREATE x1 g 0", "XREADGROUP GROUP g c COUNT 1 STREAMS x1 >",
	    "XGROUP CREATE x1 idle 0"};
	struct fixture fixture;

	fixture_init(&fixture);
	queue_all(&fixture, values, SUITE_COUNT(values));
	(void)execute(&fixture);
	for (size_t i = 0; i < SUITE_COUNT(key_reads); i++)
		CU_ASSERT_TRUE(says_the_same(&fixture, key_reads[i]));
	/* WATCH is never queued. */
	for (unsigned i = 0; i < RESP_ROWS; i++)
		if (resp_commands[i].class == REQUEST_READ &&
		    resp_names_keys(&resp_commands[i]) &&
		    resp_transaction_has_result(
			&(struct resp_call){.command = &resp_commands[i]}) &&
		    strcmp(resp_commands[i].name, "watch") != 0)
			try_without_example(&fixture, &resp_commands[i]);
	for (size_t i = 0; i < SUITE_COUNT(reads_of_others); i++)
		CU_ASSERT_TRUE(says_the_same(&fixture, reads_of_others[i]));
	fixture_deinit(&fixture);
}

static void
commands_about_the_connection_keep_their_place(void)
{
	static const char *const commands[] = {"PING", "GET a", "HELLO x",
	    "SET a 1", "CLIENT SETNAME me", "CLIENT GETNAME", "INCR a",
	    "ECHO end"};
	static const char *const wrong[] = {"PING", "SET a b EX 0", "ECHO a"};

	RUN(commands,
	    "*8\r\n+PONG\r\n$-1\r\n"
	    "-ERR Protocol version is not an integer or out of range\r\n+OK\r\n"
	    "+OK\r\n$2\r\nme\r\n:2\r\n$3\r\nend\r\n");
	RUN(wrong,
	    "*3\r\n+PONG\r\n-ERR invalid expire time in 'set' command\r\n"
	    "$1\r\na\r\n");
}

static void
reads_alone_are_answered_from_the_store(void)
{
	static const char *const writes[] = {"SET a 1 EX 10", "SET b 2"};
	static const char *const reads[] = {
	    "TTL a", "DBSIZE", "KEYS b*", "MGET a b"};
	struct fixture fixture;

	fixture_init(&fixture);
	CU_ASSERT_STRING_EQUAL(execute(&fixture), "*0\r\n");
	queue_all(&fixture, writes, 2);
	(void)execute(&fixture);
	queue_all(&fixture, reads, 4);
	CU_ASSERT_EQUAL(route_of(fixture.transaction), ROUTE_READ);
	CU_ASSERT_STRING_EQUAL(execute(&fixture),
	    "*4\r\n:10\r\n:2\r\n*1\r\n$1\r\nb\r\n*2\r\n$1\r\n1\r\n$1\r\n2\r\n");
	fixture_deinit(&fixture);
}

static void
what_cannot_be_done_is_refused_while_queueing(void)
{
	static const struct {
		const char *first;
		const char *second;
		const char *reply;
	} rows[] = {
	    {"SET a 1", "CLIENT REPLY OFF",
		"-ERR CLIENT REPLY OFF or SKIP is not allowed in MULTI\r\n"},
	    {"SET a 1", "SCRIPT LOAD x", "-" RESP_ERROR_NO_LUA "\r\n"},
	    {"SET a 1", "CLIENT NONE",
		"-ERR unknown subcommand 'NONE'. Try CLIENT HELP.\r\n"},
	    {"SET a 1", "CLIENT SETNAME",
		"-ERR wrong number of arguments for 'client|setname' "
		"command\r\n"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct fixture fixture;

		fixture_init(&fixture);
		CU_ASSERT_STRING_EQUAL(
		    queue(&fixture, rows[i].first), "+QUEUED\r\n");
		CU_ASSERT_STRING_EQUAL(
		    queue(&fixture, rows[i].second), rows[i].reply);
		CU_ASSERT_TRUE(resp_transaction_is_broken(fixture.transaction));
		CU_ASSERT_EQUAL(resp_transaction_bytes(fixture.transaction), 0);
		CU_ASSERT_STRING_EQUAL(
		    queue(&fixture, "SET a 2"), "+QUEUED\r\n");
		CU_ASSERT_EQUAL(resp_transaction_bytes(fixture.transaction), 0);
		fixture_deinit(&fixture);
	}
}

static void
the_commands_determine_the_route(void)
{
	static const struct {
		const char *first;
		const char *second;
		enum resp_route route;
	} rows[] = {
	    {"KEYS *", "INFO", ROUTE_READ},
	    {"SET a 1", "MEMORY STATS", ROUTE_WRITE},
	    {"SET a 1", "SELECT 0", ROUTE_WRITE},
	    {"SET a 1", "KEYS *", ROUTE_TRANSACTION},
	    {"DBSIZE", "SET a 1", ROUTE_TRANSACTION},
	    {"INFO", "PFADD a 1", ROUTE_TRANSACTION},
	    {"GET a", "SCRIPT EXISTS a", ROUTE_TRANSACTION},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		const char *const commands[] = {rows[i].first, rows[i].second};
		struct fixture fixture;

		fixture_init(&fixture);
		queue_all(&fixture, commands, 2);
		CU_ASSERT_EQUAL(route_of(fixture.transaction), rows[i].route);
		fixture_deinit(&fixture);
	}
}

static void
what_is_queued_is_bounded(void)
{
	struct fixture fixture;
	const char *reply = "+QUEUED\r\n";

	fixture_init(&fixture);
	for (int i = 0; i < 1000 && reply[0] == '+'; i++) {
		CU_ASSERT_TRUE(
		    resp_transaction_bytes(fixture.transaction) <= 1000 + 20);
		reply = queue(&fixture, "SET key value");
	}
	CU_ASSERT_STRING_EQUAL(reply,
	    "-ERR the commands of a MULTI have at most 1000 bytes, and there "
	    "are at most 1048576\r\n");
	CU_ASSERT_TRUE(resp_transaction_is_broken(fixture.transaction));
	fixture_deinit(&fixture);
}

static void
failures_say_what_became_of_it(void)
{
	struct fixture fixture;
	struct error err;

	fixture_init(&fixture);
	error_set(&err, STATUS_UNAVAILABLE, "away");
	resp_exec_fail(&err, false, &fixture.out);
	resp_exec_fail(&err, true, &fixture.out);
	CU_ASSERT_STRING_EQUAL(text(&fixture),
	    "-EXECABORT Transaction discarded because of: LOADING not applied: "
	    "away\r\n"
	    "-UNKNOWN the transaction may or may not have been applied, as a "
	    "whole: away\r\n");
	fixture_deinit(&fixture);
}

/* Of what is watched, and of the others. */
static void
nothing_comes_of_it_if_a_watched_key_has_changed(void)
{
	static const struct {
		const char *before; /* it is watched */
		const char *reply;
	} rows[] = {
	    {"GET a", "*2\r\n+OK\r\n$1\r\n2\r\n"}, {"SET a 1", "*-1\r\n"}};
	struct fixture fixture;

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct resp_call call;
		struct reply reply;
		struct slice key = slice_of_string("a");
		struct error err;

		fixture_init(&fixture);
		call = call_of(&fixture);
		call.batch = NULL;
		call.arguments = (struct slice[]){key, key};
		call.count = 2;
		call.command =
		    resp_command_find(NULL, slice_of_string("watch"));
		CU_ASSERT_EQUAL(resp_run_watch(&call), ANSWER_DONE);
		(void)queue(&fixture, rows[i].before);
		(void)execute(&fixture);
		(void)queue(&fixture, "SET a 2");
		(void)queue(&fixture, "GET a");
		call = call_of(&fixture);
		ASSERT_OK(resp_transaction_encode(fixture.transaction, &call,
			      fixture.session.watches, &err),
		    &err);
		reply = memory_store_write(fixture.store, &fixture.batch);
		reply_to(&fixture, &reply);
		CU_ASSERT_STRING_EQUAL(text(&fixture), rows[i].reply);
		fixture_deinit(&fixture);
	}
}

/* As a Redis Cluster would, or all where the settings have it so. */
static void
keys_of_several_slots_are_refused_to_whom_they_would_be(void)
{
	static const char refusal[] =
	    "-CROSSSLOT Keys in request don't hash to the same slot\r\n";
	struct fixture fixture;

	for (int i = 0; i < 3; i++) {
		const char *reply = i == 0 ? "+QUEUED\r\n" : refusal;

		fixture_init(&fixture);
		fixture.session.is_cluster = i == 1;
		fixture.server.refuses_cross_slot = i == 2;
		CU_ASSERT_STRING_EQUAL(
		    queue(&fixture, "MSET {a}1 x {a}2 y"), "+QUEUED\r\n");
		CU_ASSERT_STRING_EQUAL(queue(&fixture, "PING"), "+QUEUED\r\n");
		CU_ASSERT_STRING_EQUAL(queue(&fixture, "GET a"), "+QUEUED\r\n");
		CU_ASSERT_STRING_EQUAL(queue(&fixture, "GET b"), reply);
		CU_ASSERT_EQUAL(
		    resp_transaction_is_broken(fixture.transaction), i > 0);
		fixture_deinit(&fixture);

		fixture_init(&fixture);
		fixture.session.is_cluster = i == 1;
		fixture.server.refuses_cross_slot = i == 2;
		CU_ASSERT_STRING_EQUAL(queue(&fixture, "MGET a b"), reply);
		fixture_deinit(&fixture);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(one_that_fails_leaves_the_others_alone),
	    SUITE_CASE(reads_see_the_writes_in_front_of_them),
	    SUITE_CASE(every_read_says_the_same_among_writes),
	    SUITE_CASE(commands_about_the_connection_keep_their_place),
	    SUITE_CASE(reads_alone_are_answered_from_the_store),
	    SUITE_CASE(what_cannot_be_done_is_refused_while_queueing),
	    SUITE_CASE(the_commands_determine_the_route),
	    SUITE_CASE(what_is_queued_is_bounded),
	    SUITE_CASE(failures_say_what_became_of_it),
	    SUITE_CASE(nothing_comes_of_it_if_a_watched_key_has_changed),
	    SUITE_CASE(keys_of_several_slots_are_refused_to_whom_they_would_be),
	};

	return suite_run(
	    "resp_transaction", cases, SUITE_COUNT(cases), argc, argv);
}
