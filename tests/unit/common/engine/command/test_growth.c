#include <string.h>

#include "common/engine/command/growth.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "tests/support/suite.h"

#define NOW_MS 1000

static const uint8_t zeroes[2 * GROWTH_BYTES_PER_REMOVAL];

/* A count borrows the last command, so its bytes must outlive the next one. */
static void
count_command(struct growth_count *count, struct command command)
{
	static uint8_t values[2][sizeof(zeroes)];
	static unsigned turn;

	turn = 1 - turn;
	if (command.value.size > 0)
		command.value.data = memcpy(
		    values[turn], command.value.data, command.value.size);
	if (command.key.size == 0)
		command.key = slice_of_string("key");
	growth_count_add(count, &command, NOW_MS);
}

static void
count_put(struct growth_count *count, size_t bytes)
{
	count_command(count,
	    (struct command){
		.op = COMMAND_PUT, .value = slice_of(zeroes, bytes)});
}

static void
count_list(struct growth_count *count, enum ordered_op op, uint32_t flags)
{
	struct buffer mutation = {0};

	ordered_begin(&mutation,
	    &(struct ordered_change){.type = VALUE_LIST,
		.op = op,
		.flags = flags,
		.first = op == ORDERED_TAKE});
	count_command(count,
	    (struct command){
		.op = COMMAND_ELEMENTS, .value = buffer_slice(&mutation)});
	buffer_deinit(&mutation);
}

static void
count_remove(struct growth_count *count, enum value_type type)
{
	struct buffer mutation = {0};

	elements_begin(&mutation, ELEMENTS_REMOVE, type);
	elements_add(&mutation, slice_of_string("member"), SLICE_EMPTY);
	count_command(count,
	    (struct command){
		.op = COMMAND_ELEMENTS, .value = buffer_slice(&mutation)});
	buffer_deinit(&mutation);
}

static void
each_removal_allows_some_bookkeeping(void)
{
	struct growth_count count = {0};

	count_list(&count, ORDERED_TAKE, 0);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_NONE);
	count_put(&count, GROWTH_BYTES_PER_REMOVAL - 100);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
	count_put(&count, 200);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
	count_remove(&count, VALUE_SET);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
}

static void
trims_and_deletes_allow_nothing(void)
{
	struct growth_count count = {0};

	count_list(&count, ORDERED_CUT, 0);
	count_remove(&count, VALUE_HASH);
	count_command(&count, (struct command){.op = COMMAND_DELETE});
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_NONE);
	count_put(&count, 1);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
}

static void
a_small_command_that_writes_much_adds(void)
{
	struct growth_count count = {0};

	count_list(&count, ORDERED_TAKE, 0);
	count_command(&count,
	    (struct command){.op = COMMAND_OVERWRITE,
		.value = slice_of(zeroes, 1),
		.delta = 1 << 20});
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
}

static void
moves_drain_and_copies_add(void)
{
	const struct command copy = {
	    .op = COMMAND_COPY, .value = slice_of_string("source")};
	struct command removal = {.op = COMMAND_DELETE, .key = copy.value};
	struct growth_count count = {0};

	count_list(&count, ORDERED_TAKE, 0);
	count_list(&count, ORDERED_PUT, LIST_TAKEN);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
	count_command(&count, copy);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
	count_command(&count, removal);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
	removal.database = 1;
	count_command(&count, copy);
	count_command(&count, removal);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
}

static void
only_the_stores_own_script_texts_are_exempt(void)
{
	struct command text = {.op = COMMAND_PUT,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SCRIPT_KEY_PREFIX "0123"),
	    .value = slice_of(zeroes, sizeof(zeroes))};
	struct growth_count count = {0};

	count_command(&count, text);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
	text.database = 0;
	count_command(&count, text);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
}

static void
an_empty_put_with_a_past_deadline_deletes(void)
{
	struct command put = {.op = COMMAND_PUT,
	    .flags = COMMAND_EXPIRY_ABSOLUTE,
	    .expiry_ms = NOW_MS};
	struct growth_count count = {0};

	count_command(&count, put);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_NONE);
	put.expiry_ms++;
	count_command(&count, put);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
}

static void
only_the_collectors_commands_collect(void)
{
	struct growth_count count = {0};
	struct buffer mutation = {0};

	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_NONE);
	elements_collect(&mutation, &(struct collection){.version = 1});
	count_command(&count,
	    (struct command){
		.op = COMMAND_ELEMENTS, .value = buffer_slice(&mutation)});
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_COLLECTS);
	count_remove(&count, VALUE_HASH);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_NONE);
	buffer_deinit(&mutation);
}

static void
a_second_push_of_a_popped_element_adds(void)
{
	struct growth_count count = {0};

	count_list(&count, ORDERED_TAKE, 0);
	count_list(&count, ORDERED_PUT, LIST_TAKEN);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
	count_list(&count, ORDERED_PUT, LIST_TAKEN);
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
}

static void
deadline_changes_drain(void)
{
	struct growth_count count = {0};

	count_command(&count,
	    (struct command){.op = COMMAND_EXPIRE,
		.flags = COMMAND_EXPIRY_RELATIVE,
		.expiry_ms = 1});
	count_command(&count, (struct command){.op = COMMAND_PERSIST});
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
	CU_ASSERT_EQUAL(count.added_bytes, 0);
}

static void
a_marked_rebuild_drains_at_any_size(void)
{
	struct growth_count count = {0};

	count_put(&count, sizeof(zeroes));
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_ADDS);
	count_command(&count, growth_removal_marker());
	CU_ASSERT_EQUAL(growth_of_count(&count), GROWTH_DRAINS);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_removal_allows_some_bookkeeping),
	    SUITE_CASE(trims_and_deletes_allow_nothing),
	    SUITE_CASE(a_small_command_that_writes_much_adds),
	    SUITE_CASE(moves_drain_and_copies_add),
	    SUITE_CASE(only_the_stores_own_script_texts_are_exempt),
	    SUITE_CASE(an_empty_put_with_a_past_deadline_deletes),
	    SUITE_CASE(only_the_collectors_commands_collect),
	    SUITE_CASE(a_second_push_of_a_popped_element_adds),
	    SUITE_CASE(deadline_changes_drain),
	    SUITE_CASE(a_marked_rebuild_drains_at_any_size),
	};

	return suite_run("growth", cases, SUITE_COUNT(cases), argc, argv);
}
