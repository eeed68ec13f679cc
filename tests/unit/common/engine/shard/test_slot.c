#include "common/engine/shard/slot.h"
#include "tests/support/suite.h"

/* Of the tag "a". */
#define SLOT_A 15495

static void
only_a_whole_tag_fixes_the_slot_of_a_prefix(void)
{
	static const struct {
		const char *prefix;
		int slot;
	} rows[] = {{"{a}", SLOT_A}, {"x{a}:", SLOT_A}, {"{a}{b}", SLOT_A},
	    {"", SLOT_EVERY}, {"a", SLOT_EVERY}, {"{a", SLOT_EVERY},
	    {"{}{a}", SLOT_EVERY}};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(
		    slot_of_prefix(0, slice_of_string(rows[i].prefix)),
		    rows[i].slot);
	CU_ASSERT_EQUAL(slot_of_prefix(3, SLICE_EMPTY), SLOT_OTHER_DATABASES);
	CU_ASSERT_EQUAL(
	    slot_of_prefix(SYSTEM_DATABASE, SLICE_EMPTY), SLOT_NONE);
}

static void
a_range_must_end_within_its_tag(void)
{
	static const struct {
		const char *start;
		const char *end;
		int slot;
	} rows[] = {{"{a}", "{a~", SLOT_A}, {"{a}1", "{a}9", SLOT_A},
	    {"{a}", "{a~x", SLOT_EVERY}, {"{a}", "", SLOT_EVERY},
	    {"{a}", "{b}", SLOT_EVERY}, {"{a", "{a}9", SLOT_EVERY},
	    {"x{a}", "y{a}", SLOT_EVERY}, {"", "", SLOT_EVERY}};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(slot_of_range(0, slice_of_string(rows[i].start),
				    slice_of_string(rows[i].end)),
		    rows[i].slot);
}

static void
slots_are_joined_in_either_order(void)
{
	static const int rows[][3] = {{7, 7, 7}, {7, 8, SLOT_SEVERAL},
	    {7, SLOT_NONE, 7}, {7, SLOT_LOCAL, 7}, {7, SLOT_EVERY, SLOT_EVERY},
	    {7, SLOT_OTHER_DATABASES, SLOT_SEVERAL},
	    {SLOT_NONE, SLOT_LOCAL, SLOT_LOCAL},
	    {SLOT_SEVERAL, SLOT_LOCAL, SLOT_SEVERAL}};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		CU_ASSERT_EQUAL(slot_join(rows[i][0], rows[i][1]), rows[i][2]);
		CU_ASSERT_EQUAL(slot_join(rows[i][1], rows[i][0]), rows[i][2]);
	}
}

static void
a_wrapped_error_still_names_its_slot(void)
{
	static const int slots[] = {0, KEY_SLOTS - 1, SLOT_OTHER_DATABASES};
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(slots); i++) {
		CU_ASSERT_EQUAL(slot_set_moved(&err, slots[i]), STATUS_MOVED);
		error_wrap(&err, "entry 5");
		CU_ASSERT_EQUAL(slot_parse_moved(err.text), slots[i]);
	}
	CU_ASSERT_EQUAL(slot_parse_moved("slot 5"), SLOT_NONE);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_a_whole_tag_fixes_the_slot_of_a_prefix),
	    SUITE_CASE(a_range_must_end_within_its_tag),
	    SUITE_CASE(slots_are_joined_in_either_order),
	    SUITE_CASE(a_wrapped_error_still_names_its_slot),
	};

	return suite_run("slot", cases, SUITE_COUNT(cases), argc, argv);
}
