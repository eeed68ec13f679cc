#include <stdio.h>

#include "common/engine/types/elements.h"
#include "common/engine/types/json/value_json.h"
#include "frontend/http/writes/http_put.h"
#include "tests/support/suite.h"

static const struct http_limits limits = {
    .key_bytes_max = 100,
    .value_bytes_max = 16,
    .batch_bytes_max = 4000,
};

/* A string as it is, another value as reads show it. */
static void
describe_value(struct buffer *out, const struct command *command)
{
	struct arena memory = {0};
	struct elements_edit edit;

	if (command->op == COMMAND_PUT) {
		buffer_append_slice(out, command->value);
		return;
	}
	CU_ASSERT_EQUAL(command->op, COMMAND_ELEMENTS);
	CU_ASSERT_EQUAL(
	    elements_apply(command->value, VALUE_STRING, NULL, &memory, &edit),
	    ELEMENTS_APPLIED);
	value_json_append(out, edit.type, edit.value);
	arena_deinit(&memory);
}

/* "value/ttl in ms", or the problem's status and field. */
static void
expect_bytes(
    struct slice body, const char *type, const char *query, struct slice result)
{
	struct http_request request = {.verb = HTTP_VERB_PUT, .body = body};
	struct http_problem problem;
	struct buffer scratch = {0};
	struct arena arena = {0};
	struct buffer out = {0};
	struct http_put put = {0};

	if (type != NULL)
		request.fields[HTTP_FIELD_CONTENT_TYPE] = slice_of_string(type);
	if (http_put_parse(&request, slice_of_string(query), &limits, &scratch,
		&arena, &put, &problem)) {
		describe_value(&out, &put.command);
		buffer_printf(
		    &out, "/%llu", (unsigned long long)put.command.expiry_ms);
	} else {
		buffer_printf(&out, "%u %s", problem.status,
		    problem.field == NULL ? "" : problem.field);
	}
	if (!slice_equal(buffer_slice(&out), result))
		fprintf(stderr, "%.*s is %.*s\n", (int)body.size,
		    (const char *)body.data, (int)buffer_size(&out),
		    (const char *)out.data);
	CU_ASSERT(slice_equal(buffer_slice(&out), result));
	buffer_deinit(&out);
	buffer_deinit(&scratch);
	arena_deinit(&arena);
}

static void
expect(const char *body, const char *result)
{
	expect_bytes(slice_of_string(body), NULL, "", slice_of_string(result));
}

static void
the_usual_body_is_taken(void)
{
	expect("{\"value\": \"Saurab\", \"ttl\": 3600}", "Saurab/3600000");
	expect("{\"value\":\"x\"}", "x/0");
	expect("\r\n\t {\t\"ttl\" : 0.5 ,\n\"value\" : \"\" }\n", "/500");
	expect("{\"value\":\"\xc3\xa9\"}", "\xc3\xa9/0");
}

static void
the_unusual_body_is_taken_as_well(void)
{
	expect("{\"value\":\"a\\nb\\u00e9\\\"\"}", "a\nb\xc3\xa9\"/0");
	expect("{\"value\":\"\\ud83d\\ude00\"}", "\xf0\x9f\x98\x80/0");
	expect("{\"v\\u0061lue\":\"x\"}", "x/0");
	expect("{\"value\":\"x\",\"ttl\":null}", "x/0");
	expect("{\"value\":\"x\",\"ttl\":1e1}", "x/10000");
	expect("{\"value\":\"x\",\"ttl\":1.5e-2}", "x/15");
	expect("{\"value_b64\":\"YQ==\"}", "a/0");
	expect_bytes(slice_of_string("{\"value_b64\":\"/wB4\",\"ttl\":2}"),
	    NULL, "", slice_of("\xff\0x/2000", 8));
	expect_bytes(slice_of_string("{\"value\":\"\\u0000\"}"), NULL, "",
	    slice_of("\0/0", 3));
}

