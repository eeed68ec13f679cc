/* test_document_compact - stored text, which is part of the data format. */
#include "common/engine/document/document_compact.h"

#include "common/engine/document/document_print.h"
#include "tests/support/suite.h"

/* Checks the stored text, or the reason in the error. */
static void
expect(const char *json, const char *expected)
{
	struct buffer out = {0};
	struct error err;

	if (document_compact(slice_of_string(json), &out, &err) != STATUS_OK)
		buffer_printf(&out, "%s", strchr(err.text, ':') + 2);
	buffer_append_byte(&out, 0);
	if (strcmp((const char *)out.data, expected) != 0)
		printf("%s gives %s\n", json, out.data);
	CU_ASSERT_STRING_EQUAL(out.data, expected);
	buffer_deinit(&out);
}

static void
blanks_go_and_numbers_stay(void)
{
	expect("\ufeff {\r\n\t\"b\" : [ 1e2 , -0 , 1.50 ] , \"a\" : { } }\n",
	    "{\"b\":[1e2,-0,1.50],\"a\":{}}");
	expect(
	    "123456789012345678901234567890", "123456789012345678901234567890");
	expect("[1e308,1e-999, \" a \"]", "[1e308,1e-999,\" a \"]");
}

static void
only_required_escapes_stay(void)
{
	expect("\"\\u00E9\\u20ac\\ud83d\\ude00\\/\\u0041\"",
	    "\"\u00e9\u20ac\U0001f600/A\"");
	expect("\"\\u0022\\u005c\\u000A\\u001F\\u0000\\t\"",
	    "\"\\\"\\\\\\n\\u001f\\u0000\\t\"");
}

static void
a_repeated_name_keeps_its_last_value(void)
{
	expect("{\"a\":1,\"b\":2,\"a\":[3]}", "{\"a\":[3],\"b\":2}");
	expect("[ {\"a\":1,\"\\u0061\":{\"/\":1, \"\\/\":2}}, 3]",
	    "[{\"a\":{\"/\":2}},3]");
	for (unsigned count = 60; count < 70; count++) {
		struct buffer json = {0};
		struct buffer stored = {0};

		for (unsigned i = 0; i < count; i++)
			buffer_printf(
			    &json, "%c\"%u\":0", i > 0 ? ',' : '{', i);
		buffer_append_slice(&stored, buffer_slice(&json));
		buffer_printf(&json, ",\"z\":1,\"z\":2}%c", 0);
		buffer_printf(&stored, ",\"z\":2}%c", 0);
		expect((const char *)json.data, (const char *)stored.data);
		buffer_deinit(&json);
		buffer_deinit(&stored);
	}
}

static void
errors_have_a_position(void)
{
	expect("", "unexpected end of the text at line 1 column 1");
	expect("[1,\n 2,]", "expected value at line 2 column 4");
	expect(
	    "{'a':1}", "expected a name in double quotes at line 1 column 2");
	expect("{\"a\" 1}", "expected ':' at line 1 column 6");
	expect("[1}", "expected ',' or ']' at line 1 column 3");
	expect("1 2", "trailing characters at line 1 column 3");
	expect("01", "leading zero in a number at line 1 column 1");
	expect("[1.]", "invalid number at line 1 column 4");
	expect("2e308", "number out of range at line 1 column 1");
	expect("\"\\x\"", "invalid escape at line 1 column 2");
	expect("\"\\ud83d \"", "lone surrogate at line 1 column 2");
	expect("\"\xe9\"", "invalid UTF-8 at line 1 column 2");
	expect("\"\t\"", "control character in a string at line 1 column 2");
}

static void
a_style_indents_all_but_empty_containers(void)
{
	struct buffer out = {0};
	struct document_printer printer = {.out = &out,
	    .size_max = 100,
	    .style = {slice_of_string("|"), slice_of_string(">"),
		slice_of_string("_")}};

	document_print_text(&printer, "{\"a:\":[1,[]],\"b\":{}}");
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&out),
	    slice_of_string("{|>\"a:\":_[|>>1,|>>[]|>],|>\"b\":_{}|}")));
	buffer_deinit(&out);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(blanks_go_and_numbers_stay),
	    SUITE_CASE(only_required_escapes_stay),
	    SUITE_CASE(a_repeated_name_keeps_its_last_value),
	    SUITE_CASE(errors_have_a_position),
	    SUITE_CASE(a_style_indents_all_but_empty_containers),
	};

	return suite_run(
	    "document_compact", cases, SUITE_COUNT(cases), argc, argv);
}
