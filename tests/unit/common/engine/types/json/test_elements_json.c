#include <stdio.h>

#include "common/engine/types/elements.h"
#include "common/engine/types/json/elements_json.h"
#include "common/engine/types/json/value_json.h"
#include "tests/support/values/listed_value.h"
#include "tests/support/suite.h"

/* The value that comes of it, as JSON, or a part of what is wrong. */
static void
expect(enum value_type type, bool is_b64, const char *text, const char *wanted)
{
	const struct json_member member = {.type = type, .is_b64 = is_b64};
	struct buffer quoted = {0};
	struct slice input = elements_json_quote_numbers(
	    slice_of_string(text), &member, &quoted);
	json_t *json = json_loadb((const char *)input.data, input.size,
	    JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
	struct elements_edit edit;
	struct slice made;
	struct arena memory = {0};
	struct buffer list = {0};
	struct buffer out = {0};
	struct error err;

	CU_ASSERT_PTR_NOT_NULL_FATAL(json);
	if (elements_json_read(json, type, is_b64, &list, &err) == STATUS_OK) {
		CU_ASSERT_TRUE(elements_check(buffer_slice(&list)));
		made = listed_value(buffer_slice(&list), &memory);
		if (!value_type_is_ordered(type)) {
			CU_ASSERT_EQUAL(elements_apply(buffer_slice(&list),
					    VALUE_STRING, NULL, &memory, &edit),
			    ELEMENTS_APPLIED);
			made = edit.value;
		}
		value_json_append(&out, type, made);
	} else {
		buffer_printf(&out, "%s", err.text);
	}
	buffer_append_byte(&out, '\0');
	if (strstr((char *)out.data, wanted) == NULL)
		fprintf(stderr, "%s is %s\n", text, (char *)out.data);
	CU_ASSERT_PTR_NOT_NULL(strstr((char *)out.data, wanted));
	json_decref(json);
	arena_deinit(&memory);
	buffer_deinit(&quoted);
	buffer_deinit(&list);
	buffer_deinit(&out);
}

static void
what_is_shown_is_taken(void)
{
	expect(VALUE_HASH, false, "{\"b\":\"1\",\"\":\"\\u0000\"}",
	    "\"hash\":{\"b\":\"1\",\"\":\"\\u0000\"}");
	expect(VALUE_HASH, true, "{\"YQA=\":\"\",\"/w==\":\"AQ==\"}",
	    "\"hash_b64\":{\"YQA=\":\"\",\"/w==\":\"AQ==\"}");
	expect(
	    VALUE_SET, false, "[\"b\",\"a\",\"b\"]", "\"set\":[\"b\",\"a\"]");
	expect(VALUE_SET, true, "[\"/w==\"]", "\"set_b64\":[\"/w==\"]");
	expect(VALUE_LIST, false, "[\"b\",\"a\",\"b\",7]",
	    "\"list\":[\"b\",\"a\",\"b\",\"7\"]");
	expect(VALUE_LIST, true, "[\"/w==\",\"\"]",
	    "\"list_b64\":[\"/w==\",\"\"]");
	expect(VALUE_SORTED_SET, false,
	    "[{\"member\":\"a\",\"score\":1.50},"
	    "{\"score\":\"-inf\",\"member\":2}]",
	    "\"zset\":[{\"member\":\"a\",\"score\":1.5},"
	    "{\"member\":\"2\",\"score\":\"-inf\"}]");
	expect(VALUE_SORTED_SET, false, "{\"a\":1,\"b\":0.1}",
	    "\"zset\":[{\"member\":\"a\",\"score\":1},"
	    "{\"member\":\"b\",\"score\":0.1}]");
	expect(VALUE_SORTED_SET, true, "[{\"member\":\"/w==\",\"score\":1}]",
	    "\"zset_b64\":[{\"member\":\"/w==\",\"score\":1}]");
}

static void
numbers_and_truths_are_their_texts(void)
{
	static const char *const rows[] = {"0", "-0", "-12", "9.99", "1.50",
	    "1e3", "-2.5E-9", "1e999", "1.000000000000000001",
	    "123456789012345678901234567890", "true", "false"};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		char text[60];
		char wanted[60];

		snprintf(text, sizeof(text), "{\"f\":%s}", rows[i]);
		snprintf(wanted, sizeof(wanted), "{\"f\":\"%s\"}", rows[i]);
		expect(VALUE_HASH, false, text, wanted);
		snprintf(text, sizeof(text), "[%s]", rows[i]);
		snprintf(wanted, sizeof(wanted), "[\"%s\"]", rows[i]);
		expect(VALUE_SET, false, text, wanted);
	}
}

