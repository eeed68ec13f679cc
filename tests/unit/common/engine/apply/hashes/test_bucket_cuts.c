/* Collections with huge members under APPLY_V4: cuts, and the copy budget. */
#include "common/engine/command/read.h"
#include "tests/support/memory/huge_elements.h"
#include "tests/support/suite.h"

/* Two members of this size do not fit in one bucket. */
#define HUGE_BYTES (VALUE_BYTES_MAX / 2)
#define HUGE_COUNT 3u
#define SMALL_BYTES 100u

/* A hash with this many fields has become sparse. */
#define SMALL_COUNT 3000u

static const struct huge_name first = {0, HUGE_BYTES};
static struct huge_elements set;

static void
send(void)
{
	CU_ASSERT_EQUAL_FATAL(huge_elements_send(&set), GROUP_APPLIED);
}

static void
begin(enum value_type type, struct command rules)
{
	huge_elements_init(&set, type, rules);
	huge_elements_put(&set, first);
	send();
}

static size_t
count_cuts(void)
{
	return huge_elements_head(&set).cuts.size / BUCKET_CUT_BYTES;
}

/* Adds or removes small members, in batches that stay within the limits. */
static void
change_small(uint32_t count, bool is_put)
{
	for (uint32_t i = 0; i < count; i++) {
		(is_put ? huge_elements_put : huge_elements_remove)(
		    &set, (struct huge_name){i, SMALL_BYTES});
		send();
	}
}

static void
check_members(const struct huge_name *huge, uint32_t small_count)
{
	CU_ASSERT_EQUAL(huge_elements_count(&set), HUGE_COUNT + small_count);
	for (uint32_t i = 0; i < HUGE_COUNT; i++)
		CU_ASSERT_TRUE(huge_elements_has(&set, huge[i]));
	for (uint32_t i = 0; i < small_count; i++)
		CU_ASSERT_TRUE_FATAL(huge_elements_has(
		    &set, (struct huge_name){i, SMALL_BYTES}));
}

/* Splits separate the second member from the first, but never the third. */
static void
grow_and_shrink(enum value_type type)
{
	uint32_t from = 1 + (uint32_t)(suite_seed() % 1000) * 1000000;
	struct huge_name huge[HUGE_COUNT] = {first};

	begin(type, command_enable_apply_v4());
	for (uint32_t i = 1; i < HUGE_COUNT; i++) {
		huge[i] = huge_elements_neighbour(&set, first,
		    (struct huge_name){from, HUGE_BYTES}, i == 1 ? 4 : 16);
		from = huge[i].number + 1;
		huge_elements_put(&set, huge[i]);
		send();
	}
	CU_ASSERT_EQUAL(count_cuts(), HUGE_COUNT - 1);
	CU_ASSERT_EQUAL(huge_elements_head(&set).buckets, HUGE_COUNT);
	check_members(huge, 0);
	change_small(SMALL_COUNT, true);
	CU_ASSERT_EQUAL(
	    count_cuts() == 0, value_type_stored(type) == VALUE_HASH);
	check_members(huge, SMALL_COUNT);
	change_small(SMALL_COUNT, false);
	check_members(huge, 0);
	if (value_type_stored(type) != VALUE_HASH)
		CU_ASSERT_TRUE(
		    huge_elements_head(&set).buckets / 4 <= HUGE_COUNT);
	huge_elements_put(&set, (struct huge_name){0, 2 * SMALL_BYTES_MAX});
	for (uint32_t i = 0; i < HUGE_COUNT; i++) {
		huge_elements_remove(&set, huge[i]);
		send();
	}
	CU_ASSERT_EQUAL(huge_elements_count(&set), 1);
	CU_ASSERT_TRUE(count_cuts() <= 1);
	huge_elements_deinit(&set);
}

static void
each_type_keeps_colliding_huge_members(void)
{
	grow_and_shrink(VALUE_SORTED_SET);
	grow_and_shrink(VALUE_SET);
	grow_and_shrink(VALUE_HASH);
	grow_and_shrink(VALUE_TIMED_HASH);
}

