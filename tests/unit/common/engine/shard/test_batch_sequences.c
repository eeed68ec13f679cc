#include "common/engine/command/sequence_jump.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/shard/batch_sequences.h"
#include "common/engine/shard/slot_table.h"
#include "tests/support/suite.h"

/*
 * Of a batch with one SLOTS, whose table lacks its last `missing` bytes, and a
 * jump unless `target` is 0.
 */
static uint64_t
last_of_batch(
    unsigned shard, size_t missing, uint64_t target, uint64_t first_sequence)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	static const struct batch_origin origin = {.writer = {1}, .number = 1};
	struct slot_table *table = slot_table_create(deployment, shard, 7);
	struct command command = {.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY),
	    .delta = SLOTS_ASSIGN};
	struct batch_builder builder = {0};
	struct buffer bytes = {0};
	uint8_t key[JUMP_KEY_BYTES];
	const struct command jump = sequence_jump_command(target, key);
	struct batch batch;
	struct error err;
	uint64_t count;

	slot_table_encode(table, &bytes);
	command.value = buffer_slice(&bytes);
	command.value.size -= missing;
	CU_ASSERT_TRUE(batch_builder_add(&builder, &command));
	if (target != 0)
		CU_ASSERT_TRUE(batch_builder_add(&builder, &jump));
	batch_builder_end_group(&builder);
	ASSERT_OK(batch_decode(
		      batch_builder_finish(&builder, &origin, 0), &batch, &err),
	    &err);
	count = batch_sequences(&batch, first_sequence);
	batch_builder_deinit(&builder);
	buffer_deinit(&bytes);
	slot_table_close(table);
	return first_sequence + count - 1;
}

static uint64_t
last_sequence(unsigned shard, size_t missing, uint64_t first_sequence)
{
	return last_of_batch(shard, missing, 0, first_sequence);
}

static uint64_t
last_with_jump(unsigned shard, uint64_t target, uint64_t first_sequence)
{
	return last_of_batch(shard, 0, target, first_sequence);
}

static void
a_new_shard_jumps_to_its_range(void)
{
	CU_ASSERT_EQUAL(last_sequence(1, 0, 10), 11);
	CU_ASSERT_EQUAL(last_sequence(2, 0, 10), SHARD_SEQUENCES);
	CU_ASSERT_EQUAL(last_sequence(4, 0, 10), 3 * SHARD_SEQUENCES);
	CU_ASSERT_EQUAL(last_sequence(4, 1, 10), 11);
}

static void
a_store_jumps_only_once(void)
{
	CU_ASSERT_EQUAL(
	    last_sequence(2, 0, SHARD_SEQUENCES + 1), SHARD_SEQUENCES + 2);
	CU_ASSERT_EQUAL(
	    last_sequence(3, 0, SHARD_SEQUENCES + 1), SHARD_SEQUENCES + 2);
}

/* JSON numbers and the gauges of metrics are doubles. */
static void
every_range_is_exact_as_a_double(void)
{
	CU_ASSERT_TRUE(last_sequence(SHARD_NUMBER_MAX, 0, 1) + SHARD_SEQUENCES <
	    UINT64_C(1) << 53);
}

static void
a_jump_replaces_the_range(void)
{
	CU_ASSERT_EQUAL(
	    last_with_jump(4, 9 * SHARD_SEQUENCES, 10), 9 * SHARD_SEQUENCES);
	CU_ASSERT_EQUAL(
	    last_with_jump(200, 9 * SHARD_SEQUENCES, 10), 9 * SHARD_SEQUENCES);
	CU_ASSERT_EQUAL(last_with_jump(1, 500, 10), 500);
}

static void
a_jump_never_goes_back(void)
{
	CU_ASSERT_EQUAL(last_with_jump(1, 500, 600), 602);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_new_shard_jumps_to_its_range),
	    SUITE_CASE(a_store_jumps_only_once),
	    SUITE_CASE(every_range_is_exact_as_a_double),
	    SUITE_CASE(a_jump_replaces_the_range),
	    SUITE_CASE(a_jump_never_goes_back),
	};

	return suite_run(
	    "batch_sequences", cases, SUITE_COUNT(cases), argc, argv);
}
