/* A transaction that small_edits_match() accepts has a small estimate. */
#include "common/base/check.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/reader/tcp_store.h"
#include "frontend/redis/small_edits.h"
#include "frontend/core/call/tcp_copies.h"
#include "tests/support/memory/memory_store.h"
#include "tests/support/suite.h"

#define MEMBER_BYTES 4

static const char zeroes[SMALL_EDITS_VALUE_BYTES_MAX + 1];

static struct {
	struct memory_store *store;
	struct batch_builder batch;
	struct batch_mark start;
	uint32_t next_member;
} fixture;

static void
fixture_init(void)
{
	fixture.store = memory_store_create();
	fixture.batch = (struct batch_builder){0};
	fixture.start = batch_builder_mark(&fixture.batch);
	memory_store_put(fixture.store, slice_of_string("short"),
	    slice_of(zeroes, SMALL_EDITS_VALUE_BYTES_MAX));
	memory_store_put(fixture.store, slice_of_string("long"),
	    slice_of(zeroes, SMALL_EDITS_VALUE_BYTES_MAX + 1));
}

static void
fixture_deinit(void)
{
	batch_builder_deinit(&fixture.batch);
	memory_store_close(fixture.store);
}

static void
add_command(const char *key, struct command command)
{
	command.key = slice_of_string(key);
	CHECK(batch_builder_add(&fixture.batch, &command));
	batch_builder_end_group(&fixture.batch);
}

static void
add_persist(const char *key)
{
	add_command(key, (struct command){.op = COMMAND_PERSIST});
}

/* Adds a ZADD of new members that has at most `bytes`. */
static void
add_zadd(const char *key, size_t bytes)
{
	const struct ordered_change change = {
	    .type = VALUE_SORTED_SET, .op = ORDERED_PUT};
	struct buffer mutation = {0};

	ordered_begin(&mutation, &change);
	while (
	    buffer_size(&mutation) + 1 + MEMBER_BYTES + SCORE_BYTES <= bytes) {
		fixture.next_member++;
		ordered_add(&mutation, VALUE_SORTED_SET,
		    slice_of(&fixture.next_member, MEMBER_BYTES),
		    slice_of(zeroes, SCORE_BYTES));
	}
	add_command(key,
	    (struct command){.op = COMMAND_ELEMENTS,
		.value = buffer_slice(&mutation),
		.delta = elements_rules(buffer_slice(&mutation))});
	buffer_deinit(&mutation);
}

/* Checks the added commands against their estimate, and drops them. */
static bool
commands_match(void)
{
	struct tcp_store reads = memory_store_reads(fixture.store);
	struct batch_cursor commands =
	    batch_builder_since(&fixture.batch, &fixture.start);
	bool matches = small_edits_match(commands, &reads);
	struct tcp_copies copies = {0};
	struct error err;

	if (matches) {
		ASSERT_OK(
		    tcp_copies_estimate(commands, &reads, &copies, &err), &err);
		CU_ASSERT_EQUAL(copies.returned, 0);
		CU_ASSERT_FALSE(copies.reads_chunks);
		CU_ASSERT(copies.rewritten <= SMALL_EDITS_REWRITTEN_BYTES_MAX);
	}
	batch_builder_rewind(&fixture.batch, &fixture.start);
	return matches;
}

static void
each_key_must_be_small(void)
{
	fixture_init();
	add_persist("short");
	add_persist("absent");
	CU_ASSERT_TRUE(commands_match());
	add_persist("short");
	add_persist("long");
	add_persist("short");
	CU_ASSERT_FALSE(commands_match());
	memory_store_fail(fixture.store, STATUS_IO);
	add_persist("short");
	CU_ASSERT_FALSE(commands_match());
	fixture_deinit();
}

static void
commands_must_be_few_and_short(void)
{
	fixture_init();
	for (unsigned i = 0; i <= SMALL_EDITS_COUNT_MAX; i++)
		add_persist("short");
	CU_ASSERT_FALSE(commands_match());
	add_command("short",
	    (struct command){.op = COMMAND_PUT,
		.value = slice_of(zeroes, SMALL_EDIT_BYTES_MAX + 1)});
	add_persist("short");
	CU_ASSERT_FALSE(commands_match());
	fixture_deinit();
}

static void
commands_that_return_or_extend_a_string_do_not_match(void)
{
	fixture_init();
	add_command("short",
	    (struct command){.op = COMMAND_PUT, .flags = COMMAND_RETURN_OLD});
	CU_ASSERT_FALSE(commands_match());
	add_command("absent",
	    (struct command){.op = COMMAND_OVERWRITE,
		.delta = 1 << 20,
		.value = slice_of_string("x")});
	CU_ASSERT_FALSE(commands_match());
	fixture_deinit();
}

/* A sorted set has the greatest estimate: it has buckets and a tree. */
static void
the_largest_edits_stay_within_the_bound(void)
{
	size_t stored_bytes = 0;

	fixture_init();
	for (; stored_bytes < 4 * SMALL_EDITS_VALUE_BYTES_MAX;
	     stored_bytes += SMALL_EDIT_BYTES_MAX) {
		for (unsigned i = 0; i < SMALL_EDITS_COUNT_MAX; i++)
			add_zadd("set", SMALL_EDIT_BYTES_MAX);
		if (!commands_match())
			break;
		add_zadd("set", SMALL_EDIT_BYTES_MAX);
		(void)memory_store_write(fixture.store, &fixture.batch);
		batch_builder_deinit(&fixture.batch);
		fixture.batch = (struct batch_builder){0};
	}
	CU_ASSERT(stored_bytes > SMALL_EDITS_VALUE_BYTES_MAX / 4);
	CU_ASSERT(stored_bytes < 2 * SMALL_EDITS_VALUE_BYTES_MAX);
	fixture_deinit();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(each_key_must_be_small),
	    SUITE_CASE(commands_must_be_few_and_short),
	    SUITE_CASE(commands_that_return_or_extend_a_string_do_not_match),
	    SUITE_CASE(the_largest_edits_stay_within_the_bound),
	};

	return suite_run("small_edits", cases, SUITE_COUNT(cases), argc, argv);
}
