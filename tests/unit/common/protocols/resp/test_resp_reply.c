/* test_resp_reply - tokenizing and splitting encoded replies. */
#include <stdio.h>
#include <string.h>

#include "common/protocols/resp/resp_reply.h"
#include "tests/support/suite.h"

static const char *const replies[] = {"+OK\r\n", "-ERR no\r\n", ":-1\r\n",
    "$-1\r\n", "*-1\r\n", "*0\r\n", "_\r\n", ",1.5\r\n", "#t\r\n", "(12\r\n",
    "$0\r\n\r\n", "$4\r\n*1\r\n\r\n", "=5\r\ntxt:a\r\n",
    "%1\r\n+a\r\n~2\r\n:1\r\n*1\r\n_\r\n", "*2\r\n*0\r\n$1\r\n\n\r\n"};

static void
a_reply_is_taken_whole_and_alone(void)
{
	for (size_t i = 0; i < SUITE_COUNT(replies); i++) {
		char text[64];
		struct slice input;
		struct slice reply;

		snprintf(text, sizeof(text), "%s:7\r\n", replies[i]);
		input = slice_of_string(text);
		CU_ASSERT_TRUE(resp_reply_take(&input, &reply));
		CU_ASSERT_TRUE(slice_equal(reply, slice_of_string(replies[i])));
		CU_ASSERT_TRUE(slice_equal(input, slice_of_string(":7\r\n")));
	}
}

static void
expect_refusal(struct slice bytes)
{
	struct slice input = bytes;
	struct slice reply;

	CU_ASSERT_FALSE(resp_reply_take(&input, &reply));
	CU_ASSERT_EQUAL(input.size, bytes.size);
}

static void
truncated_and_malformed_replies_are_refused(void)
{
	static const char *const malformed[] = {"?\r\n", "$x\r\n", "$-2\r\n",
	    "\r\n", "%9223372036854775807\r\n", "$9223372036854775807\r\n"};

	for (size_t i = 0; i < SUITE_COUNT(replies); i++)
		for (size_t size = 0; size < strlen(replies[i]); size++)
			expect_refusal(slice_of(replies[i], size));
	for (size_t i = 0; i < SUITE_COUNT(malformed); i++)
		expect_refusal(slice_of_string(malformed[i]));
}

static void
only_an_array_is_opened(void)
{
	static const char *const others[] = {
	    "*-1\r\n", "_\r\n", "-EXECABORT\r\n", "~0\r\n", ""};
	struct slice input = slice_of_string("*1\r\n:7\r\n");

	CU_ASSERT_TRUE(resp_reply_open_array(&input));
	CU_ASSERT_TRUE(slice_equal(input, slice_of_string(":7\r\n")));
	for (size_t i = 0; i < SUITE_COUNT(others); i++) {
		input = slice_of_string(others[i]);
		CU_ASSERT_FALSE(resp_reply_open_array(&input));
	}
}

static void
a_token_has_its_number_and_text(void)
{
	static const struct {
		const char *bytes;
		int64_t number;
		const char *text;
	} tokens[] = {{"+OK\r\n", 0, "OK"}, {"-ERR a b\r\n", 0, "ERR a b"},
	    {",1.5\r\n", 0, "1.5"}, {"_\r\n", 0, ""}, {":0\r\n", 0, ""},
	    {":999999999\r\n", 999999999, ""},
	    {":-9223372036854775808\r\n", INT64_MIN, ""},
	    {":9223372036854775807\r\n", INT64_MAX, ""}, {":7\n", 7, ""},
	    {"$-1\r\n", -1, ""}, {"*-1\r\n", -1, ""}, {"%12\r\n", 12, ""},
	    {"*4294967295\r\n", UINT32_MAX, ""}, {"$0\r\n\r\n", 0, ""},
	    {"$3\r\na\r\n\r\n", 3, "a\r\n"}, {"=4\r\ntxt:\r\n", 4, "txt:"}};

	for (size_t i = 0; i < SUITE_COUNT(tokens); i++) {
		struct slice input = slice_of_string(tokens[i].bytes);
		struct resp_token token;

		for (size_t size = 0; size < input.size; size++) {
			struct slice part = slice_of(input.data, size);

			CU_ASSERT_EQUAL(resp_reply_next(&part, &token),
			    RESP_READ_INCOMPLETE);
			CU_ASSERT_EQUAL(part.size, size);
		}
		CU_ASSERT_EQUAL(resp_reply_next(&input, &token), RESP_READ_OK);
		CU_ASSERT_EQUAL(input.size, 0);
		CU_ASSERT_EQUAL(token.type, tokens[i].bytes[0]);
		CU_ASSERT_EQUAL(token.number, tokens[i].number);
		CU_ASSERT_TRUE(
		    slice_equal(token.text, slice_of_string(tokens[i].text)));
	}
}

static void
a_malformed_token_is_not_mistaken_for_an_incomplete_one(void)
{
	static const char *const malformed[] = {"\n", "\r\n", "?1\r\n", ":\r\n",
	    ":01\r\n", ":1x\r\n", ":9223372036854775808\r\n", "$-2\r\n",
	    "%-1\r\n", "=-1\r\n", "*4294967296\r\n", "$1\r\nabc",
	    "=3\r\ntxt\r\n"};
	static uint8_t endless[RESP_REPLY_LINE_BYTES_MAX + 1];
	struct slice input = slice_of(endless, sizeof(endless));
	struct resp_token token;

	memset(endless, '+', sizeof(endless));
	CU_ASSERT_EQUAL(resp_reply_next(&input, &token), RESP_READ_MALFORMED);
	input.size--;
	CU_ASSERT_EQUAL(resp_reply_next(&input, &token), RESP_READ_INCOMPLETE);
	for (size_t i = 0; i < SUITE_COUNT(malformed); i++) {
		input = slice_of_string(malformed[i]);
		CU_ASSERT_EQUAL(
		    resp_reply_next(&input, &token), RESP_READ_MALFORMED);
		CU_ASSERT_EQUAL(input.size, strlen(malformed[i]));
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_reply_is_taken_whole_and_alone),
	    SUITE_CASE(truncated_and_malformed_replies_are_refused),
	    SUITE_CASE(only_an_array_is_opened),
	    SUITE_CASE(a_token_has_its_number_and_text),
	    SUITE_CASE(a_malformed_token_is_not_mistaken_for_an_incomplete_one),
	};

	return suite_run("resp_reply", cases, SUITE_COUNT(cases), argc, argv);
}
