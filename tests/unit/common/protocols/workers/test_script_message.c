/* test_script_message - the encoding of scripts and of their outcomes. */
#include <string.h>

#include "common/codec/append.h"
#include "common/protocols/workers/script_message.h"
#include "tests/support/suite.h"

static void
a_request_is_as_specified(void)
{
	static const char golden[] = "\1\3\7\0\0\0\1\0\0\0\2\0\0\0"
				     "\0\0\0\0\2\0\0\0ab\1\0\0\0k\0\0\0\0";
	struct buffer arguments = {0};
	struct buffer bytes = {0};
	struct script_request request = {.by_digest = true,
	    .database = 3,
	    .client = 7,
	    .key_count = 1,
	    .argument_count = 2,
	    .text = slice_of_string("ab")};
	struct slice rest;
	uint32_t count;
	struct error err;

	sized_append(&arguments, slice_of_string("k"));
	sized_append(&arguments, SLICE_EMPTY);
	request.arguments = buffer_slice(&arguments);
	script_request_add(&bytes, &request);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&bytes), slice_of(golden, sizeof(golden) - 1)));
	ASSERT_OK(
	    script_request_check(buffer_slice(&bytes), &count, &err), &err);
	CU_ASSERT_EQUAL(count, 1);
	rest = buffer_slice(&bytes);
	CU_ASSERT_TRUE_FATAL(script_request_next(&rest, &request));
	CU_ASSERT_TRUE(request.by_digest && !request.only_reads);
	CU_ASSERT_EQUAL(request.client, 7);
	CU_ASSERT_TRUE(
	    slice_equal(request.arguments, buffer_slice(&arguments)));
	CU_ASSERT_EQUAL(rest.size, 0);
	/* Nothing that is cut short is one. */
	for (size_t size = 1; size < buffer_size(&bytes); size++)
		CU_ASSERT_EQUAL(script_request_check(
				    slice_of(bytes.data, size), &count, &err),
		    STATUS_INVALID);
	buffer_deinit(&arguments);
	buffer_deinit(&bytes);
}

static void
more_keys_than_arguments_are_refused(void)
{
	struct buffer bytes = {0};
	uint32_t count;
	struct error err;

	script_request_add(&bytes, &(struct script_request){.key_count = 1});
	CU_ASSERT_EQUAL(
	    script_request_check(buffer_slice(&bytes), &count, &err),
	    STATUS_INVALID);
	buffer_deinit(&bytes);
}

static void
a_reply_has_a_batch_for_each_set(void)
{
	struct buffer bytes = {0};
	struct script_result result = {
	    .set = 1, .reply = slice_of_string(":1\r\n")};
	struct slice rest;
	struct slice batch;
	struct slice refusals;
	struct error err;

	script_result_add(&bytes, &result);
	result = (struct script_result){.outcome = SCRIPT_AGAIN};
	script_result_add(&bytes, &result);
	sized_append(&bytes, SLICE_EMPTY);
	CU_ASSERT_EQUAL(
	    script_reply_check(buffer_slice(&bytes), 2, &refusals, &err),
	    STATUS_INVALID);
	sized_append(&bytes, slice_of_string("batch"));
	ASSERT_OK(
	    script_reply_check(buffer_slice(&bytes), 2, &refusals, &err), &err);
	rest = buffer_slice(&bytes);
	script_result_take(&rest, &result);
	CU_ASSERT_EQUAL(result.set, 1);
	CU_ASSERT_TRUE(slice_equal(result.reply, slice_of_string(":1\r\n")));
	script_result_take(&rest, &result);
	CU_ASSERT_EQUAL(result.outcome, SCRIPT_AGAIN);
	script_batch_take(&rest, &batch);
	CU_ASSERT_EQUAL(batch.size, 0);
	script_batch_take(&rest, &batch);
	CU_ASSERT_TRUE(slice_equal(batch, slice_of_string("batch")));
	CU_ASSERT_EQUAL(refusals.size, 0);
	buffer_deinit(&bytes);
}

