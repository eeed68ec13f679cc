#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/engine/shard/slot_table.h"
#include "tests/support/suite.h"

static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = "0123456789abcdef";

/* Shard 2 of the instance 7 serves 0-99, and has released 100-16383. */
static const uint8_t encoded[] = "\1"
				 "0123456789abcdef"
				 "\2\7\0\0\0\0\0\0\0\2"
				 "\0\x63\1\1"
				 "\x64\xff\x7f\2\3";
#define ENCODED_BYTES (sizeof(encoded) - 1)

static void
the_encoding_is_stable(void)
{
	struct slot_table *table = slot_table_create(deployment, 2, 7);
	struct buffer bytes = {0};

	slot_table_set(
	    table, &(struct slot_range){0, KEY_SLOTS - 1, SLOTS_SERVED, 1});
	CU_ASSERT_FALSE(table->stores_foreign_keys);
	slot_table_set(
	    table, &(struct slot_range){100, KEY_SLOTS - 1, SLOTS_RELEASED, 3});
	CU_ASSERT_TRUE(table->stores_foreign_keys);
	slot_table_encode(table, &bytes);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&bytes), slice_of(encoded, ENCODED_BYTES)));
	buffer_deinit(&bytes);
	slot_table_close(table);
}

static void
a_malformed_table_serves_nothing(void)
{
	struct slot_table *table;
	struct error err;

	/* The last size includes a trailing zero. */
	for (size_t size = 0; size <= sizeof(encoded); size++) {
		table = slot_table_decode_stored(slice_of(encoded, size));
		CU_ASSERT_EQUAL(
		    table->served_count, size == ENCODED_BYTES ? 100 : 0);
		CU_ASSERT_TRUE(table->stores_foreign_keys);
		slot_table_close(table);
	}
	CU_ASSERT_EQUAL(
	    slot_table_decode(slice_of("\2", 1), &table, &err), STATUS_VERSION);
}

static void
only_shard_1_serves_other_databases(void)
{
	const struct slice key = slice_of_string("key");

	for (unsigned shard = 1; shard <= 2; shard++) {
		struct slot_table *table =
		    slot_table_create(deployment, shard, 7);

		CU_ASSERT_TRUE(slot_table_is_foreign(table, 0, key));
		CU_ASSERT_EQUAL(
		    slot_table_is_foreign(table, 1, key), shard != 1);
		CU_ASSERT_FALSE(
		    slot_table_is_foreign(table, SYSTEM_DATABASE, key));
		CU_ASSERT_FALSE(
		    slot_table_is_foreign(table, ELEMENTS_DATABASE, key));
		slot_table_set(table,
		    &(struct slot_range){0, KEY_SLOTS - 1, SLOTS_SERVED, 1});
		CU_ASSERT_EQUAL(table->is_whole, shard == 1);
		slot_table_close(table);
	}
}

#define MODEL_SLOTS 140

static void
check_against(const struct slot_table *table, const struct slot_range *model)
{
	struct buffer bytes = {0};
	struct slot_table *decoded;
	struct error err;

	slot_table_encode(table, &bytes);
	ASSERT_OK(
	    slot_table_decode(buffer_slice(&bytes), &decoded, &err), &err);
	for (int slot = 0; slot < MODEL_SLOTS; slot++) {
		const struct slot_range *range = slot_table_seek(decoded, slot);
		bool is_listed = range != NULL && range->first <= slot;

		CU_ASSERT_EQUAL(
		    is_listed ? range->epoch : 0, model[slot].epoch);
		CU_ASSERT_EQUAL(slot_table_serves(decoded, slot),
		    model[slot].state == SLOTS_SERVED);
	}
	slot_table_close(decoded);
	buffer_deinit(&bytes);
}

static void
ranges_are_split_and_merged(void)
{
	struct slot_table *table = slot_table_create(deployment, 2, 7);
	struct slot_range model[MODEL_SLOTS] = {0};
	struct rng rng = rng_seeded(suite_seed());

	for (int round = 0; round < 500; round++) {
		uint16_t first = (uint16_t)rng_below(&rng, MODEL_SLOTS - 5);
		struct slot_range range = {.first = first};

		range.last = (uint16_t)(first + rng_below(&rng, 5));
		range.state =
		    rng_below(&rng, 2) == 0 ? SLOTS_SERVED : SLOTS_RELEASED;
		range.epoch = 1 + rng_below(&rng, 2);
		slot_table_set(table, &range);
		for (int slot = range.first; slot <= range.last; slot++)
			model[slot] = range;
		check_against(table, model);
	}
	slot_table_close(table);
}

static void
only_served_slots_and_their_epochs_are_ownership(void)
{
	const struct slot_range served = {0, 99, SLOTS_SERVED, 1};
	struct slot_table *old = slot_table_create(deployment, 2, 7);
	struct slot_table *now = slot_table_create(deployment, 2, 7);

	slot_table_set(old, &served);
	slot_table_set(now, &served);
	slot_table_set(now, &(struct slot_range){10, 19, SLOTS_EXPORTING, 1});
	slot_table_set(now, &(struct slot_range){200, 299, SLOTS_IMPORTED, 2});
	CU_ASSERT_TRUE(slot_table_same_owner(old, now, SLOT_LOCAL));
	slot_table_set(now, &(struct slot_range){10, 19, SLOTS_RELEASED, 1});
	CU_ASSERT_FALSE(slot_table_same_owner(old, now, SLOT_LOCAL));
	slot_table_set(now, &(struct slot_range){10, 19, SLOTS_SERVED, 3});
	CU_ASSERT_FALSE(slot_table_same_owner(old, now, SLOT_LOCAL));
	CU_ASSERT_FALSE(slot_table_same_owner(old, now, 19));
	CU_ASSERT_TRUE(slot_table_same_owner(old, now, 20));
	slot_table_close(old);
	slot_table_close(now);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_encoding_is_stable),
	    SUITE_CASE(a_malformed_table_serves_nothing),
	    SUITE_CASE(only_shard_1_serves_other_databases),
	    SUITE_CASE(ranges_are_split_and_merged),
	    SUITE_CASE(only_served_slots_and_their_epochs_are_ownership),
	};

	return suite_run("slot_table", cases, SUITE_COUNT(cases), argc, argv);
}
