#include <string.h>

#include "kvctl/shard/byte_balance.h"
#include "tests/support/suite.h"

static uint64_t bytes[KEY_SLOTS];
static struct move_plan plan;

/* Divides slots of one size among the first shards. */
static void
start(unsigned shard_count, uint64_t size)
{
	for (unsigned slot = 0; slot < KEY_SLOTS; slot++) {
		plan.owners[slot] =
		    (uint8_t)(1 + slot * shard_count / KEY_SLOTS);
		bytes[slot] = size;
	}
}

/* Returns the number of slots that move. A second plan must be empty. */
static unsigned
balance(unsigned member_count)
{
	struct shard_set members = {0};
	unsigned moved = 0;

	for (unsigned i = 1; i <= member_count; i++)
		shard_set_add(&members, i);
	byte_balance_plan(&plan, &members, bytes);
	for (size_t i = 0; i < plan.count; i++)
		moved += slot_set_count(&plan.moves[i].slots);
	move_plan_deinit(&plan);
	byte_balance_plan(&plan, &members, bytes);
	CU_ASSERT_EQUAL(plan.count, 0);
	move_plan_deinit(&plan);
	return moved;
}

static uint64_t
load_of(unsigned shard)
{
	uint64_t load = 0;

	for (int slot = 0; slot < KEY_SLOTS; slot++)
		if (plan.owners[slot] == shard)
			load += bytes[slot];
	return load;
}

static void
check_even(unsigned first, unsigned last, unsigned percent)
{
	for (unsigned i = first; i <= last; i++)
		CU_ASSERT_DOUBLE_EQUAL(
		    (double)load_of(i) / (double)load_of(first), 1,
		    percent / 100.0);
}

static void
a_new_shard_gets_only_the_surplus(void)
{
	start(3, 1000);
	CU_ASSERT_TRUE(balance(4) <= KEY_SLOTS / 4);
	check_even(1, 4, 2);
}

static void
slots_may_differ_a_hundredfold(void)
{
	for (unsigned count = 2; count <= 100; count += 14) {
		start(count, 10);
		for (int slot = 0; slot < KEY_SLOTS / 2; slot++)
			bytes[slot] = 1000;
		CU_ASSERT_TRUE(balance(count) > 0);
		check_even(1, count, 2);
	}
}

static void
a_huge_slot_stays_and_the_other_shards_share_the_rest(void)
{
	start(1, 10);
	bytes[9000] = 1000000000;
	(void)balance(3);
	CU_ASSERT_EQUAL(load_of(1), bytes[9000]);
	check_even(2, 3, 2);
}

static void
two_large_slots_are_separated(void)
{
	start(1, 1);
	bytes[0] = bytes[1] = 40000;
	(void)balance(2);
	check_even(1, 2, 2);
}

static void
empty_slots_leave_only_a_shard_that_is_drained(void)
{
	start(2, 0);
	CU_ASSERT_EQUAL(balance(3), 0);
	CU_ASSERT_EQUAL(balance(1), KEY_SLOTS / 2);
	CU_ASSERT_PTR_NULL(memchr(plan.owners, 2, KEY_SLOTS));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_new_shard_gets_only_the_surplus),
	    SUITE_CASE(slots_may_differ_a_hundredfold),
	    SUITE_CASE(a_huge_slot_stays_and_the_other_shards_share_the_rest),
	    SUITE_CASE(two_large_slots_are_separated),
	    SUITE_CASE(empty_slots_leave_only_a_shard_that_is_drained),
	};

	return suite_run("byte_balance", cases, SUITE_COUNT(cases), argc, argv);
}
