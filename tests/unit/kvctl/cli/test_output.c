#include "kvctl/cli/output.h"
#include "tests/support/suite.h"

static void
expect(const char *bytes, size_t size, const char *shown, size_t taken)
{
	char character[OUTPUT_CHARACTER_BYTES];

	CU_ASSERT_EQUAL(
	    output_character(slice_of(bytes, size), character), taken);
	CU_ASSERT_STRING_EQUAL(character, shown);
}

static void
nothing_that_is_shown_controls_a_terminal(void)
{
	expect("a", 1, "a", 1);
	expect("\\", 1, "\\\\", 1);
	expect("\t", 1, "\\t", 1);
	expect("\n", 1, "\\n", 1);
	expect("\r", 1, "\\r", 1);
	expect("\0", 1, "\\x00", 1);
	expect("\x1b", 1, "\\x1b", 1);
	expect("\x7f", 1, "\\x7f", 1);
	expect("\xc3\xa9", 2, "\xc3\xa9", 2);
	expect("\xc3", 1, "\\xc3", 1);
	expect("\xf0\x9f\x98\x80", 4, "\xf0\x9f\x98\x80", 4);
	/* An 8-bit control sequence introducer, and bidirectional controls. */
	expect("\xc2\x9b", 2, "\\xc2", 1);
	expect("\xc2\xa0", 2, "\xc2\xa0", 2);
	expect("\xe2\x80\xae", 3, "\\xe2", 1);
	expect("\xe2\x81\xa6", 3, "\\xe2", 1);
	expect("\xe2\x80\xa6", 3, "\xe2\x80\xa6", 3);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(nothing_that_is_shown_controls_a_terminal),
	};

	return suite_run("output", cases, SUITE_COUNT(cases), argc, argv);
}