static void
hashes_and_sets_are_taken_as_they_are_shown(void)
{
	static const char *const rows[][2] = {
	    {"{\"hash\":{\"b\":\"1\",\"a\":\"\"},\"ttl\":2}",
		"\"hash\":{\"b\":\"1\",\"a\":\"\"}/2000"},
	    {"{\"set\":[\"b\",\"a\",\"b\"]}", "\"set\":[\"b\",\"a\"]/0"},
	    {"{\"hash_b64\":{\"/w==\":\"AQ==\"}}",
		"\"hash_b64\":{\"/w==\":\"AQ==\"}/0"},
	    {"{\"set_b64\":[\"/w==\"]}", "\"set_b64\":[\"/w==\"]/0"},
	    {"{\"hash\":{\"n\":-2,\"price\":9.99,\"open\":true}}",
		"\"hash\":{\"n\":\"-2\",\"price\":\"9.99\",\"open\":\"true\"}/"
		"0"},
	    {"{\"hash\":{}}", "400 hash"},
	    {"{\"hash\":{\"a\":null}}", "400 hash"},
	    {"{\"hash\":{\"a\":\"1\",\"a\":\"2\"}}", "400 body"},
	    {"{\"set\":[]}", "400 set"},
	    {"{\"set\":{\"a\":1}}", "400 set"},
	    {"{\"set_b64\":[true]}", "400 set_b64"},
	    {"{\"value\":\"x\",\"set\":[\"a\"]}", "400 value"},
	    {"{\"hash\":{\"a\":\"1\"},\"set\":[\"a\"]}", "400 hash"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		expect(rows[i][0], rows[i][1]);
}

/* A set of one member of that size, once or twice; what that comes to. */
static void
expect_size(size_t size, bool is_double, const char *result)
{
	struct http_request request = {.verb = HTTP_VERB_PUT};
	struct http_problem problem = {0};
	struct buffer scratch = {0};
	struct buffer body = {0};
	struct arena arena = {0};
	struct http_put put = {0};
	struct buffer member = {0};

	memset(buffer_reserve(&member, size), 'm', size);
	buffer_commit(&member, size);
	buffer_printf(&body, "{\"set\":[");
	for (int i = 0; i <= is_double; i++)
		buffer_printf(&body, "%s\"%.*s\"", i == 0 ? "" : ",", (int)size,
		    (const char *)member.data);
	buffer_printf(&body, "]}");
	request.body = buffer_slice(&body);
	CU_ASSERT_EQUAL(http_put_parse(&request, SLICE_EMPTY, &limits, &scratch,
			    &arena, &put, &problem),
	    result == NULL);
	if (result != NULL) {
		CU_ASSERT_EQUAL(problem.status, 413);
		CU_ASSERT_EQUAL(problem.limit, ELEMENT_BYTES_MAX);
		CU_ASSERT_PTR_NOT_NULL(strstr(problem.detail, result));
	}
	buffer_deinit(&member);
	buffer_deinit(&body);
	buffer_deinit(&scratch);
	arena_deinit(&arena);
}

static void
values_past_their_limit_are_refused(void)
{
	size_t most = ELEMENT_BYTES_MAX;
	size_t half = (ELEMENTS_BYTES_MAX - 1) / 2 - 3;

	expect_size(most, false, NULL);
	expect_size(half, true, NULL);
	expect_size(half + 1, true, NULL);
	expect_size(most + 1, false, "an element exceeds the limit");
	expect_size(5 * most, false, "an element exceeds the limit");
}

static void
wrong_documents_are_refused(void)
{
	static const char *const rows[][2] = {
	    {"", "400 body"},
	    {"{", "400 body"},
	    {"{}", "400 value"},
	    {"[]", "400 body"},
	    {"\"x\"", "400 body"},
	    {"null", "400 body"},
	    {"value", "400 body"},
	    {"{\"value\":\"x\"", "400 body"},
	    {"{\"value\":\"x\"}}", "400 body"},
	    {"{\"value\":\"x\",}", "400 body"},
	    {"{\"value\":\"x\" \"ttl\":1}", "400 body"},
	    {"{\"value\":'x'}", "400 body"},
	    {"{\"value\":\"x\",\"value\":\"y\"}", "400 body"},
	    {"{\"value\":\"x\",\"vlaue\":\"y\"}", "400 body"},
	    {"{\"value\":1}", "400 value"},
	    {"{\"value\":null}", "400 value"},
	    {"{\"value\":{\"a\":1}}", "400 value"},
	    {"{\"value\":\"x\",\"value_b64\":\"\"}", "400 value"},
	    {"{\"value_b64\":\"a\"}", "400 value_b64"},
	    {"{\"value_b64\":\"YQ\"}", "400 value_b64"},
	    {"{\"value_b64\":\"Y Q=\"}", "400 value_b64"},
	    {"{\"value_b64\":7}", "400 value_b64"},
	    {"{\"ttl\":1}", "400 value"},
	    {"{\"value\":\"\xff\"}", "400 body"},
	    {"{\"value\":\"\xc3\"}", "400 body"},
	    {"{\"value\":\"a\nb\"}", "400 body"},
	    {"{\"value\":\"\\x\"}", "400 body"},
	    {"{\"value\":\"\\ud800\"}", "400 body"},
	    {"{\"value\":\"01234567890123456\"}", "413 value"},
	    {"{\"value\":\"\\u0061"
	     "1234567890123456\"}",
		"413 value"},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		expect(rows[i][0], rows[i][1]);
}

static void
wrong_times_are_refused(void)
{
	static const char *const rows[] = {"-1", "0", "0.0", "0.0001", "NaN",
	    "1e-9", "10000000000.001", "99999999999", "1e300", "\"60\"", "true",
	    "[1]", "007", "+1", ".5", "1.", "1.2.3", "--1",
	    "99999999999999999999999", "Infinity", "-0.5", "1e999"};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		static const char *const no_json[] = {"NaN", "007", "+1", ".5",
		    "1.", "1.2.3", "--1", "99999999999999999999999", "Infinity",
		    "1e999"};
		const char *result = "400 ttl";
		char body[100];

		for (size_t n = 0; n < SUITE_COUNT(no_json); n++)
			if (strcmp(rows[i], no_json[n]) == 0)
				result = "400 body";
		/* These look like numbers to whoever reads the usual body. */
		if (strcmp(rows[i], ".5") == 0 || strcmp(rows[i], "1.") == 0 ||
		    strcmp(rows[i], "1.2.3") == 0 ||
		    strcmp(rows[i], "99999999999999999999999") == 0)
			result = "400 ttl";
		snprintf(body, sizeof(body), "{\"value\":\"x\",\"ttl\":%s}",
		    rows[i]);
		expect(body, result);
	}
}

static void
bare_bytes_are_the_value(void)
{
	static const char type[] = "Application/Octet-Stream; x=y";

	expect_bytes(
	    slice_of("a\0\xff", 3), type, "", slice_of("a\0\xff/0", 5));
	expect_bytes(SLICE_EMPTY, type, "ttl=1.25", slice_of_string("/1250"));
	expect_bytes(
	    slice_of_string("x"), type, "t%74l=7", slice_of_string("x/7000"));
	expect_bytes(slice_of_string("01234567890123456"), type, "",
	    slice_of_string("413 value"));
	expect_bytes(
	    slice_of_string("x"), type, "ttl=", slice_of_string("400 ttl"));
	expect_bytes(
	    slice_of_string("x"), type, "ttl=-1", slice_of_string("400 ttl"));
	expect_bytes(
	    slice_of_string("x"), type, "ttl=1e3", slice_of_string("400 ttl"));
	expect_bytes(
	    slice_of_string("x"), type, "ttl=nan", slice_of_string("400 ttl"));
	expect_bytes(slice_of_string("x"), type, "ttl=1&ttl=1",
	    slice_of_string("400 query"));
	expect_bytes(
	    slice_of_string("x"), type, "tll=1", slice_of_string("400 query"));
	expect_bytes(
	    slice_of_string("x"), type, "ttl=%4", slice_of_string("400 query"));
}

static void
a_time_in_the_query_goes_with_json_too(void)
{
	expect_bytes(slice_of_string("{\"value\":\"x\"}"), "text/plain",
	    "ttl=9", slice_of_string("x/9000"));
	expect_bytes(slice_of_string("{\"value\":\"x\",\"ttl\":9}"), NULL,
	    "ttl=9", slice_of_string("400 ttl"));
}

static void
documents_are_taken_as_editors_save_them(void)
{
	expect("\xef\xbb\xbf{\"value\":\"x\",\"ttl\":2}\r\n", "x/2000");
	expect("\xef\xbb\xbf{\"value\":\"\xef\xbb\xbfx\"}", "\xef\xbb\xbfx/0");
}

/* The detail of a body's problem, or whether it is doubtful. */
static void
expect_told(struct slice body, const char *type, const char *told)
{
	struct http_request request = {.verb = HTTP_VERB_PUT, .body = body};
	struct http_problem problem = {0};
	struct buffer scratch = {0};
	struct arena arena = {0};
	struct http_put put = {0};

	if (type != NULL)
		request.fields[HTTP_FIELD_CONTENT_TYPE] = slice_of_string(type);
	if (http_put_parse(&request, SLICE_EMPTY, &limits, &scratch, &arena,
		&put, &problem))
		http_problem_set(
		    &problem, 204, "%s", put.is_doubtful ? "doubtful" : "good");
	if (strstr(problem.detail, told) == NULL)
		fprintf(stderr, "%.*s: %s\n", (int)body.size,
		    (const char *)body.data, problem.detail);
	CU_ASSERT_PTR_NOT_NULL(strstr(problem.detail, told));
	buffer_deinit(&scratch);
	arena_deinit(&arena);
}

static void
the_other_form_is_named(void)
{
	static const char raw[] = "application/octet-stream";
	static const char *const others[] = {
	    "", "a note", "[1]", "{\"name\":\"x\"}", "{\"a\":{\"ttl\":1}}"};
	static const char *const documents[] = {"{\"value\":\"x\"",
	    "{\"set\":[]", "{\"ttl\":1}", "\xef\xbb\xbf{ \"ttl\" : "};

	for (size_t i = 0; i < SUITE_COUNT(others); i++) {
		struct slice body = slice_of_string(others[i]);

		expect_told(body, NULL, raw);
		expect_told(body, "text/plain", raw);
		expect_told(body, raw, "good");
	}
	for (size_t i = 0; i < SUITE_COUNT(documents); i++) {
		struct slice body = slice_of_string(documents[i]);

		expect_told(body, raw, "doubtful");
	}
}

static void
the_cause_is_named_where_it_cannot_be_seen(void)
{
	static const char wide[] = "\xff\xfe{\0\"\0v\0";

	expect_told(slice_of(wide, sizeof(wide) - 1), NULL, "it is UTF-16");
	expect_told(slice_of(wide + 2, sizeof(wide) - 3), NULL, "it is UTF-16");
	expect_told(slice_of_string("{\"value\":\xc2\xa0\"x\"}"), NULL,
	    "typographic quotes or no-break");
	expect_told(slice_of_string("{\xe2\x80\x9cvalue\xe2\x80\x9d:\"x\"}"),
	    NULL, "typographic quotes or no-break");
	expect_told(
	    slice_of_string("{\"value\":\"\xe9\"}"), NULL, "it must be UTF-8");
}

/* What costs more memory than it is worth is not even read. */
static void
documents_of_many_values_are_refused(void)
{
	struct buffer body = {0};

	buffer_printf(&body, "{\"value\":[");
	for (int i = 0; i < 140000; i++)
		buffer_printf(&body, "[");
	expect_bytes(
	    buffer_slice(&body), NULL, "", slice_of_string("413 body"));
	buffer_deinit(&body);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_usual_body_is_taken),
	    SUITE_CASE(the_unusual_body_is_taken_as_well),
	    SUITE_CASE(hashes_and_sets_are_taken_as_they_are_shown),
	    SUITE_CASE(values_past_their_limit_are_refused),
	    SUITE_CASE(wrong_documents_are_refused),
	    SUITE_CASE(wrong_times_are_refused),
	    SUITE_CASE(bare_bytes_are_the_value),
	    SUITE_CASE(a_time_in_the_query_goes_with_json_too),
	    SUITE_CASE(documents_are_taken_as_editors_save_them),
	    SUITE_CASE(the_other_form_is_named),
	    SUITE_CASE(the_cause_is_named_where_it_cannot_be_seen),
	    SUITE_CASE(documents_of_many_values_are_refused),
	};

	return suite_run("http_put", cases, SUITE_COUNT(cases), argc, argv);
}
