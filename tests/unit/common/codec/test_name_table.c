#include "common/codec/name_table.h"
#include "tests/support/suite.h"

#define NAMES 1000u

struct thing {
	struct named named;
	unsigned number;
};

static struct thing *
find(const struct name_table *table, unsigned number)
{
	return name_table_find(table, 0, slice_of(&number, sizeof(number)));
}

static void
fill(struct name_table *table)
{
	for (unsigned i = 0; i < NAMES; i++) {
		struct thing *thing = name_table_add(
		    table, 0, slice_of(&i, sizeof(i)), sizeof(*thing));

		CU_ASSERT_EQUAL(thing->number, 0);
		thing->number = i;
	}
}

static void
what_is_not_removed_is_found_and_listed(void)
{
	struct name_table table = {0};

	CU_ASSERT_PTR_NULL(find(&table, 0));
	fill(&table);
	for (unsigned i = 0; i < NAMES; i += 2)
		name_table_remove(&table, &find(&table, i)->named);
	CU_ASSERT_EQUAL(table.count, NAMES / 2);
	for (unsigned i = 0; i < NAMES; i++)
		CU_ASSERT_EQUAL(find(&table, i) != NULL, i % 2 == 1);
	for (size_t i = 0; i < table.count; i++) {
		const struct thing *thing = table.all[i];

		CU_ASSERT_PTR_EQUAL(find(&table, thing->number), thing);
	}
	name_table_deinit(&table);
	CU_ASSERT_PTR_NULL(find(&table, 1));
}

static void
each_space_has_its_own_names_the_empty_one_too(void)
{
	struct name_table table = {0};
	size_t size = sizeof(struct thing);
	void *first = name_table_add(&table, 1, SLICE_EMPTY, size);
	void *second = name_table_add(&table, 65, SLICE_EMPTY, size);

	CU_ASSERT_PTR_EQUAL(name_table_find(&table, 1, SLICE_EMPTY), first);
	CU_ASSERT_PTR_EQUAL(name_table_find(&table, 65, SLICE_EMPTY), second);
	CU_ASSERT_PTR_NULL(name_table_find(&table, 0, SLICE_EMPTY));
	name_table_deinit(&table);
}

static void
memory_goes_with_the_last_of_many(void)
{
	struct name_table table = {0};

	fill(&table);
	while (table.count > 0)
		name_table_remove(&table, table.all[0]);
	CU_ASSERT_EQUAL(table.chain_count, 0);
	fill(&table);
	CU_ASSERT_EQUAL(find(&table, 7)->number, 7);
	name_table_deinit(&table);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_is_not_removed_is_found_and_listed),
	    SUITE_CASE(each_space_has_its_own_names_the_empty_one_too),
	    SUITE_CASE(memory_goes_with_the_last_of_many),
	};

	return suite_run("name_table", cases, SUITE_COUNT(cases), argc, argv);
}
