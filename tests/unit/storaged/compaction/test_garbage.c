/* test_garbage - which garbage is removed, when, and by which rewrite. */
#include "storaged/compaction/garbage.h"
#include "storaged/compaction/plan.h"
#include "tests/support/formats/catalog_sample.h"
#include "tests/support/suite.h"

static const struct pick_options roomy = {
    .level0_count_trigger = 8,
    .level0_count_quiet = 4,
    .level1_bytes_max = 100000,
    .level_multiplier = 10,
    .table_bytes_max = 1000,
    .headroom_bytes = 1000000,
};

static struct table_file *
add(struct catalog *catalog, unsigned level, uint64_t hidden_bytes,
    const char *first, const char *last)
{
	struct table_file *table = catalog_sample_add(catalog, level, first,
	    last, (struct table_summary){.size_bytes = 1000});

	table->hidden_bytes = hidden_bytes;
	return table;
}

/* Returns the first input of the next compaction, or NULL. */
static const struct table_file *
plan_first(const struct catalog *catalog, const struct pick_options *options,
    uint64_t budget_bytes)
{
	struct pick_budget budget = {.bytes = budget_bytes};
	struct pick pick = plan_compaction(catalog, options, &budget);
	const struct table_file *first =
	    pick.kind == PICK_NOTHING ? NULL : pick.inputs[0];

	compaction_pick_deinit(&pick);
	return first;
}

static void
a_purge_reads_the_newer_tables_of_every_level(void)
{
	struct catalog catalog = {0};
	struct table_file *worst = add(&catalog, 3, 600, "d", "f");
	struct pick_budget budget = {.bytes = 500};
	struct pick pick;

	add(&catalog, 4, 500, "a", "z");
	add(&catalog, 2, 0, "a", "c");
	add(&catalog, 2, 0, "e", "g");
	add(&catalog, 1, 0, "a", "z")->damaged = true;
	add(&catalog, 0, 0, "a", "z");
	pick = garbage_pick_purge(&catalog, &roomy, &budget);
	CU_ASSERT_TRUE_FATAL(pick.is_purge);
	CU_ASSERT_PTR_EQUAL(pick.inputs[0], worst);
	CU_ASSERT_EQUAL(pick.output_level, 3);
	CU_ASSERT_EQUAL(pick.shadow_count, 2);
	CU_ASSERT_EQUAL(garbage_output_bytes(&catalog, &roomy, &pick), 500);
	compaction_pick_deinit(&pick);

	budget.bytes = 499;
	pick = garbage_pick_purge(&catalog, &roomy, &budget);
	CU_ASSERT_EQUAL(pick.kind, PICK_NOTHING);
	CU_ASSERT_EQUAL(budget.wanted_bytes, 500);
	catalog_deinit(&catalog);
}

static void
the_limit_of_garbage_follows_the_load_and_the_room(void)
{
	struct pick_options options = roomy;
	struct catalog catalog = {0};
	struct table_file *table = add(&catalog, 2, 200, "a", "z");

	add(&catalog, 1, 0, "a", "z");
	options.quiet = true;
	CU_ASSERT_PTR_NULL(plan_first(&catalog, &options, 5000));
	options.is_thorough = true;
	CU_ASSERT_PTR_EQUAL(plan_first(&catalog, &options, 5000), table);
	options.is_thorough = false;
	table->hidden_bytes = 400;
	CU_ASSERT_PTR_EQUAL(plan_first(&catalog, &options, 5000), table);
	options.quiet = false;
	CU_ASSERT_PTR_NULL(plan_first(&catalog, &options, 5000));
	options.headroom_bytes = 150;
	CU_ASSERT_PTR_EQUAL(plan_first(&catalog, &options, 5000), table);
	catalog_deinit(&catalog);
}

static void
a_table_with_another_link_is_not_purged_while_space_is_low(void)
{
	struct pick_options options = roomy;
	struct catalog catalog = {0};
	struct table_file *table = add(&catalog, 2, 900, "a", "z");

	add(&catalog, 1, 0, "a", "z");
	options.is_space_low = options.keeps_linked = true;
	CU_ASSERT_PTR_EQUAL(plan_first(&catalog, &options, 5000), table);
	CU_ASSERT_FALSE(garbage_is_kept_by_links(&catalog, &options));
	table->is_linked = true;
	CU_ASSERT_PTR_NULL(plan_first(&catalog, &options, 5000));
	CU_ASSERT_TRUE(garbage_is_kept_by_links(&catalog, &options));
	catalog_deinit(&catalog);
}

static void
only_writes_make_level0_copy_linked_tables(void)
{
	struct pick_options options = roomy;
	struct catalog catalog = {0};

	add(&catalog, 1, 0, "a", "z")->is_linked = true;
	for (size_t i = 0; i < options.level0_count_quiet; i++)
		add(&catalog, 0, 0, "a", "z");
	options.level0_count_due = 16;
	options.quiet = true;
	CU_ASSERT_PTR_NOT_NULL(plan_first(&catalog, &options, 50000));
	options.keeps_linked = true;
	CU_ASSERT_PTR_NULL(plan_first(&catalog, &options, 50000));
	while (catalog.levels[0].count < options.level0_count_trigger)
		add(&catalog, 0, 0, "a", "z");
	CU_ASSERT_PTR_NOT_NULL(plan_first(&catalog, &options, 50000));
	catalog_deinit(&catalog);
}

static void
tombstones_are_merged_down_unless_a_move_keeps_them(void)
{
	struct pick_options options = roomy;
	struct pick_budget budget = {.bytes = 5000};
	struct catalog catalog = {0};
	struct table_file *upper = add(&catalog, 1, 0, "a", "z");
	struct pick pick;

	add(&catalog, 2, 0, "a", "z");
	upper->summary.tombstone_count = 40;
	upper->summary.sequence_max = 10;
	options.quiet = true;
	pick = plan_compaction(&catalog, &options, &budget);
	CU_ASSERT_EQUAL(pick.input_count, 2);
	CU_ASSERT_EQUAL(pick.output_level, 2);
	compaction_pick_deinit(&pick);
	options.hold.tombstones_after = 5;
	CU_ASSERT_PTR_NULL(plan_first(&catalog, &options, 5000));
	catalog_deinit(&catalog);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_purge_reads_the_newer_tables_of_every_level),
	    SUITE_CASE(the_limit_of_garbage_follows_the_load_and_the_room),
	    SUITE_CASE(
		a_table_with_another_link_is_not_purged_while_space_is_low),
	    SUITE_CASE(only_writes_make_level0_copy_linked_tables),
	    SUITE_CASE(tombstones_are_merged_down_unless_a_move_keeps_them),
	};

	return suite_run("garbage", cases, SUITE_COUNT(cases), argc, argv);
}
