/* test_shortage - the steps of a merge that has no room. */
#include "storaged/compaction/shortage.h"
#include "tests/support/formats/catalog_sample.h"
#include "tests/support/suite.h"

static const struct pick_options options = {
    .level0_count_trigger = 4,
    .level0_small_bytes = 1000,
    .level1_bytes_max = 1000,
    .level_multiplier = 10,
};

static struct table_file *
add(struct catalog *catalog, unsigned level, uint64_t bytes, const char *first,
    const char *last)
{
	return catalog_sample_add(catalog, level, first, last,
	    (struct table_summary){.size_bytes = bytes});
}

static struct pick
fit_due(const struct catalog *catalog, struct pick_budget *budget)
{
	struct pick due = compaction_pick(catalog, &options);

	CU_ASSERT_EQUAL(due.kind, PICK_REWRITE);
	return shortage_fit(catalog, &options, &due, true, budget);
}

static void
a_wide_table_is_split_at_the_tables_below(void)
{
	struct catalog catalog = {0};
	struct table_file *wide = add(&catalog, 1, 1000, "a", "z");
	struct pick_budget budget = {.bytes = 5000};
	struct pick pick;

	add(&catalog, 2, 1000, "a", "c");
	add(&catalog, 2, 1000, "d", "f");
	add(&catalog, 2, 1000, "g", "i");
	add(&catalog, 2, 1000, "j", "l");
	pick = fit_due(&catalog, &budget);
	CU_ASSERT_EQUAL(pick.input_count, 5);
	compaction_pick_deinit(&pick);

	budget.bytes = 4999;
	pick = fit_due(&catalog, &budget);
	CU_ASSERT_EQUAL_FATAL(pick.input_count, 1);
	CU_ASSERT_PTR_EQUAL(pick.inputs[0], wide);
	CU_ASSERT_EQUAL(pick.output_level, 1);
	CU_ASSERT_EQUAL_FATAL(pick.cut_count, 1);
	CU_ASSERT_TRUE(slice_equal(pick.cuts[0], slice_of_string("g")));
	compaction_pick_deinit(&pick);

	budget.bytes = 1000;
	pick = fit_due(&catalog, &budget);
	CU_ASSERT_EQUAL(pick.cut_count, 3);
	compaction_pick_deinit(&pick);
	catalog_deinit(&catalog);
}

static void
a_merge_of_two_tables_without_room_reports_its_need(void)
{
	struct catalog catalog = {0};
	struct pick_budget budget = {.bytes = 1500};

	add(&catalog, 1, 1000, "a", "z");
	add(&catalog, 2, 900, "a", "z");
	CU_ASSERT_EQUAL(fit_due(&catalog, &budget).kind, PICK_NOTHING);
	CU_ASSERT_EQUAL(budget.wanted_bytes, 1900);
	catalog_deinit(&catalog);
}

static void
level_1_is_emptied_if_little_of_level_0_fits_beside_it(void)
{
	struct catalog catalog = {0};
	struct table_file *lower = add(&catalog, 1, 600, "a", "z");
	struct pick_budget budget = {.bytes = 1200};
	struct pick pick;

	for (int i = 0; i < 5; i++)
		add(&catalog, 0, 200, "a", "z");
	pick = fit_due(&catalog, &budget);
	CU_ASSERT_EQUAL(pick.level, 0);
	CU_ASSERT_EQUAL(pick.input_count, 4);
	compaction_pick_deinit(&pick);

	budget.bytes = 900;
	pick = fit_due(&catalog, &budget);
	CU_ASSERT_EQUAL(pick.kind, PICK_MOVE);
	CU_ASSERT_EQUAL_FATAL(pick.input_count, 1);
	CU_ASSERT_PTR_EQUAL(pick.inputs[0], lower);
	compaction_pick_deinit(&pick);
	catalog_deinit(&catalog);
}

static void
level_0_waits_unless_level_1_may_be_drained(void)
{
	struct catalog catalog = {0};
	struct pick_budget budget = {.bytes = 900};
	struct pick pick;

	add(&catalog, 1, 600, "a", "z");
	for (int i = 0; i < 5; i++)
		add(&catalog, 0, 200, "a", "z");
	pick = compaction_pick(&catalog, &options);
	pick = shortage_fit(&catalog, &options, &pick, false, &budget);
	CU_ASSERT_EQUAL(pick.kind, PICK_NOTHING);
	CU_ASSERT_EQUAL(budget.wanted_bytes, 0);
	catalog_deinit(&catalog);
}

static void
a_long_level_0_merges_its_cheapest_tables(void)
{
	static const uint64_t sizes[] = {
	    400, 100, 100, 100, 100, 400, 400, 200};
	struct catalog catalog = {0};
	struct pick_budget budget = {.bytes = 350};
	struct pick pick;

	for (size_t i = 0; i < SUITE_COUNT(sizes); i++) {
		pick = shortage_shorten_level0(&catalog, &options, &budget);
		CU_ASSERT_EQUAL(pick.kind, PICK_NOTHING);
		add(&catalog, 0, sizes[i], "a", "f");
	}
	pick = shortage_shorten_level0(&catalog, &options, &budget);
	CU_ASSERT_EQUAL(pick.output_level, 0);
	CU_ASSERT_EQUAL(pick.input_count, 3);
	CU_ASSERT_EQUAL(compaction_pick_bytes(&pick), 300);
	compaction_pick_deinit(&pick);
	catalog_deinit(&catalog);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_wide_table_is_split_at_the_tables_below),
	    SUITE_CASE(a_merge_of_two_tables_without_room_reports_its_need),
	    SUITE_CASE(level_1_is_emptied_if_little_of_level_0_fits_beside_it),
	    SUITE_CASE(level_0_waits_unless_level_1_may_be_drained),
	    SUITE_CASE(a_long_level_0_merges_its_cheapest_tables),
	};

	return suite_run("shortage", cases, SUITE_COUNT(cases), argc, argv);
}
