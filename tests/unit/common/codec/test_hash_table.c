#include "common/codec/hash_table.h"
#include "tests/support/suite.h"

#define ENTRIES 1000u

struct numbered {
	uint64_t hash;
	unsigned number;
};

/* All hashes have the same low bits, so probing wraps around the end. */
static uint64_t
colliding_hash(unsigned number)
{
	return (uint64_t)number << 32 | UINT32_MAX;
}

static void
colliding_entries_survive_growth(void)
{
	struct hash_table table = {0};
	struct numbered *entry;

	for (unsigned i = 0; i < ENTRIES; i++) {
		CU_ASSERT_PTR_NULL(hash_table_find(&table, colliding_hash(i)));
		entry =
		    hash_table_add(&table, colliding_hash(i), sizeof(*entry));
		CU_ASSERT_EQUAL(entry->number, 0);
		entry->number = i + 1;
	}
	for (unsigned i = 0; i < ENTRIES; i++) {
		entry =
		    hash_table_add(&table, colliding_hash(i), sizeof(*entry));
		CU_ASSERT_EQUAL(entry->number, i + 1);
		CU_ASSERT_PTR_EQUAL(
		    hash_table_find(&table, colliding_hash(i)), entry);
	}
	CU_ASSERT_EQUAL(table.count, ENTRIES);
	hash_table_deinit(&table);
	CU_ASSERT_PTR_NULL(hash_table_find(&table, colliding_hash(0)));
}

static void
zero_is_a_valid_hash(void)
{
	struct hash_table table = {0};
	void *entry = hash_table_add(&table, 0, sizeof(uint64_t));

	CU_ASSERT_PTR_EQUAL(hash_table_find(&table, 0), entry);
	CU_ASSERT_PTR_EQUAL(hash_table_add(&table, 0, sizeof(uint64_t)), entry);
	CU_ASSERT_EQUAL(table.count, 1);
	hash_table_deinit(&table);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(colliding_entries_survive_growth),
	    SUITE_CASE(zero_is_a_valid_hash),
	};

	return suite_run("hash_table", cases, SUITE_COUNT(cases), argc, argv);
}
