#include <stdio.h>
#include <string.h>

#include "kvctl/migrate/digest/document_digest.h"
#include "kvctl/migrate/target/import_mark.h"
#include "kvctl/migrate/digest/value_digest.h"
#include "tests/support/suite.h"

static uint64_t
digest_of(enum value_kind kind, const char *text)
{
	struct redis_reply_reader reader = {0};
	const struct redis_reply *reply;
	struct error err;
	uint64_t digest;
	size_t size;

	ASSERT_OK(redis_reply_read(
		      &reader, slice_of_string(text), &reply, &size, &err),
	    &err);
	CU_ASSERT_PTR_NOT_NULL_FATAL(reply);
	digest = value_digest(kind, READ_ELEMENTS, reply, false);
	redis_reply_reader_deinit(&reader);
	return digest;
}

#define AB "*2\r\n$1\r\na\r\n$1\r\nb\r\n"
#define BA "*2\r\n$1\r\nb\r\n$1\r\na\r\n"
#define ABCD "*4\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n$1\r\nd\r\n"
#define CDAB "*4\r\n$1\r\nc\r\n$1\r\nd\r\n$1\r\na\r\n$1\r\nb\r\n"
#define ADCB "*4\r\n$1\r\na\r\n$1\r\nd\r\n$1\r\nc\r\n$1\r\nb\r\n"

static void
the_order_counts_where_there_is_one(void)
{
	CU_ASSERT_EQUAL(digest_of(KIND_SET, AB), digest_of(KIND_SET, BA));
	CU_ASSERT_NOT_EQUAL(digest_of(KIND_LIST, AB), digest_of(KIND_LIST, BA));
	CU_ASSERT_EQUAL(digest_of(KIND_HASH, ABCD), digest_of(KIND_HASH, CDAB));
	CU_ASSERT_NOT_EQUAL(
	    digest_of(KIND_HASH, ABCD), digest_of(KIND_HASH, ADCB));
	CU_ASSERT_NOT_EQUAL(digest_of(KIND_SET, AB), digest_of(KIND_SET, ABCD));
	CU_ASSERT_NOT_EQUAL(digest_of(KIND_STRING, "$-1\r\n"),
	    digest_of(KIND_STRING, "$0\r\n\r\n"));
	CU_ASSERT_EQUAL(digest_of(KIND_ZSET, "*2\r\n$1\r\na\r\n$2\r\n-0\r\n"),
	    digest_of(KIND_ZSET, "*2\r\n$1\r\na\r\n$1\r\n0\r\n"));
	CU_ASSERT_EQUAL(
	    value_kind_of(slice_of_string("MBbloom--")), KIND_OTHER);
}

static void
only_scores_are_compared_as_numbers(void)
{
	uint64_t tenth = digest_of(KIND_ZSET, "*2\r\n$1\r\na\r\n$3\r\n0.1\r\n");

	CU_ASSERT_EQUAL(tenth,
	    digest_of(
		KIND_ZSET, "*2\r\n$1\r\na\r\n$19\r\n0.10000000000000001\r\n"));
	CU_ASSERT_NOT_EQUAL(tenth,
	    digest_of(
		KIND_ZSET, "*2\r\n$1\r\na\r\n$19\r\n0.10000000000000002\r\n"));
	CU_ASSERT_NOT_EQUAL(digest_of(KIND_STRING, "$2\r\n-0\r\n"),
	    digest_of(KIND_STRING, "$1\r\n0\r\n"));
}

static void
documents_are_compared_as_values(void)
{
	static const struct {
		const char *first;
		const char *second;
		bool is_equal;
	} rows[] = {
	    {"{\"a\":1, \"\\u0062\":[]}", "{\"b\":[],\"a\":1}", true},
	    {"[1e2,-0,1.50,3]", "[100.0,0.0,1.5,3.0]", true},
	    {"[0.10000000149011612]", "[0.1]", true},
	    {"100000000000000000001", "1e20", true},
	    {"18446744073709551615", "18446744073709551614", false},
	    {"-9007199254740993", "-9007199254740992", false},
	    {"1.000001", "1.000002", false},
	    {"{\"t\":1800000000.5}", "{\"t\":1800000001.5}", false},
	    {"1e300", "2e300", false},
	    {"{\"a\":1,\"b\":2}", "{\"a\":2,\"b\":1}", false},
	    {"[1,2]", "[2,1]", false},
	    {"[[1],2]", "[[1,2]]", false},
	    {"[]", "{}", false},
	    {"\"1\"", "1", false},
	    {"[1", "[2", false},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(
		    document_digest(slice_of_string(rows[i].first)) ==
			document_digest(slice_of_string(rows[i].second)),
		    rows[i].is_equal);
}

static void
a_mark_says_what_was_written(void)
{
	static const struct import_mark marks[] = {
	    {.phase = IMPORT_COPYING},
	    {.phase = IMPORT_FOLLOWING,
		.copy = {"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", 12},
		.id = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb",
		.position = UINT64_MAX,
		.database = 15,
		.horizon_ms = 7},
	    {.phase = IMPORT_FOLLOWING,
		.holds_fields = true,
		.failed_count = 2,
		.failed_command = "SETRANGE k 1"},
	};

	for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
		struct import_mark mark = {0};
		struct buffer texts[2] = {{0}};

		import_mark_write(&marks[i], &texts[0]);
		CU_ASSERT_TRUE(buffer_size(&texts[0]) < IMPORT_MARK_BYTES_MAX);
		CU_ASSERT_TRUE(
		    import_mark_read(buffer_slice(&texts[0]), &mark));
		/* The node's text is compared with that of what was read. */
		import_mark_write(&mark, &texts[1]);
		CU_ASSERT_TRUE(slice_equal(
		    buffer_slice(&texts[0]), buffer_slice(&texts[1])));
		CU_ASSERT_EQUAL(mark.position, marks[i].position);
		CU_ASSERT_EQUAL(mark.holds_fields, marks[i].holds_fields);
		CU_ASSERT_STRING_EQUAL(mark.id, marks[i].id);
		buffer_deinit(&texts[0]);
		buffer_deinit(&texts[1]);
	}
	CU_ASSERT_FALSE(
	    import_mark_read(slice_of_string("kvctl import 2: copying"),
		&(struct import_mark){0}));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_order_counts_where_there_is_one),
	    SUITE_CASE(only_scores_are_compared_as_numbers),
	    SUITE_CASE(documents_are_compared_as_values),
	    SUITE_CASE(a_mark_says_what_was_written),
	};

	return suite_run("value_digest", cases, SUITE_COUNT(cases), argc, argv);
}