static void
what_was_refused_follows_for_each_script(void)
{
	struct script_result result = {.outcome = SCRIPT_AGAIN};
	struct script_refusal refusal = {2, slice_of_string("incr")};
	struct buffer bytes = {0};
	struct buffer list = {0};
	struct slice refusals;
	struct slice of_one;
	struct error err;

	script_result_add(&bytes, &result);
	script_result_add(&bytes, &result);
	script_refusal_add(&list, &refusal);
	sized_append(&bytes, SLICE_EMPTY);
	sized_append(&bytes, buffer_slice(&list));
	ASSERT_OK(
	    script_reply_check(buffer_slice(&bytes), 2, &refusals, &err), &err);
	CU_ASSERT_EQUAL(script_refusals_decode(&refusals).size, 0);
	of_one = script_refusals_decode(&refusals);
	CU_ASSERT_TRUE(script_refusal_take(&of_one, &refusal));
	CU_ASSERT_EQUAL(refusal.access, 2);
	CU_ASSERT_TRUE(slice_equal(refusal.object, slice_of_string("incr")));
	CU_ASSERT_FALSE(script_refusal_take(&of_one, &refusal));
	CU_ASSERT_EQUAL(script_refusals_decode(&refusals).size, 0);
	bytes.end--;
	CU_ASSERT_EQUAL(
	    script_reply_check(buffer_slice(&bytes), 2, &refusals, &err),
	    STATUS_INVALID);
	buffer_deinit(&list);
	buffer_deinit(&bytes);
}

static void
what_was_published_stands_among_the_refusals(void)
{
	struct script_publication publication = {
	    true, slice_of_string("channel"), slice_of_string("text")};
	struct script_refusal refusal = {2, slice_of_string("incr")};
	struct buffer bytes = {0};
	struct slice rest;

	script_refusal_add(&bytes, &refusal);
	script_publication_add(&bytes, &publication);
	refusal.access = SCRIPT_PUBLISHED;
	script_refusal_add(&bytes, &refusal);
	rest = buffer_slice(&bytes);
	CU_ASSERT_TRUE_FATAL(script_publication_take(&rest, &publication));
	CU_ASSERT_TRUE(publication.is_sharded);
	CU_ASSERT_TRUE(
	    slice_equal(publication.channel, slice_of_string("channel")));
	CU_ASSERT_TRUE(slice_equal(publication.text, slice_of_string("text")));
	/* The other one is damaged. */
	CU_ASSERT_FALSE(script_publication_take(&rest, &publication));
	/* A release that knows only refusals sees one of an unknown kind. */
	rest = buffer_slice(&bytes);
	CU_ASSERT_TRUE(script_refusal_take(&rest, &refusal));
	CU_ASSERT_TRUE(script_refusal_take(&rest, &refusal));
	CU_ASSERT_EQUAL(refusal.access, SCRIPT_PUBLISHED);
	buffer_deinit(&bytes);
}

/* By bits that earlier releases take, and that say nothing to them. */
static void
who_asks_for_calls_is_understood_by_all(void)
{
	static const struct {
		struct script_request request;
		uint8_t bits;
	} cases[] = {
	    {{.reports_calls = true}, 64},
	    {{.reports_calls = true, .by_digest = true}, 65},
	    {{.reports_calls = true, .is_multi = true}, 33},
	    {{.is_multi = true, .is_command = true}, 96},
	};

	for (unsigned i = 0; i < SUITE_COUNT(cases); i++) {
		const struct script_request *wanted = &cases[i].request;
		struct script_request request;
		struct buffer bytes = {0};
		struct slice rest;

		script_request_add(&bytes, wanted);
		rest = buffer_slice(&bytes);
		CU_ASSERT_EQUAL(rest.data[0], cases[i].bits);
		CU_ASSERT_TRUE_FATAL(script_request_next(&rest, &request));
		CU_ASSERT_EQUAL(request.reports_calls, wanted->reports_calls);
		CU_ASSERT_EQUAL(request.by_digest, wanted->by_digest);
		CU_ASSERT_EQUAL(request.is_multi, wanted->is_multi);
		CU_ASSERT_EQUAL(request.is_command, wanted->is_command);
		buffer_deinit(&bytes);
	}
}

