/* test_coalesce - which small tables are merged. */
#include <stdio.h>

#include "storaged/compaction/coalesce.h"
#include "tests/support/formats/catalog_sample.h"
#include "tests/support/suite.h"

#define SMALL_BYTES 1000000

static struct table_file *
append(struct catalog *catalog, uint64_t bytes)
{
	char key[16];

	snprintf(key, sizeof(key), "%08zu", catalog->levels[2].count);
	return catalog_sample_add(
	    catalog, 2, key, key, (struct table_summary){.size_bytes = bytes});
}

static size_t
count_picked(const struct catalog *catalog, uint64_t input_bytes_max)
{
	struct pick pick = coalesce_pick(catalog, SMALL_BYTES, input_bytes_max);
	size_t count = pick.input_count;

	CU_ASSERT_TRUE(count == 0 || pick.output_level == 2);
	compaction_pick_deinit(&pick);
	return count;
}

static void
tiny_tables_are_merged_without_a_far_larger_neighbour(void)
{
	struct catalog catalog = {0};

	append(&catalog, 5000);
	for (int i = 0; i < 3; i++)
		append(&catalog, 100);
	CU_ASSERT_EQUAL(count_picked(&catalog, UINT64_MAX), 0);
	append(&catalog, 100);
	CU_ASSERT_EQUAL(count_picked(&catalog, UINT64_MAX), 4);
	CU_ASSERT_EQUAL(count_picked(&catalog, 399), 0);
	catalog_deinit(&catalog);
}

static void
a_long_row_is_merged_whatever_its_sizes(void)
{
	struct catalog catalog = {0};

	for (int i = 1; i < 16; i++)
		append(&catalog, UINT64_C(1) << i);
	CU_ASSERT_EQUAL(count_picked(&catalog, UINT64_MAX), 0);
	append(&catalog, 1 << 16);
	CU_ASSERT_EQUAL(count_picked(&catalog, UINT64_MAX), 16);
	catalog_deinit(&catalog);
}

static void
large_and_damaged_tables_end_a_row(void)
{
	struct catalog catalog = {0};

	for (int i = 0; i < 11; i++)
		append(&catalog, i == 3 ? SMALL_BYTES : 100)->damaged = i == 7;
	CU_ASSERT_EQUAL(count_picked(&catalog, UINT64_MAX), 0);
	append(&catalog, 100);
	CU_ASSERT_EQUAL(count_picked(&catalog, UINT64_MAX), 4);
	catalog_deinit(&catalog);
}

static void
small_grows_with_the_store_up_to_half_a_table(void)
{
	CU_ASSERT_EQUAL(coalesce_small_bytes(0, 3200), 100);
	CU_ASSERT_EQUAL(coalesce_small_bytes(256000, 3200), 1000);
	CU_ASSERT_EQUAL(coalesce_small_bytes(UINT64_C(1) << 40, 3200), 1600);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(tiny_tables_are_merged_without_a_far_larger_neighbour),
	    SUITE_CASE(a_long_row_is_merged_whatever_its_sizes),
	    SUITE_CASE(large_and_damaged_tables_end_a_row),
	    SUITE_CASE(small_grows_with_the_store_up_to_half_a_table),
	};

	return suite_run("coalesce", cases, SUITE_COUNT(cases), argc, argv);
}
