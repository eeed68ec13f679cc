#include <stdio.h>

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/engine/types/json/json_tree.h"
#include "tests/support/suite.h"

static const char *const scalars[] = {"\"\"", "\"a\"", "\"\\u0061\"", "\"b\"",
    "\"a text of more than sixteen bytes\"", "\"\\n\\\"\\\\\\/\"",
    "\"\\u0000\"", "\"\\ud83d\\ude00\xc3\xa9\x7f\"", "0", "-0", "17", "1.50",
    "-2E+3", "9223372036854775807", "-9223372036854775808", "true", "false",
    "null"};
#define STRING_COUNT 8

static const char *const faults[] = {",", ":", "]", "}", "[", "{", "\"", "\\",
    "\\ud800", "\\udc00", "\\x", "\n", "\t", "\f", "\xff", "\xc0\x80",
    "\xed\xa0\x80", "0", "-", "+", ".", "e", "e999", "9", "x", " "};

static void
append_value(struct buffer *out, struct rng *rng, unsigned depth)
{
	bool is_object = rng_below(rng, 2) == 0;
	uint64_t count = rng_below(rng, 4);

	if (rng_below(rng, 4) < depth || rng_below(rng, 50) == 0) {
		buffer_printf(
		    out, "%s", scalars[rng_below(rng, SUITE_COUNT(scalars))]);
		return;
	}
	buffer_printf(out, is_object ? "{" : " [");
	for (uint64_t i = 0; i < count; i++) {
		if (i > 0)
			buffer_printf(out, ",\r\n");
		if (is_object)
			buffer_printf(
			    out, "%s :", scalars[rng_below(rng, STRING_COUNT)]);
		append_value(out, rng, depth + 1);
	}
	buffer_printf(out, is_object ? "}\t" : "]");
}

/* Returns true if the text is valid. */
static bool
compare_with_jansson(struct slice text)
{
	json_error_t error;
	json_error_t wanted_error;
	json_t *tree = json_tree_load(text, &error);
	json_t *wanted = json_loadb((const char *)text.data, text.size,
	    JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &wanted_error);
	bool is_valid = wanted != NULL;
	bool is_same = is_valid
	    ? json_equal(tree, wanted)
	    : tree == NULL && strcmp(error.text, wanted_error.text) == 0;

	if (!is_same)
		printf("%.*s\n", (int)text.size, (const char *)text.data);
	CU_ASSERT_FATAL(is_same);
	json_decref(tree);
	json_decref(wanted);
	return is_valid;
}

static void
random_texts_are_parsed_as_by_jansson(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct buffer text = {0};
	struct buffer damaged = {0};
	unsigned valid_count = 0;

	for (unsigned i = 0; i < 20000; i++) {
		size_t at;

		buffer_clear(&text, SIZE_MAX);
		append_value(&text, &rng, 0);
		valid_count += compare_with_jansson(buffer_slice(&text));
		at = rng_below(&rng, text.end);
		(void)compare_with_jansson(slice_of(text.data, at));
		buffer_replace(&damaged, slice_of(text.data, at));
		buffer_printf(&damaged, "%s",
		    faults[rng_below(&rng, SUITE_COUNT(faults))]);
		at += rng_below(&rng, 2);
		buffer_append(&damaged, text.data + at, text.end - at);
		(void)compare_with_jansson(buffer_slice(&damaged));
	}
	CU_ASSERT(valid_count > 5000);
	buffer_deinit(&text);
	buffer_deinit(&damaged);
}

static void
nesting_has_the_limit_of_jansson(void)
{
	for (size_t depth = 1; depth <= 1 << 20; depth *= 4) {
		struct buffer text = {0};

		for (size_t i = 0; i < 2 * depth; i++)
			buffer_append_byte(&text, i < depth ? '[' : ']');
		CU_ASSERT_EQUAL(
		    compare_with_jansson(buffer_slice(&text)), depth < 2048);
		buffer_deinit(&text);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(random_texts_are_parsed_as_by_jansson),
	    SUITE_CASE(nesting_has_the_limit_of_jansson),
	};

	return suite_run("json_tree", cases, SUITE_COUNT(cases), argc, argv);
}
