/* test_tcp_copies - how much a transaction returns and writes again. */
#include "frontend/core/call/tcp_copies.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define GET (COMMAND_IF_ABSENT | COMMAND_RETURN_OLD)

/* "old" has 1000 bytes in the store. */
static void
expect(const struct command *commands, uint32_t count, size_t returned,
    size_t rewritten)
{
	struct memory_store *store = memory_store_create();
	struct tcp_store reads = memory_store_reads(store);
	struct batch_builder builder = {0};
	struct batch_mark mark = batch_builder_mark(&builder);
	struct tcp_copies copies = {0};
	uint8_t value[1000] = {0};
	struct error err;

	memory_store_put(
	    store, slice_of_string("old"), slice_of(value, sizeof(value)));
	for (uint32_t i = 0; i < count; i++) {
		CU_ASSERT_TRUE(batch_builder_add(&builder, &commands[i]));
		batch_builder_end_group(&builder);
	}
	ASSERT_OK(tcp_copies_estimate(batch_builder_since(&builder, &mark),
		      &reads, &copies, &err),
	    &err);
	CU_ASSERT_EQUAL(copies.returned, returned);
	CU_ASSERT_EQUAL(copies.rewritten, rewritten);
	batch_builder_deinit(&builder);
	memory_store_close(store);
}

#define EXPECT(commands, returned, rewritten) \
	expect(commands, SUITE_COUNT(commands), returned, rewritten)

static void
values_count_as_they_are_at_their_place(void)
{
	const struct slice old = slice_of_string("old");
	const struct slice new = slice_of_string("new");
	const struct slice ten = slice_of_string("0123456789");
	const struct command commands[] = {
	    {.op = COMMAND_DELETE, .flags = GET, .key = old},
	    {.op = COMMAND_DELETE, .flags = GET, .key = new},
	    {.op = COMMAND_PERSIST, .key = old},
	    {.op = COMMAND_PUT, .key = new, .value = ten},
	    {.op = COMMAND_PUT, .key = old, .value = ten},
	    {.op = COMMAND_DELETE, .flags = GET, .key = new},
	    {.op = COMMAND_DELETE, .flags = GET, .key = old},
	    {.op = COMMAND_PERSIST, .key = old},
	};

	EXPECT(commands, 1000 + 0 + 10 + 10, 1000 + 10);
}

static void
writes_that_may_fail_leave_the_larger_value(void)
{
	const struct slice old = slice_of_string("old");
	const struct command commands[] = {
	    {.op = COMMAND_PUT,
		.flags = COMMAND_IF_ABSENT,
		.key = old,
		.value = slice_of_string("x")},
	    {.op = COMMAND_DELETE, .flags = GET, .key = old},
	    {.op = COMMAND_DELETE_RANGE},
	    {.op = COMMAND_DELETE, .flags = GET, .key = old},
	};

	EXPECT(commands, 2000, 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(values_count_as_they_are_at_their_place),
	    SUITE_CASE(writes_that_may_fail_leave_the_larger_value),
	};

	return suite_run("tcp_copies", cases, SUITE_COUNT(cases), argc, argv);
}
