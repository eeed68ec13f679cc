#include <string.h>

#include "kvctl/backup/s3/s3_error.h"
#include "kvctl/backup/s3/s3_process.h"
#include "kvctl/backup/s3/s3_text.h"
#include "tests/support/suite.h"

static void
times_may_have_a_fraction_and_a_zone(void)
{
	CU_ASSERT_EQUAL(s3_parse_time("2013-05-24T00:00:00Z"), 1369353600);
	CU_ASSERT_EQUAL(s3_parse_time("2013-05-24T00:00:00.5Z"), 1369353600);
	CU_ASSERT_EQUAL(s3_parse_time("2013-05-24T02:00:00+02:00"), 1369353600);
	CU_ASSERT_EQUAL(s3_parse_time("2013-05-23T23:30:00-0030"), 1369353600);
	CU_ASSERT_EQUAL(s3_parse_time("2013-05-24T00:00:00"), 0);
	CU_ASSERT_EQUAL(s3_parse_time("tomorrow"), 0);
}

static void
each_quoted_part_of_a_secret_is_hidden(void)
{
	char text[] = "bad 0123456789abcdefghij, 23456789abcde... and 0123";

	s3_redact(text, slice_of_string("0123456789abcdefghij"));
	CU_ASSERT_STRING_EQUAL(text, "bad *, *... and 0123");
	s3_redact(text, SLICE_EMPTY);
	s3_redact(text, slice_of_string("bad"));
	CU_ASSERT_STRING_EQUAL(text, "* *, *... and 0123");
}

static void
long_words_are_shortened_first(void)
{
	char text[] = "arn:aws:sts::000000000000:assumed-role/backup-writer/"
		      "shop-0 may not kms:Decrypt";

	s3_shorten(text, 60);
	CU_ASSERT_STRING_EQUAL(
	    text, "arn:aws:sts::000...kup-writer/shop-0 may not kms:Decrypt");
	s3_shorten(text, 11);
	CU_ASSERT_STRING_EQUAL(text, "arn:...rypt");
}

static void
any_error_body_becomes_a_line_of_text(void)
{
	static const char *const rows[][3] = {
	    {"<Error><Code>A</Code><Message>No.</Message><Details>Why\n  so"
	     "</Details></Error>",
		"A", "No. Why so"},
	    {"<ErrorResponse><Error><Code>B</Code><Message>&#x1b;[2J</Message>"
	     "</Error></ErrorResponse>",
		"B", "?[2J"},
	    {"{\"Code\":\"C\",\"Message\":\"m\",\"Token\":\"t\"}", "C", "m"},
	    {"{\"SecretAccessKey\":\"cut off", "", ""},
	    {"<html><title>404 Gone</title><style>p {}", "", "404 Gone"},
	    {"plain\a\r\ntext\n", "", "plain? text"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct s3_xml_error error;

		s3_error_decode(slice_of_string(rows[i][0]), &error);
		CU_ASSERT_STRING_EQUAL(error.code, rows[i][1]);
		CU_ASSERT_STRING_EQUAL(error.message, rows[i][2]);
	}
}

static void
a_command_is_split_as_by_a_shell(void)
{
	static const char expected[] = "/a b/c\0$d\\\0e f\0\0g\"\\h\0i#";
	struct buffer words = {0};

	CU_ASSERT(s3_process_split(
	    slice_of_string(
		"\"/a b\"/c  '$d\\' e\\ f '' \"g\\\"\\h\" i# # a comment"),
	    &words));
	CU_ASSERT(slice_equal(
	    buffer_slice(&words), slice_of(expected, sizeof(expected))));
	CU_ASSERT(!s3_process_split(slice_of_string("a 'b"), &words));
	buffer_deinit(&words);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(times_may_have_a_fraction_and_a_zone),
	    SUITE_CASE(each_quoted_part_of_a_secret_is_hidden),
	    SUITE_CASE(long_words_are_shortened_first),
	    SUITE_CASE(any_error_body_becomes_a_line_of_text),
	    SUITE_CASE(a_command_is_split_as_by_a_shell),
	};

	return suite_run("s3_text", cases, SUITE_COUNT(cases), argc, argv);
}
