/* test_document_path - what paths select, and why they are refused. */
#include "common/engine/document/document_select.h"

#include "tests/support/suite.h"

static bool
collect(void *context, const struct document_match *match)
{
	if (buffer_size(context) > 0)
		buffer_append_byte(context, ' ');
	buffer_append_slice(context, match->value);
	return true;
}

/* Checks the matches, or the error from its offset on. */
static void
expect(const char *document, const char *text, const char *expected)
{
	struct document_budget budget = {.steps = 1000};
	struct document_path path;
	struct arena memory = {0};
	struct buffer out = {0};
	struct error err;

	if (document_path_parse(slice_of_string(text), &memory, &path, &err) ==
	    STATUS_OK)
		document_select(
		    slice_of_string(document), &path, &budget, collect, &out);
	else
		buffer_printf(&out, "%s", strstr(err.text, "offset"));
	buffer_append_byte(&out, 0);
	if (strcmp((const char *)out.data, expected) != 0)
		printf("%s gives %s\n", text, out.data);
	CU_ASSERT_STRING_EQUAL(out.data, expected);
	buffer_deinit(&out);
	arena_deinit(&memory);
}

static void
names_have_several_spellings(void)
{
	const char *document =
	    "{\"b\":{\"a\":1},\"a\":2,\"\u00e9\":3,\"'\\\"\":4,\"$ref\":5}";

	expect(document, "b.a", "1");
	expect(document, ".['b'][ \"a\" ]", "1");
	expect(document, "$..a", "2 1");
	expect(document, "$.\u00e9", "3");
	expect(document, "$['\\u00e9','\\'\"','x']", "3 4");
	expect(document, "$ref", "5");
	expect(document, "$[0]", "");
}

static void
indexes_count_from_both_ends(void)
{
	const char *document = "[0,1,2,3,4]";

	expect(document, "$[-1,0,5,0,-9]", "4 0 0 0");
	expect(document, "$[1:-1]", "1 2 3");
	expect(document, "$[::2]", "0 2 4");
	expect(document, "$[3:99999999999999999999999]", "3 4");
	expect(document, "$[3:1]", "");
}

static void
filters_compare_values(void)
{
	expect("[1,1.0,\"1\",1e0,2]", "$[?(@==1)]", "1 1.0 1e0");
	expect("[1,2,3,4]", "$[?@==1 || @>2 && @<4]", "1 3");
	expect("[1,2,3,4]", "$[?!(@==1 || @>$[1]) && true]", "2");
	expect("[{\"a\":null},{}]", "$[?(@.a)]", "{\"a\":null}");
	expect("[{\"a\":null},{}]", "$[?(@.a!=null)]", "{}");
	expect("[\"\\n\",\"B\"]", "$[?(@<'A')]", "\"\\n\"");
	expect("[9007199254740992,9007199254740993]",
	    "$[?(@>9007199254740992)]", "9007199254740993");
	expect("[{\"a\":1,\"b\":2},{\"b\":2,\"a\":1},{\"a\":1}]",
	    "$[?(@==$[0])].a", "1 1");
}

static void
errors_name_the_offset_and_the_feature(void)
{
	expect("", "", "offset 0: expected a name, '*' or '['");
	expect("", "$.a[1", "offset 5: expected ']'");
	expect("", "$['a\\']", "offset 2: the string has no closing quote");
	expect("", "-$.a", "offset 0: arithmetic is not supported");
	expect("", "$[::0]", "offset 5: the step must be positive");
	expect("", "$[?(@ nin $.a)]",
	    "offset 6: the operator 'nin' is not supported");
	expect("", "$[?(@ in $.a)]",
	    "offset 6: the operator 'in' is not supported");
	expect("", "$.a.length()",
	    "offset 4: the function 'length' is not supported");
	expect("", "$[?count(@)>1]",
	    "offset 3: the function 'count' is not supported");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(names_have_several_spellings),
	    SUITE_CASE(indexes_count_from_both_ends),
	    SUITE_CASE(filters_compare_values),
	    SUITE_CASE(errors_name_the_offset_and_the_feature),
	};

	return suite_run(
	    "document_path", cases, SUITE_COUNT(cases), argc, argv);
}
