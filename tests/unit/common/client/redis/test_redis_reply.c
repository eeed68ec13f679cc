#include <stdio.h>
#include <string.h>

#include "common/client/redis/redis_reply.h"
#include "common/client/redis/redis_server.h"
#include "tests/support/suite.h"

#define EACH_KIND                                         \
	"*6\r\n+OK\r\n-ERR no\r\n:-12\r\n$3\r\na\r\n\r\n" \
	"*2\r\n*0\r\n$-1\r\n*-1\r\n"

static void
check_each_kind(const struct redis_reply *reply)
{
	const struct redis_reply *at = redis_reply_first(reply);

	CU_ASSERT_EQUAL_FATAL(reply->type, REDIS_REPLY_ARRAY);
	CU_ASSERT_EQUAL_FATAL(reply->count, 6);
	CU_ASSERT_TRUE(redis_reply_is(at, "OK"));
	at = redis_reply_next(at);
	CU_ASSERT_EQUAL(at->type, REDIS_REPLY_ERROR);
	CU_ASSERT_FALSE(redis_reply_is(at, "ERR no"));
	at = redis_reply_next(at);
	CU_ASSERT_EQUAL(at->integer, -12);
	CU_ASSERT_EQUAL(at->text.size, 0);
	at = redis_reply_next(at);
	CU_ASSERT_EQUAL(at->type, REDIS_REPLY_TEXT);
	CU_ASSERT_TRUE(redis_reply_is(at, "a\r\n"));
	at = redis_reply_next(at);
	CU_ASSERT_EQUAL(at->count, 2);
	CU_ASSERT_EQUAL(at->text.size, 0);
	CU_ASSERT_EQUAL(redis_reply_first(at)->count, 0);
	CU_ASSERT_EQUAL(
	    redis_reply_next(redis_reply_first(at))->type, REDIS_REPLY_NIL);
	at = redis_reply_next(at);
	CU_ASSERT_EQUAL(at->type, REDIS_REPLY_NIL);
	CU_ASSERT_PTR_EQUAL(redis_reply_next(at), redis_reply_next(reply));
}

static void
a_reply_may_come_byte_by_byte_and_move(void)
{
	static const char text[] = EACH_KIND "+next\r\n";
	struct redis_reply_reader reader = {0};
	const struct redis_reply *reply = NULL;
	size_t whole = sizeof(EACH_KIND) - 1;
	struct error err;
	size_t size;

	for (size_t come = 0; come <= whole; come++) {
		char moved[sizeof(text)];

		CU_ASSERT_PTR_NULL(reply);
		memcpy(moved, text, come);
		ASSERT_OK(redis_reply_read(&reader, slice_of(moved, come),
			      &reply, &size, &err),
		    &err);
		if (come == whole)
			check_each_kind(reply);
	}
	CU_ASSERT_PTR_NOT_NULL_FATAL(reply);
	CU_ASSERT_EQUAL(size, whole);
	ASSERT_OK(redis_reply_read(&reader,
		      slice_of(text + whole, sizeof(text) - 1 - whole), &reply,
		      &size, &err),
	    &err);
	CU_ASSERT_TRUE(reply != NULL && redis_reply_is(reply, "next"));
	redis_reply_reader_deinit(&reader);
}

/* One array more in each other than there may be. */
#define FOUR "*1\r\n*1\r\n*1\r\n*1\r\n"
static const char too_deep[] = FOUR FOUR FOUR FOUR "*1\r\n";

static void
what_is_no_reply_is_refused(void)
{
	static const char *const texts[] = {"HTTP/1.1 400\r\n", "\r\n",
	    ":1x\r\n", "*4294967296\r\n", "%0\r\n", too_deep};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		struct redis_reply_reader reader = {0};
		const struct redis_reply *reply;
		struct error err;
		size_t size;

		CU_ASSERT_EQUAL(
		    redis_reply_read(&reader, slice_of_string(texts[i]), &reply,
			&size, &err),
		    STATUS_INVALID);
		redis_reply_reader_deinit(&reader);
	}
}

static void
an_aborted_exec_has_the_status_of_its_cause(void)
{
	static const struct {
		const char *text;
		enum status status;
	} errors[] = {
	    {"EXECABORT Transaction discarded because of: LOADING not applied",
		STATUS_UNAVAILABLE},
	    {"EXECABORT Transaction discarded because of: CLUSTERDOWN no "
	     "leader",
		STATUS_UNAVAILABLE},
	    {"EXECABORT Transaction discarded because of: ERR too large",
		STATUS_INVALID},
	    {"EXECABORT Transaction discarded because of previous errors.",
		STATUS_INVALID},
	};
	struct error err;

	for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++)
		CU_ASSERT_EQUAL(
		    redis_server_refuse(slice_of_string(errors[i].text), &err),
		    errors[i].status);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_reply_may_come_byte_by_byte_and_move),
	    SUITE_CASE(what_is_no_reply_is_refused),
	    SUITE_CASE(an_aborted_exec_has_the_status_of_its_cause),
	};

	return suite_run("redis_reply", cases, SUITE_COUNT(cases), argc, argv);
}
