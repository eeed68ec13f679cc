/* test_reply_scanner - replies that arrive in pieces, and exceed a limit. */
#include "common/base/arithmetic.h"
#include "frontend/http/bridge/reply_scanner.h"
#include "tests/support/suite.h"

#define LIMIT 500U
#define SUBSTITUTE "-" REPLY_TOO_LARGE_ERROR "\r\n"

/* Each '#' of the pattern becomes a string of 300 bytes that look like RESP. */
static void
expand(struct buffer *out, const char *pattern)
{
	for (; *pattern != '\0'; pattern++) {
		if (*pattern != '#') {
			buffer_append_byte(out, (uint8_t)*pattern);
			continue;
		}
		buffer_printf(out, "$300\r\n");
		for (int i = 0; i < 75; i++)
			buffer_printf(out, ":1\r\n");
		buffer_printf(out, "\r\n");
	}
}

static void
expect_in_any_pieces(
    struct reply_scanner initial, const char *sent, const char *kept)
{
	struct buffer input = {0};
	struct buffer expected = {0};

	expand(&input, sent);
	expand(&expected, kept);
	initial.bytes_max = LIMIT;
	for (size_t piece = 1; piece <= buffer_size(&input); piece++) {
		struct reply_scanner scanner = initial;
		enum resp_read read = RESP_READ_INCOMPLETE;
		struct buffer replies = {0};

		for (size_t at = 0; at < buffer_size(&input); at += piece) {
			CU_ASSERT_EQUAL(read, RESP_READ_INCOMPLETE);
			buffer_append(&replies, input.data + at,
			    u64_min(piece, buffer_size(&input) - at));
			read = reply_scanner_scan(&scanner, &replies);
			CU_ASSERT_TRUE(buffer_size(&replies) <=
			    LIMIT + 3 * REPLY_KEPT_BYTES);
		}
		CU_ASSERT_EQUAL(read, RESP_READ_OK);
		CU_ASSERT_TRUE(slice_equal(
		    buffer_slice(&replies), buffer_slice(&expected)));
		buffer_deinit(&replies);
	}
	buffer_deinit(&input);
	buffer_deinit(&expected);
}

static void
a_reply_beyond_the_limit_is_replaced(void)
{
	expect_in_any_pieces((struct reply_scanner){.awaited_replies = 5},
	    "###$2\r\nok\r\n:0\r\n",
	    "#" SUBSTITUTE SUBSTITUTE "$2\r\nok\r\n:0\r\n");
}

static void
a_replaced_array_leaves_its_room_to_the_next_reply(void)
{
	expect_in_any_pieces((struct reply_scanner){.awaited_replies = 3},
	    "*4\r\n#*2\r\n#:1\r\n#_\r\n#:0\r\n", SUBSTITUTE "#:0\r\n");
}

static void
the_elements_of_exec_are_replaced_one_by_one(void)
{
	const struct reply_scanner scanner = {
	    .awaited_replies = 3, .awaits_exec = true};

	expect_in_any_pieces(scanner, "+OK\r\n*3\r\n#:7\r\n*1\r\n#:0\r\n",
	    "+OK\r\n*3\r\n#:7\r\n" SUBSTITUTE ":0\r\n");
	expect_in_any_pieces(
	    scanner, "+OK\r\n*-1\r\n:0\r\n", "+OK\r\n*-1\r\n:0\r\n");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_reply_beyond_the_limit_is_replaced),
	    SUITE_CASE(a_replaced_array_leaves_its_room_to_the_next_reply),
	    SUITE_CASE(the_elements_of_exec_are_replaced_one_by_one),
	};

	return suite_run(
	    "reply_scanner", cases, SUITE_COUNT(cases), argc, argv);
}
