#include "common/base/text.h"

#include "tests/support/suite.h"

static bool
is(struct slice text, const char *wanted)
{
	return slice_equal(text, slice_of_string(wanted));
}

static void
the_last_part_is_taken_without_an_end(void)
{
	struct slice text = slice_of_string("a  bc");
	struct slice part;

	CU_ASSERT_TRUE(text_cut(&text, ' ', &part) && is(part, "a"));
	CU_ASSERT_TRUE(text_cut(&text, ' ', &part) && is(part, ""));
	CU_ASSERT_TRUE(!text_cut(&text, ' ', &part) && is(part, "bc"));
	CU_ASSERT_TRUE(!text_cut(&text, ' ', &part) && is(part, ""));
}

static void
lines_end_in_both_ways(void)
{
	struct slice text = slice_of_string("a\r\n\nb\rc\nd");
	struct slice line;

	CU_ASSERT_TRUE(text_cut_line(&text, &line) && is(line, "a"));
	CU_ASSERT_TRUE(text_cut_line(&text, &line) && is(line, ""));
	CU_ASSERT_TRUE(text_cut_line(&text, &line) && is(line, "b\rc"));
	CU_ASSERT_TRUE(!text_cut_line(&text, &line) && is(line, "d"));
}

static void
any_beginning_of_a_list_counts(void)
{
	static const char *const list[] = {"ab", "cd ", NULL};

	CU_ASSERT_TRUE(text_starts_with_any(slice_of_string("cd e"), list));
	CU_ASSERT_FALSE(text_starts_with_any(slice_of_string("cd"), list));
}

static void
escapes_are_taken_whole_or_not_at_all(void)
{
	static const struct {
		const char *text;
		int byte;
		const char *rest;
	} rows[] = {{"nn", '\n', "n"}, {"\\", '\\', ""}, {"xfF0", 255, "0"},
	    {"x00", 0, ""}, {"a", -1, "a"}, {"x1", -1, "x1"},
	    {"x+1", -1, "x+1"}, {"x1g", -1, "x1g"}, {"", -1, ""}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct slice text = slice_of_string(rows[i].text);

		CU_ASSERT_EQUAL(text_parse_escape(&text, "tn\\"), rows[i].byte);
		CU_ASSERT_TRUE(is(text, rows[i].rest));
	}
}

static void
a_beginning_is_taken_and_blanks_are_trimmed(void)
{
	struct slice text = slice_of_string("db= \t1 2\t ");

	CU_ASSERT_FALSE(text_take(&text, "dB="));
	CU_ASSERT_TRUE(text_take(&text, "db="));
	CU_ASSERT_EQUAL(text.size, 7);
	CU_ASSERT_TRUE(slice_equal(text_trim(text), slice_of_string("1 2")));
	CU_ASSERT_EQUAL(text_trim(slice_of_string(" \t")).size, 0);
	CU_ASSERT_EQUAL(text_trim(SLICE_EMPTY).size, 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_beginning_is_taken_and_blanks_are_trimmed),
	    SUITE_CASE(the_last_part_is_taken_without_an_end),
	    SUITE_CASE(lines_end_in_both_ways),
	    SUITE_CASE(any_beginning_of_a_list_counts),
	    SUITE_CASE(escapes_are_taken_whole_or_not_at_all),
	};

	return suite_run("text", cases, SUITE_COUNT(cases), argc, argv);
}
