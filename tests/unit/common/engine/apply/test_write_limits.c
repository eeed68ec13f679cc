/* Commands that would write more than an entry or a memtable can hold. */
#include "common/codec/append.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/types/elements.h"
#include "common/engine/apply/write_limits.h"
#include "common/engine/apply/write_set.h"
#include "tests/support/memory/huge_elements.h"
#include "tests/support/suite.h"

/* Two members of this size do not fit in one bucket. */
#define HUGE_BYTES (VALUE_BYTES_MAX / 2)

static struct huge_elements set;
static uint8_t value[VALUE_BYTES_MAX];

/* Stores one huge member, and returns another whose hash has `bits` of it. */
static struct huge_name
begin_with_twin(unsigned bits)
{
	const struct huge_name first = {0, HUGE_BYTES};

	huge_elements_init(&set, VALUE_SORTED_SET, command_enable_apply_v3());
	huge_elements_put(&set, first);
	CU_ASSERT_EQUAL(huge_elements_send(&set), GROUP_APPLIED);
	return huge_elements_neighbour(
	    &set, first, (struct huge_name){1, HUGE_BYTES}, bits);
}

static void
huge_members_of_one_bucket_are_separated(void)
{
	const struct huge_name twin = begin_with_twin(3);

	huge_elements_put(&set, twin);
	CU_ASSERT_EQUAL(huge_elements_send(&set), GROUP_APPLIED);
	CU_ASSERT_TRUE(huge_elements_has(&set, twin));
	CU_ASSERT_EQUAL(huge_elements_count(&set), 2);
	CU_ASSERT_TRUE(huge_elements_head(&set).buckets > 8);
	huge_elements_deinit(&set);
}

/* Release 0.6.0 applies this batch, and splits no bucket for the pair. */
static void
bucket_that_is_oversize_only_within_a_batch_is_not_split(void)
{
	const struct huge_name twin = begin_with_twin(3);

	huge_elements_put(&set, twin);
	huge_elements_remove(&set, twin);
	CU_ASSERT_EQUAL(huge_elements_send(&set), GROUP_APPLIED);
	CU_ASSERT_EQUAL(huge_elements_head(&set).buckets, 2);
	huge_elements_deinit(&set);
}

static void
inseparable_member_is_refused_alone(void)
{
	const struct huge_name twin = begin_with_twin(14);
	const struct huge_name before = {1, HUGE_NAME_BYTES_MIN};
	const struct huge_name after = {2, HUGE_NAME_BYTES_MIN};

	huge_elements_put(&set, before);
	huge_elements_put(&set, twin);
	huge_elements_put(&set, after);
	CU_ASSERT_EQUAL(huge_elements_send(&set), GROUP_REFUSED);
	CU_ASSERT_FALSE(huge_elements_has(&set, twin));
	CU_ASSERT_EQUAL(huge_elements_count(&set), 3);
	CU_ASSERT_EQUAL(huge_elements_head(&set).buckets, 3);
	huge_elements_deinit(&set);
}

static enum group_result
send_command(const struct command *command)
{
	CU_ASSERT_TRUE_FATAL(batch_builder_add(&set.batch, command));
	batch_builder_end_group(&set.batch);
	return huge_elements_send(&set);
}

/* Adds 10^300 to a field whose name leaves room for 100 digits. */
static enum group_result
add_to_longest_field(struct command rules)
{
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("h"),
	    .delta = ELEMENTS_RULES_MAX};
	struct buffer mutation = {0};
	enum group_result result;

	huge_elements_init(&set, VALUE_HASH, rules);
	elements_begin(&mutation, ELEMENTS_ADD_FLOAT, VALUE_HASH);
	elements_add(&mutation, slice_of(value, ELEMENT_BYTES_MAX - 100),
	    slice_of_string("1e300"));
	command.value = buffer_slice(&mutation);
	result = send_command(&command);
	buffer_deinit(&mutation);
	huge_elements_deinit(&set);
	return result;
}

static void
sum_cannot_lengthen_a_field_past_its_limit(void)
{
	CU_ASSERT_EQUAL(
	    add_to_longest_field(command_enable_apply_v3()), GROUP_APPLIED);
	CU_ASSERT_EQUAL(
	    add_to_longest_field(command_enable_apply_v4()), GROUP_REFUSED);
}

static enum group_result
combine_longest_values(struct command rules, unsigned count)
{
	struct command command = {.op = COMMAND_PUT,
	    .key = slice_of_string("a"),
	    .value = slice_of(value, sizeof(value))};
	struct buffer sources = {0};
	enum group_result result;

	huge_elements_init(&set, VALUE_HASH, rules);
	CU_ASSERT_EQUAL(send_command(&command), GROUP_APPLIED);
	while (count-- > 0)
		varint_sized_append(&sources, command.key);
	command.op = COMMAND_COMBINE;
	command.value = buffer_slice(&sources);
	result = send_command(&command);
	buffer_deinit(&sources);
	huge_elements_deinit(&set);
	return result;
}

static void
bitop_reads_up_to_its_stated_limit(void)
{
	CU_ASSERT_EQUAL(combine_longest_values(command_enable_apply_v3(), 4),
	    GROUP_TOO_LARGE);
	CU_ASSERT_EQUAL(combine_longest_values(command_enable_apply_v4(), 4),
	    GROUP_APPLIED);
	CU_ASSERT_EQUAL(combine_longest_values(command_enable_apply_v4(), 5),
	    GROUP_TOO_LARGE);
}

static void
admitted_writes_fit_a_memtable(void)
{
	struct write_set *writes = write_set_create();
	struct entry entry = {.key = slice_of_string("k"),
	    .value = slice_of(value, sizeof(value)),
	    .kind = ENTRY_PUT};
	struct apply_need need = {0};

	while (write_limits_admit(writes, &need)) {
		CU_ASSERT_TRUE_FATAL(
		    memtable_capacity_for(need.entries, need.bytes, 0) <=
		    MEMTABLE_CAPACITY_BYTES_MAX);
		entry.sequence++;
		write_set_add(writes, &entry, hash64(entry.key));
		need = write_set_finish(writes, true);
	}
	CU_ASSERT_TRUE(memtable_capacity_for(need.entries, need.bytes, 0) >
	    MEMTABLE_CAPACITY_BYTES_MAX);
	CU_ASSERT_TRUE(
	    memtable_capacity_for(WRITTEN_BYTES_MAX / WRITTEN_BYTES_PER_ENTRY,
		0, WRITE_SET_RANGES_MAX) <= MEMTABLE_CAPACITY_BYTES_MAX);
	write_set_close(writes);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(huge_members_of_one_bucket_are_separated),
	    SUITE_CASE(
		bucket_that_is_oversize_only_within_a_batch_is_not_split),
	    SUITE_CASE(inseparable_member_is_refused_alone),
	    SUITE_CASE(sum_cannot_lengthen_a_field_past_its_limit),
	    SUITE_CASE(bitop_reads_up_to_its_stated_limit),
	    SUITE_CASE(admitted_writes_fit_a_memtable),
	};

	return suite_run("write_limits", cases, SUITE_COUNT(cases), argc, argv);
}
