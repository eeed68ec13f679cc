#include <string.h>

#include "kvctl/trace/trace_line.h"
#include "tests/support/suite.h"

static void
expect(struct slice text, const char *wanted)
{
	CU_ASSERT_TRUE(slice_equal(text, slice_of_string(wanted)));
}

static void
request_has_all_its_parts(void)
{
	struct buffer memory = {0};
	struct trace_line line;

	trace_line_parse(
	    slice_of_string(
		"request 1339518083.107000 tcp-1 redis 12 3 456 error "
		"\"an\\x6ea b\" [7 [::1]:60866] \"SET\" * \"k\\n\\\"\" "
		"\"v\\x00\"~100 \"px\" ~2"),
	    &memory, &line);
	CU_ASSERT_EQUAL_FATAL(line.kind, TRACE_LINE_REQUEST);
	CU_ASSERT_EQUAL(line.time_ms, 1339518083107);
	expect(line.worker, "tcp-1");
	expect(line.protocol, "redis");
	CU_ASSERT_EQUAL(line.elapsed_us, 12);
	CU_ASSERT_EQUAL(line.requests, 3);
	CU_ASSERT_EQUAL(line.bytes, 456);
	CU_ASSERT_TRUE(line.is_error);
	expect(line.user, "anna b");
	CU_ASSERT_EQUAL(line.database, 7);
	expect(line.client, "[::1]:60866");
	CU_ASSERT_EQUAL_FATAL(line.word_count, 4);
	expect(line.words[0].text, "SET");
	expect(line.words[1].text, "k\n\"");
	CU_ASSERT_TRUE(line.words[1].is_key && !line.words[2].is_key);
	CU_ASSERT_TRUE(slice_equal(line.words[2].text, slice_of("v\0", 2)));
	CU_ASSERT_EQUAL(line.words[2].left_out, 100);
	CU_ASSERT_EQUAL(line.words_left_out, 2);
	buffer_deinit(&memory);
}

static void
others_are_told_apart(void)
{
	struct buffer memory = {0};
	struct trace_line line;

	trace_line_parse(
	    slice_of_string("worker 1.500000 http-0 10 15 20 30 40 50"),
	    &memory, &line);
	CU_ASSERT_EQUAL_FATAL(line.kind, TRACE_LINE_WORKER);
	CU_ASSERT_EQUAL(line.time_ms, 1500);
	CU_ASSERT_EQUAL(line.cpu_us, 10);
	CU_ASSERT_EQUAL(line.delayed_us, 15);
	CU_ASSERT_EQUAL(line.requests, 20);
	CU_ASSERT_EQUAL(line.clients, 30);
	CU_ASSERT_EQUAL(line.writes, 40);
	CU_ASSERT_EQUAL(line.oldest_us, 50);
	trace_line_parse(slice_of_string("lost 17"), &memory, &line);
	CU_ASSERT_EQUAL(line.kind, TRACE_LINE_LOST);
	CU_ASSERT_EQUAL(line.lost, 17);
	buffer_deinit(&memory);
}

/* Truncated lines, and lines from a later release. */
static void
what_makes_no_sense_is_left_out(void)
{
	static const char whole[] =
	    "request 1.000000 tcp-0 http 1 1 1 ok \"u\" [0 a:1] \"get\" * "
	    "\"k\"~5";
	struct buffer memory = {0};
	struct trace_line line;

	for (size_t size = 0; size < strlen("request 1.000000 tcp-0 http 1 1 "
					    "1 ok \"u\" [0 a:1] \"get");
	     size++) {
		trace_line_parse(slice_of(whole, size), &memory, &line);
		CU_ASSERT_EQUAL(line.kind, TRACE_LINE_OTHER);
	}
	trace_line_parse(
	    slice_of_string("soon 1.000000 what ever"), &memory, &line);
	CU_ASSERT_EQUAL(line.kind, TRACE_LINE_OTHER);
	trace_line_parse(
	    slice_of_string("request 1.000000 tcp-0 http 1 1 1 ok \"\\q\" [0 "
			    "a:1] \"get\""),
	    &memory, &line);
	CU_ASSERT_EQUAL(line.kind, TRACE_LINE_OTHER);
	buffer_deinit(&memory);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(request_has_all_its_parts),
	    SUITE_CASE(others_are_told_apart),
	    SUITE_CASE(what_makes_no_sense_is_left_out),
	};

	return suite_run("trace_line", cases, SUITE_COUNT(cases), argc, argv);
}