static void
only_valid_numbers_of_collections_are_quoted(void)
{
	static const char *const rows[][2] = {
	    {"{\"hash\": {\"a\":1.0 , \"2\":\"3,\"},\"ttl\":4}",
		"{\"hash\": {\"a\":\"1.0\" , \"2\":\"3,\"},\"ttl\":4}"},
	    {"[{\"zset\":[{\"member\":1}]},{\"delta\":2},{\"set\":[3]}]",
		"[{\"zset\":[{\"member\":\"1\"}]},{\"delta\":2},{\"set\":["
		"\"3\"]}]"},
	    {"{\"list\":[01,1.,.5,+1,1e,-,1x]}", NULL},
	    {"{\"hash\":{1 :null}}", NULL},
	    {"{\"set_b64\":[1234],\"stream\":[{\"id\":1}]}", NULL},
	    {"{\"field_deadlines_ms\":{\"hash\":1,\"set\":2}}", NULL},
	    {"[\"list\",[1]]", NULL},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct buffer memory = {0};

		CU_ASSERT_TRUE(
		    slice_equal(elements_json_quote_numbers(
				    slice_of_string(rows[i][0]), NULL, &memory),
			slice_of_string(rows[i][rows[i][1] != NULL])));
		buffer_deinit(&memory);
	}
}

/* In words that say what would be right. */
static void
what_is_no_text_is_refused(void)
{
	expect(VALUE_HASH, false, "[\"a\"]", "an object with string values");
	expect(VALUE_HASH, false, "{}", "delete the key instead");
	expect(VALUE_HASH, false, "{\"a\":null}", "field a is null");
	expect(VALUE_HASH, false, "{\"a\":{}}", "encode its JSON as a string");
	expect(VALUE_HASH, false, "{\"a\":[1]}", "encode its JSON as a string");
	expect(VALUE_HASH, true, "{\"a\":\"\"}", "not valid padded base64");
	expect(VALUE_HASH, true, "{\"YQ==\":true}", "not valid padded base64");
	expect(VALUE_SET, false, "{\"a\":\"1\"}", "an array of strings");
	expect(VALUE_SET, false, "\"a\"", "an array of strings");
	expect(VALUE_SET, false, "[]", "delete the key instead");
	expect(VALUE_SET, false, "[\"a\",null]", "member 1 of the set");
	expect(VALUE_SET, true, "[1234]", "is not a string");
	expect(VALUE_LIST, false, "{\"a\":\"1\"}", "an array of strings");
	expect(VALUE_LIST, false, "[]", "delete the key instead");
	expect(VALUE_LIST, false, "[\"a\",[]]", "element 1 of the list");
	expect(VALUE_SORTED_SET, false, "7", "an array of members with scores");
	expect(VALUE_SORTED_SET, false, "[]", "delete the key instead");
	expect(VALUE_SORTED_SET, false, "{}", "delete the key instead");
	expect(VALUE_SORTED_SET, false, "[\"a\"]", "member 0 of the sorted");
	expect(VALUE_SORTED_SET, false, "[{\"member\":\"a\"}]", "member 0");
	expect(VALUE_SORTED_SET, false, "[{\"member\":\"a\",\"score\":\"x\"}]",
	    "score of a must be a number");
	expect(VALUE_SORTED_SET, false, "{\"a\":\"nan\"}", "score of a");
	expect(VALUE_SORTED_SET, false, "{\"a\":1e999}", "score of a");
	expect(VALUE_SORTED_SET, true, "[{\"member\":1234,\"score\":1}]",
	    "member 0");
	expect(VALUE_SORTED_SET, true, "{\"a\":1}",
	    "a is not valid padded base64");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_is_shown_is_taken),
	    SUITE_CASE(numbers_and_truths_are_their_texts),
	    SUITE_CASE(only_valid_numbers_of_collections_are_quoted),
	    SUITE_CASE(what_is_no_text_is_refused),
	};

	return suite_run(
	    "elements_json", cases, SUITE_COUNT(cases), argc, argv);
}
