#include "replicator/snapshots/inventory.h"

#include "common/engine/lsm/table/table_renumber.h"
#include "tests/support/suite.h"

static struct listed_table tables[] = {
    {3, 4096, 0x33}, {9, 100, 0x22}, {12, 500, 0x11}};

static const struct listing listing = {
    .manifest_size = 10, .tables = tables, .count = 3};

static void
note(struct inventory *inventory, const char *name, uint64_t size, bool is_used)
{
	CU_ASSERT_EQUAL(inventory_note(inventory, name, size), is_used);
}

static void
copying_goes_on_from_the_names(void)
{
	struct inventory inventory;
	char copy[TABLE_COPY_NAME_BYTES];

	inventory_init(&inventory, &listing);
	CU_ASSERT_EQUAL(inventory_missing(&inventory), 3);
	table_copy_name(copy, 0x33, 71);
	note(&inventory, copy, 4096, true);
	note(&inventory, "0000000000000022.part", 60, true);
	CU_ASSERT_EQUAL(inventory_next(&inventory), 1);
	CU_ASSERT_EQUAL(inventory.tables[0].number, 71);
	CU_ASSERT_EQUAL(inventory.tables[1].size, 60);
	CU_ASSERT_EQUAL(inventory_missing(&inventory), 2);
	CU_ASSERT_EQUAL(inventory_bytes_here(&inventory), 4096 + 60);
	CU_ASSERT_TRUE(inventory_note_copy(&inventory, 0x22, 72));
	CU_ASSERT_TRUE(inventory_note_copy(&inventory, 0x11, 73));
	CU_ASSERT_EQUAL(inventory_next(&inventory), listing.count);
	inventory_deinit(&inventory);
}

static void
what_is_of_no_use_may_go(void)
{
	struct inventory inventory;
	char copy[TABLE_COPY_NAME_BYTES];

	inventory_init(&inventory, &listing);
	table_copy_name(copy, 0x44, 71);
	note(&inventory, copy, 4096, false);
	table_copy_name(copy, 0x33, 0);
	note(&inventory, copy, 4096, false);
	/* Longer than the table is. */
	note(&inventory, "0000000000000022.part", 101, false);
	note(&inventory, "0000000000000044.part", 1, false);
	note(&inventory, "22.part", 60, false);
	note(&inventory, "manifest-0000000000000001", 10, false);
	/* The second copy of one table. */
	table_copy_name(copy, 0x33, 71);
	note(&inventory, copy, 4096, true);
	table_copy_name(copy, 0x33, 72);
	note(&inventory, copy, 4096, false);
	CU_ASSERT_EQUAL(inventory.tables[0].number, 71);
	CU_ASSERT_EQUAL(inventory_missing(&inventory), 2);
	inventory_deinit(&inventory);
}

static void
nothing_listed_lacks_nothing(void)
{
	static const struct listing empty = {.manifest_size = 10};
	struct inventory inventory;

	inventory_init(&inventory, &empty);
	CU_ASSERT_EQUAL(inventory_next(&inventory), 0);
	CU_ASSERT_EQUAL(inventory_missing(&inventory), 0);
	CU_ASSERT_FALSE(inventory_lacks(&inventory, 0));
	inventory_deinit(&inventory);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(copying_goes_on_from_the_names),
	    SUITE_CASE(what_is_of_no_use_may_go),
	    SUITE_CASE(nothing_listed_lacks_nothing),
	};

	return suite_run("inventory", cases, SUITE_COUNT(cases), argc, argv);
}
