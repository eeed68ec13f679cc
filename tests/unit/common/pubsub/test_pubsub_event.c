#include <string.h>

#include "common/pubsub/pubsub_event.h"
#include "tests/support/suite.h"

static void
bytes_are_as_specified(void)
{
	static const char golden[] = "\x14\0\0\0\2\1\0\0\0\0\0\0\0\0"
				     "\4\0\0\0newshi"
				     "\x10\0\0\0\3\1\7\0\0\0\0\0\0\0"
				     "\2\0\0\0n*"
				     "\x0f\0\0\0\4\0\x08\0\0\0\0\0\0\0"
				     "\0\0\0\0k";
	struct buffer bytes = {0};
	struct slice rest, one;
	struct pubsub_event event = {.type = PUBSUB_MESSAGE,
	    .is_sharded = true,
	    .name = slice_of_string("news"),
	    .text = slice_of_string("hi")};

	pubsub_event_append(&bytes, &event);
	event = (struct pubsub_event){.type = PUBSUB_COUNT,
	    .kind = SUBSCRIPTION_PATTERN,
	    .number = 7,
	    .name = slice_of_string("n*")};
	pubsub_event_append(&bytes, &event);
	event = (struct pubsub_event){
	    .type = PUBSUB_NOTICE, .number = 8, .text = slice_of_string("k")};
	pubsub_event_append(&bytes, &event);
	rest = buffer_slice(&bytes);
	CU_ASSERT_TRUE(slice_equal(rest, slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE_FATAL(pubsub_event_decode(&rest, &event, &one));
	CU_ASSERT_EQUAL(one.size, 24);
	CU_ASSERT_EQUAL(event.type, PUBSUB_MESSAGE);
	CU_ASSERT_TRUE(event.is_sharded);
	CU_ASSERT_TRUE(slice_equal(event.name, slice_of_string("news")));
	CU_ASSERT_TRUE(slice_equal(event.text, slice_of_string("hi")));
	CU_ASSERT_TRUE_FATAL(pubsub_event_decode(&rest, &event, &one));
	CU_ASSERT_EQUAL(event.type, PUBSUB_COUNT);
	CU_ASSERT_EQUAL(event.kind, SUBSCRIPTION_PATTERN);
	CU_ASSERT_EQUAL(event.number, 7);
	CU_ASSERT_TRUE_FATAL(pubsub_event_decode(&rest, &event, &one));
	CU_ASSERT_EQUAL(event.type, PUBSUB_NOTICE);
	CU_ASSERT_EQUAL(event.number, 8);
	CU_ASSERT_FALSE(pubsub_event_decode(&rest, &event, &one));
	buffer_deinit(&bytes);
}

static void
a_total_is_as_specified(void)
{
	static const char golden[] = "\46\0\0\0\6\0\7\0\0\0\0\0\0\0\0\0\0\0"
				     "\3\0\0\0\0\0\0\0\2\0\0\0\0\0\0\0"
				     "\1\0\0\0\0\0\0\0";
	const struct pubsub_total total = {7, 3, 2, 1};
	struct pubsub_total decoded;
	struct pubsub_event event;
	struct buffer bytes = {0};
	struct slice rest;
	struct slice one;

	pubsub_total_append(&bytes, &total);
	rest = buffer_slice(&bytes);
	CU_ASSERT_TRUE(slice_equal(rest, slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE_FATAL(pubsub_event_decode(&rest, &event, &one));
	CU_ASSERT_TRUE_FATAL(pubsub_total_decode(&event, &decoded));
	CU_ASSERT_EQUAL(memcmp(&decoded, &total, sizeof(total)), 0);
	event.text.size--;
	CU_ASSERT_FALSE(pubsub_total_decode(&event, &decoded));
	buffer_deinit(&bytes);
}

static void
what_is_cut_short_waits_and_nonsense_is_passed_over(void)
{
	static const char *const nonsense[] = {
	    "\5\2\0\0\0\0\0\0\0\0\0\0\0\0", /* of a later release */
	    "\3\3\0\0\0\0\0\0\0\0\0\0\0\0", /* no kind of subscription */
	    "\2\0\0\0\0\0\0\0\0\0\1\0\0\0", /* a name that is not there */
	};
	struct pubsub_event event;
	struct slice one;

	for (size_t i = 0; i < SUITE_COUNT(nonsense); i++) {
		uint8_t bytes[18] = {14};
		struct slice rest = slice_of(bytes, sizeof(bytes) - 1);

		memcpy(bytes + 4, nonsense[i], 14);
		CU_ASSERT_FALSE(pubsub_event_decode(&rest, &event, &one));
		rest = slice_of(bytes, sizeof(bytes));
		CU_ASSERT_TRUE(pubsub_event_decode(&rest, &event, &one));
		CU_ASSERT_EQUAL(event.type, 0);
		CU_ASSERT_EQUAL(rest.size, 0);
	}
}

static void
loss_has_its_bytes(void)
{
	static const char golden[] = "\17\0\0\0\5\1\0\0\0\0\0\0\0\0\1\0\0\0c";
	struct pubsub_event event = {.type = PUBSUB_LOST,
	    .is_sharded = true,
	    .name = slice_of_string("c")};
	struct buffer bytes = {0};
	struct slice rest;
	struct slice one;

	pubsub_event_append(&bytes, &event);
	rest = buffer_slice(&bytes);
	CU_ASSERT_TRUE(slice_equal(rest, slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE_FATAL(pubsub_event_decode(&rest, &event, &one));
	CU_ASSERT_EQUAL(event.type, PUBSUB_LOST);
	CU_ASSERT_TRUE(event.is_sharded);
	buffer_deinit(&bytes);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(bytes_are_as_specified),
	    SUITE_CASE(loss_has_its_bytes),
	    SUITE_CASE(a_total_is_as_specified),
	    SUITE_CASE(what_is_cut_short_waits_and_nonsense_is_passed_over),
	};

	return suite_run("pubsub_event", cases, SUITE_COUNT(cases), argc, argv);
}
