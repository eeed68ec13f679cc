/* Everyday uses of hiredis: hiredis PORT [scripts] */
#include <hiredis/hiredis.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Takes the reply, which is to read so. */
static void
expect(const char *wanted, redisReply *reply)
{
	char text[1024] = "no reply";

	if (reply != NULL && reply->type == REDIS_REPLY_INTEGER)
		snprintf(text, sizeof(text), "%lld", reply->integer);
	else if (reply != NULL && reply->type == REDIS_REPLY_NIL)
		snprintf(text, sizeof(text), "nil");
	else if (reply != NULL && reply->type == REDIS_REPLY_ARRAY)
		snprintf(text, sizeof(text), "%zu replies", reply->elements);
	else if (reply != NULL)
		snprintf(text, sizeof(text), "%s", reply->str);
	if (strcmp(text, wanted) != 0) {
		fprintf(stderr, "'%s', not '%s'\n", text, wanted);
		exit(1);
	}
	freeReplyObject(reply);
}

static void
expect_next(const char *wanted, redisContext *context)
{
	void *reply = NULL;

	if (redisGetReply(context, &reply) != REDIS_OK)
		reply = NULL;
	expect(wanted, reply);
}

static void
basics(redisContext *context)
{
	const char *argv[] = {"SET", "bin", "a\0b"};
	const size_t sizes[] = {3, 3, 3};

	expect("PONG", redisCommand(context, "PING"));
	expect("OK", redisCommand(context, "SET %s %s", "foo", "hello world"));
	expect("hello world", redisCommand(context, "GET foo"));
	expect("nil", redisCommand(context, "GET none"));
	expect("OK", redisCommandArgv(context, 3, argv, sizes));
	expect("3", redisCommand(context, "STRLEN %b", "bin", (size_t)3));
	for (int i = 0; i < 1000; i++)
		redisAppendCommand(context, "INCR counter");
	redisAppendCommand(context, "MULTI");
	redisAppendCommand(context, "GET counter");
	redisAppendCommand(context, "EXEC");
	for (int i = 1; i <= 1000; i++) {
		char number[16];

		snprintf(number, sizeof(number), "%d", i);
		expect_next(number, context);
	}
	expect_next("OK", context);
	expect_next("QUEUED", context);
	expect_next("1 replies", context);
}

static void
scripts(redisContext *context)
{
	expect("ak",
	    redisCommand(context, "EVAL %s 1 k a", "return ARGV[1]..KEYS[1]"));
}

int
main(int argc, char **argv)
{
	redisContext *context =
	    redisConnect("127.0.0.1", (int)strtol(argv[1], NULL, 10));

	if (context == NULL || context->err != 0) {
		fprintf(stderr, "no connection\n");
		return 1;
	}
	if (argc > 2)
		scripts(context);
	else
		basics(context);
	redisFree(context);
	return 0;
}