/* Updates a neighbour of the huge member, with a read after each update. */
static enum group_result
send_updates_and_reads(struct command rules, bool is_transaction)
{
	const struct command read =
	    read_command(0, slice_of_string("-"), false);
	struct huge_name small = {0, SMALL_BYTES};
	enum group_result result;

	begin(VALUE_SORTED_SET, rules);
	small = huge_elements_neighbour(&set, first, small, 1);
	for (unsigned i = 0; i < 14; i++) {
		huge_elements_put(&set, small);
		CU_ASSERT_TRUE(batch_builder_add(&set.batch, &read));
		batch_builder_end_group(&set.batch);
	}
	if (is_transaction)
		CU_ASSERT_TRUE(
		    batch_builder_join(&set.batch, &(struct batch_mark){0}));
	result = huge_elements_send(&set);
	CU_ASSERT_TRUE(set.reply.answered_count > 0);
	CU_ASSERT_EQUAL(huge_elements_has(&set, small), !is_transaction);
	huge_elements_deinit(&set);
	return result;
}

static void
copies_of_a_huge_neighbour_end_the_batch(void)
{
	CU_ASSERT_EQUAL(
	    send_updates_and_reads(command_enable_apply_v3(), false),
	    GROUP_APPLIED);
	CU_ASSERT_EQUAL(
	    send_updates_and_reads(command_enable_apply_v4(), false),
	    GROUP_REPLY_FULL);
	CU_ASSERT_EQUAL(send_updates_and_reads(command_enable_apply_v4(), true),
	    GROUP_CONDITION_FAILED);
}

/* Returns how many 1,024ths of a hash one batch of small updates converts. */
static uint64_t
convert_in_one_batch(struct command rules)
{
	const struct huge_name counter = {0, HUGE_NAME_BYTES_MIN};
	uint64_t share;

	huge_elements_init(&set, VALUE_HASH, rules);
	for (uint32_t i = 0; i < 1023; i++)
		huge_elements_put(&set, (struct huge_name){i, 10000});
	send();
	for (unsigned i = 0; i < 300; i++)
		huge_elements_put(&set, counter);
	send();
	share = huge_elements_head(&set).sparse_buckets / (BUCKETS_MAX / 1024);
	for (unsigned i = 0; i < 1024; i++) {
		huge_elements_put(&set, counter);
		send();
	}
	CU_ASSERT_EQUAL(huge_elements_head(&set).sparse_buckets, BUCKETS_MAX);
	CU_ASSERT_EQUAL(huge_elements_count(&set), 1024);
	huge_elements_deinit(&set);
	return share;
}

static void
commands_of_a_batch_share_the_budget_of_conversions(void)
{
	CU_ASSERT_TRUE(convert_in_one_batch(command_enable_apply_v3()) >= 299);
	CU_ASSERT_TRUE(convert_in_one_batch(command_enable_apply_v4()) < 60);
}

static void
cuts_precede_the_count_of_buckets(void)
{
	uint8_t expected[] = {0x22, 1, 0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0,
	    0, 3, 9, 0, 8, 4, 0, 0, 0, 6, 0, 0, 0, 2};
	const struct slice head = slice_of(expected, sizeof(expected));
	uint8_t bytes[LARGE_HEAD_BYTES_MAX];
	struct large large;

	CU_ASSERT_TRUE_FATAL(large_open(head, &large));
	CU_ASSERT_EQUAL(large_bucket_at(&large, 3), 0);
	CU_ASSERT_EQUAL(large_bucket_at(&large, 5), 4);
	CU_ASSERT_EQUAL(large_bucket_after(&large, 4), 6);
	CU_ASSERT_EQUAL(large_bucket_after(&large, 6), BUCKETS_MAX);
	CU_ASSERT_EQUAL(large_bucket_at(&large, UINT32_MAX), BUCKETS_MAX);
	CU_ASSERT_TRUE(slice_equal(large_head(&large, bytes), head));
	for (size_t size = 0; size < head.size; size++)
		CU_ASSERT_FALSE(large_open(slice_of(expected, size), &large));
	for (expected[25] = 0; expected[25] < 6; expected[25]++)
		CU_ASSERT_FALSE(large_open(head, &large));
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_type_keeps_colliding_huge_members),
	    SUITE_CASE(copies_of_a_huge_neighbour_end_the_batch),
	    SUITE_CASE(commands_of_a_batch_share_the_budget_of_conversions),
	    SUITE_CASE(cuts_precede_the_count_of_buckets),
	};

	return suite_run("bucket_cuts", cases, SUITE_COUNT(cases), argc, argv);
}
