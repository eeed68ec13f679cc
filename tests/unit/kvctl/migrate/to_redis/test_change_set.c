#include <stdio.h>

#include "kvctl/migrate/to_redis/change_set.h"
#include "tests/support/suite.h"

static void
each_key_is_there_once_and_by_database(void)
{
	enum {
		KEYS = 3000,
		DATABASES = 3
	};
	struct change_set set = {0};
	char text[16];

	for (int round = 0; round < 3; round++)
		for (int i = KEYS - 1; i >= 0; i--) {
			snprintf(text, sizeof(text), "k%05d", i);
			change_set_add_key(&set, (uint8_t)(i % DATABASES),
			    slice_of_string(text));
		}
	CU_ASSERT_EQUAL_FATAL(set.key_count, KEYS);
	CU_ASSERT_TRUE(change_set_bytes(&set) > KEYS * sizeof("k00000"));
	change_set_sort(&set);
	for (uint32_t i = 0; i < KEYS; i++) {
		uint32_t database = i / (KEYS / DATABASES);

		snprintf(text, sizeof(text), "k%05u",
		    i % (KEYS / DATABASES) * DATABASES + database);
		CU_ASSERT_EQUAL(set.keys[i].database, database);
		CU_ASSERT_TRUE(
		    slice_equal(set.keys[i].key, slice_of_string(text)));
	}
	change_set_clear(&set);
	CU_ASSERT_EQUAL(change_set_bytes(&set), 0);
}

static void
the_same_key_of_another_database_is_another_one(void)
{
	struct change_set set = {0};

	change_set_add_key(&set, 0, slice_of_string("a"));
	change_set_add_key(&set, 7, slice_of_string("a"));
	change_set_add_key(&set, 7, slice_of_string("a"));
	change_set_add_key(&set, 7, SLICE_EMPTY);
	CU_ASSERT_EQUAL(set.key_count, 3);
	change_set_clear(&set);
}

static void
a_range_is_there_once(void)
{
	struct change_set set = {0};
	struct changed_range range = {
	    .start = slice_of_string("a"), .end = slice_of_string("b")};

	change_set_add_range(&set, &range);
	change_set_add_range(&set, &range);
	CU_ASSERT_EQUAL(set.range_count, 1);
	range.database = 1;
	change_set_add_range(&set, &range);
	range.end = SLICE_EMPTY;
	change_set_add_range(&set, &range);
	CU_ASSERT_EQUAL_FATAL(set.range_count, 3);
	CU_ASSERT_TRUE(slice_equal(set.ranges[1].end, slice_of_string("b")));
	CU_ASSERT_EQUAL(set.ranges[2].end.size, 0);
	change_set_add_range(&set, &range);
	CU_ASSERT_EQUAL(set.range_count, 3);
	set.range_begun = 3;
	change_set_add_range(&set, &range);
	change_set_add_range(&set, &range);
	CU_ASSERT_EQUAL(set.range_count, 4);
	change_set_clear(&set);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_key_is_there_once_and_by_database),
	    SUITE_CASE(the_same_key_of_another_database_is_another_one),
	    SUITE_CASE(a_range_is_there_once),
	};

	return suite_run("change_set", cases, SUITE_COUNT(cases), argc, argv);
}