static void
what_was_called_stands_among_the_refusals(void)
{
	static const char golden[] = "\376\22\0\0\0\3\0\0\0\0"
				     "\3\0\0\0get\2\0\0\0k\0";
	const struct slice words[] = {slice_of_string("get"), slice_of("k", 2)};
	struct script_refusal refusal = {2, slice_of_string("incr")};
	struct script_called called = {.database = 3};
	struct buffer bytes = {0};
	struct slice rest;
	struct slice word = SLICE_EMPTY;

	script_called_add(&bytes, &called, words, 2);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&bytes), slice_of(golden, sizeof(golden) - 1)));
	script_refusal_add(&bytes, &refusal);
	refusal.access = SCRIPT_CALLED;
	script_refusal_add(&bytes, &refusal);
	called = (struct script_called){.left_out = 7};
	script_called_add(&bytes, &called, NULL, 0);
	rest = buffer_slice(&bytes);
	CU_ASSERT_TRUE_FATAL(script_called_take(&rest, &called));
	CU_ASSERT_EQUAL(called.database, 3);
	CU_ASSERT_TRUE(sized_take(&called.words, &word));
	CU_ASSERT_TRUE(sized_take(&called.words, &word));
	CU_ASSERT_TRUE(slice_equal(word, words[1]));
	CU_ASSERT_FALSE(sized_take(&called.words, &word));
	/* The one between them is damaged. */
	CU_ASSERT_TRUE_FATAL(script_called_take(&rest, &called));
	CU_ASSERT_EQUAL(called.left_out, 7);
	CU_ASSERT_FALSE(script_called_take(&rest, &called));
	buffer_deinit(&bytes);
}

static void
a_damaged_table_is_added_with_or_without_other_notes(void)
{
	const struct script_result result = {.outcome = SCRIPT_AGAIN};
	const struct script_refusal refusal = {2, slice_of_string("incr")};

	for (unsigned parts = 0; parts <= 2; parts++) {
		struct buffer bytes = {0};
		struct buffer part = {0};
		struct slice refusals;
		struct error err;

		script_result_add(&bytes, &result);
		script_result_add(&bytes, &result);
		script_refusal_add(&part, &refusal);
		for (unsigned i = 0; i < parts; i++)
			sized_append(&bytes, buffer_slice(&part));
		ASSERT_OK(script_reply_check(
			      buffer_slice(&bytes), 2, &refusals, &err),
		    &err);
		CU_ASSERT_EQUAL(script_refusals_find_damage(refusals), 0);
		script_reply_add_damage(&bytes, 2, 77);
		ASSERT_OK(script_reply_check(
			      buffer_slice(&bytes), 2, &refusals, &err),
		    &err);
		CU_ASSERT_EQUAL(script_refusals_find_damage(refusals), 77);
		for (unsigned i = 0; i < parts; i++)
			CU_ASSERT_TRUE(
			    slice_starts_with(script_refusals_decode(&refusals),
				buffer_slice(&part)));
		buffer_deinit(&part);
		buffer_deinit(&bytes);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_request_is_as_specified),
	    SUITE_CASE(more_keys_than_arguments_are_refused),
	    SUITE_CASE(a_reply_has_a_batch_for_each_set),
	    SUITE_CASE(what_was_refused_follows_for_each_script),
	    SUITE_CASE(what_was_published_stands_among_the_refusals),
	    SUITE_CASE(who_asks_for_calls_is_understood_by_all),
	    SUITE_CASE(what_was_called_stands_among_the_refusals),
	    SUITE_CASE(a_damaged_table_is_added_with_or_without_other_notes),
	};

	return suite_run(
	    "script_message", cases, SUITE_COUNT(cases), argc, argv);
}
