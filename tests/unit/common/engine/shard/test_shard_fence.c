#include "common/engine/shard/shard_fence.h"
#include "tests/support/suite.h"

#define INSTANCE 7

static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};

/* The range is the slots 100 to 199. */
static struct slot_table *
make_table(unsigned shard, enum slot_state state, uint64_t epoch)
{
	struct slot_table *table =
	    slot_table_create(deployment, shard, INSTANCE);

	slot_table_set(table, &(struct slot_range){100, 199, state, epoch});
	return table;
}

static void
only_a_later_owner_supersedes_a_served_slot(void)
{
	static const struct {
		enum slot_state own; /* in epoch 2 */
		enum slot_state state;
		uint64_t epoch;
		unsigned successor;
		bool expected;
	} cases[] = {
	    {SLOTS_SERVED, SLOTS_SERVED, 3, 0, true},
	    {SLOTS_EXPORTING, SLOTS_EXPORTING, 3, 0, true},
	    {SLOTS_SERVED, SLOTS_RELEASED, 3, 9, true},
	    {SLOTS_SERVED, SLOTS_PURGING, 2, 9, true},
	    {SLOTS_SERVED, SLOTS_SERVED, 1, 0, false},
	    {SLOTS_SERVED, SLOTS_PURGING, 1, 9, false},
	    {SLOTS_RELEASED, SLOTS_SERVED, 3, 0, false},
	    {SLOTS_EXPORTING, SLOTS_IMPORTED, 3, 0, false},
	    {SLOTS_SERVED, SLOTS_PURGING, 3, 0, false},
	    {SLOTS_SERVED, SLOTS_RELEASED, 3, 0, false},
	};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++) {
		struct slot_table *own = make_table(1, cases[i].own, 2);
		struct slot_table *other =
		    make_table(2, cases[i].state, cases[i].epoch);

		other->successor = cases[i].successor;
		CU_ASSERT_EQUAL(
		    shard_fence_is_superseded(own, other), cases[i].expected);
		slot_table_close(own);
		slot_table_close(other);
	}
}

static void
the_starting_shard_or_else_the_higher_number_loses_a_tie(void)
{
	struct slot_table *tables[] = {
	    make_table(1, SLOTS_SERVED, 1), make_table(2, SLOTS_SERVED, 1)};
	static const struct {
		bool is_starting[2];
		enum shard_fence expected[2];
	} cases[] = {
	    {{true, false}, {FENCE_OUTDATED, FENCE_NONE}},
	    {{false, true}, {FENCE_NONE, FENCE_OUTDATED}},
	    {{true, true}, {FENCE_NONE, FENCE_NONE}},
	    {{false, false}, {FENCE_NONE, FENCE_OVERLAPPED}},
	};

	for (size_t i = 0; i < SUITE_COUNT(cases); i++)
		for (size_t own = 0; own < 2; own++) {
			const struct fence_subject subject = {
			    .table = tables[own],
			    .is_starting = cases[i].is_starting[own]};
			const struct fence_witness witness = {
			    .table = tables[1 - own],
			    .is_starting = cases[i].is_starting[1 - own]};

			CU_ASSERT_EQUAL(shard_fence_judge(&subject, &witness),
			    cases[i].expected[own]);
		}
	slot_table_close(tables[0]);
	slot_table_close(tables[1]);
}

/* The slots have moved away and back, so no other shard has them. */
static void
the_row_for_a_shard_shows_its_successor_or_its_later_self(void)
{
	struct slot_table *own = make_table(1, SLOTS_SERVED, 1);
	struct slot_table *other = slot_table_create(deployment, 2, 8);
	struct shard_info row = {.table = make_table(1, SLOTS_SERVED, 3)};
	const struct fence_subject subject = {
	    .table = own, .is_starting = true};
	const struct fence_witness witness = {.table = other, .row = &row};

	CU_ASSERT_EQUAL(shard_fence_judge(&subject, &witness), FENCE_OUTDATED);
	row.table->instance_id = INSTANCE + 1;
	CU_ASSERT_EQUAL(shard_fence_judge(&subject, &witness), FENCE_NONE);
	row.generation = 1;
	CU_ASSERT_EQUAL(shard_fence_judge(&subject, &witness), FENCE_REPLACED);
	shard_info_deinit(&row);
	slot_table_close(own);
	slot_table_close(other);
}

static void
each_fence_has_its_stored_id(void)
{
	static const uint64_t ids[FENCE_COUNT] = {
	    [FENCE_REPLACED] = UINT64_C(0xffffffffffffffff),
	    [FENCE_COPY] = UINT64_C(0xfffffffffffffffe),
	    [FENCE_OUTDATED] = UINT64_C(0xfffffffffffffffd),
	    [FENCE_OVERLAPPED] = UINT64_C(0xfffffffffffffffc)};
	struct slot_table *own = make_table(1, SLOTS_SERVED, 1);

	CU_ASSERT_EQUAL(shard_fence_of(own), FENCE_NONE);
	for (enum shard_fence fence = FENCE_REPLACED; fence < FENCE_COUNT;
	     fence++) {
		struct slot_table *fenced = shard_fence_table(own, fence);

		CU_ASSERT_EQUAL(fenced->instance_id, ids[fence]);
		CU_ASSERT_EQUAL(shard_fence_of(fenced), fence);
		slot_table_close(fenced);
	}
	slot_table_close(own);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(only_a_later_owner_supersedes_a_served_slot),
	    SUITE_CASE(
		the_starting_shard_or_else_the_higher_number_loses_a_tie),
	    SUITE_CASE(
		the_row_for_a_shard_shows_its_successor_or_its_later_self),
	    SUITE_CASE(each_fence_has_its_stored_id),
	};

	return suite_run("shard_fence", cases, SUITE_COUNT(cases), argc, argv);
}
