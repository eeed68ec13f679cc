/* Joined groups are applied together, unless one of them hits a limit. */
#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/command/batch_format.h"
#include "common/base/limits.h"
#include "common/engine/types/elements.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

#define FIELD_COUNT 400u

static struct apply_fixture fixture;
static struct batch_mark begun;

/* The key "big" has a value of the largest size. */
static void
start(void)
{
	uint8_t *value = mem_new(VALUE_BYTES_MAX);
	const struct command put = {.op = COMMAND_PUT,
	    .key = slice_of_string("big"),
	    .value = slice_of(value, VALUE_BYTES_MAX)};
	struct reply_command result;

	apply_fixture_init(&fixture, 1);
	CU_ASSERT_EQUAL(
	    apply_fixture_one(&fixture, &put, &result), GROUP_APPLIED);
	mem_free(value);
}

static void
begin(void)
{
	begun = batch_builder_mark(&fixture.builder);
}

static void
join(void)
{
	CU_ASSERT_TRUE(batch_builder_join(&fixture.builder, &begun));
}

static void
add(const char *key, struct command command)
{
	command.key = slice_of_string(key);
	apply_fixture_add_group(&fixture, &command);
}

static void
add_increment(const char *key)
{
	add(key, (struct command){.op = COMMAND_INCREMENT, .delta = 1});
}

static void
add_overflow(void)
{
	add("big",
	    (struct command){.op = COMMAND_OVERWRITE,
		.value = slice_of_string("x"),
		.delta = COMMAND_AT_END});
}

static void
add_rewrites(unsigned count)
{
	for (unsigned i = 0; i < count; i++)
		add("big",
		    (struct command){.op = COMMAND_EXPIRE,
			.flags = COMMAND_EXPIRY_RELATIVE,
			.expiry_ms = 1000});
}

static void
add_reads(unsigned count)
{
	for (unsigned i = 0; i < count; i++)
		add("big",
		    (struct command){
			.op = COMMAND_CHECK, .flags = COMMAND_RETURN_OLD});
}

/* Sets or reads every `step`th field of the hash "h". */
static void
add_fields(enum elements_op op, unsigned step, const char *value)
{
	struct buffer mutation = {0};

	elements_begin(&mutation, op, VALUE_HASH);
	for (unsigned i = 0; i < FIELD_COUNT; i += step) {
		char field[16];

		snprintf(field, sizeof(field), "field%u", i);
		elements_add(
		    &mutation, slice_of_string(field), slice_of_string(value));
	}
	add("h",
	    (struct command){.op = COMMAND_ELEMENTS,
		.value = buffer_slice(&mutation),
		.delta = ELEMENTS_RULES_MAX});
	buffer_deinit(&mutation);
}

/* Sends the batch. `results` has the digit of each group's result. */
static void
expect(const char *results)
{
	struct reply_command result;

	apply_fixture_send(&fixture);
	CU_ASSERT_EQUAL(fixture.reply.group_count, strlen(results));
	for (; *results != '\0'; results++)
		CU_ASSERT_EQUAL(
		    (int)apply_fixture_next(&fixture, &result), *results - '0');
}

static bool
has_value(const char *key, const char *value)
{
	struct entry entry;

	return apply_fixture_find(&fixture, key, &entry) &&
	    slice_equal(entry.value, slice_of_string(value));
}

static void
a_limit_aborts_its_transaction_and_no_other_group(void)
{
	struct buffer transcript = {0};
	struct entry entry;

	start();
	add_increment("n");
	begin();
	add_increment("n");
	add("",
	    (struct command){
		.op = COMMAND_DELETE_RANGE, .value = slice_of_string("a")});
	add_overflow();
	add_increment("other");
	join();
	begin();
	add_increment("n");
	add_increment("n");
	join();
	expect("0113100");
	CU_ASSERT_TRUE(has_value("n", "3"));
	CU_ASSERT_TRUE(apply_fixture_find(&fixture, "n", &entry));
	CU_ASSERT_EQUAL(entry.sequence, fixture.reply.first_sequence + 7);
	CU_ASSERT_FALSE(apply_fixture_find(&fixture, "other", &entry));
	buffer_append_slice(&transcript, buffer_slice(&fixture.batch_bytes));
	buffer_append_slice(&transcript, fixture.reply.bytes);
	golden_compare("batch-transactions", buffer_slice(&transcript));
	buffer_deinit(&transcript);
	apply_fixture_deinit(&fixture);
}

static void
other_failures_leave_the_transaction_alone(void)
{
	start();
	begin();
	add_increment("n");
	add_increment("big");
	add("n",
	    (struct command){.op = COMMAND_PUT, .flags = COMMAND_IF_ABSENT});
	add("n", (struct command){.op = COMMAND_INCREMENT, .delta = INT64_MAX});
	add_increment("n");
	join();
	expect("02130");
	CU_ASSERT_TRUE(has_value("n", "2"));
	apply_fixture_deinit(&fixture);
}

static void
a_transaction_that_exceeds_any_batch_is_too_large(void)
{
	void (*const adders[])(unsigned) = {add_rewrites, add_reads};

	start();
	for (size_t i = 0; i < SUITE_COUNT(adders); i++) {
		begin();
		add_increment("n");
		adders[i](4);
		add_increment("n");
		join();
		add("n",
		    (struct command){
			.op = COMMAND_CHECK, .flags = COMMAND_IF_ABSENT});
		expect("1111410");
	}
	apply_fixture_deinit(&fixture);
}

static void
a_transaction_without_room_waits_for_the_next_batch_whole(void)
{
	struct batch_builder rest = {0};
	struct batch batch;
	struct entry entry;
	struct error err;

	start();
	add_rewrites(2);
	begin();
	add_increment("n");
	add_rewrites(3);
	join();
	expect("008888");
	CU_ASSERT_FALSE(apply_fixture_find(&fixture, "n", &entry));
	ASSERT_OK(
	    batch_decode(buffer_slice(&fixture.batch_bytes), &batch, &err),
	    &err);
	batch_builder_add_groups(&rest, &batch, 2, batch.group_count);
	batch_builder_deinit(&fixture.builder);
	fixture.builder = rest;
	expect("0000");
	CU_ASSERT_TRUE(has_value("n", "1"));
	apply_fixture_deinit(&fixture);
}

/* The write set reuses the memory of buckets that later commands replace. */
static void
an_abort_restores_the_buckets_that_its_batch_wrote_before(void)
{
	struct reply_command result;
	struct element element;
	struct packed fields = {0};
	unsigned count = 0;

	start();
	add_fields(ELEMENTS_PUT, 1, "first");
	begin();
	add_fields(ELEMENTS_PUT, 2, "other");
	add_fields(ELEMENTS_PUT, 1, "right");
	join();
	begin();
	add_fields(ELEMENTS_PUT, 1, "wrong");
	add_fields(ELEMENTS_PUT, 3, "worse");
	add_fields(ELEMENTS_REMOVE, 2, "");
	add_overflow();
	join();
	add_fields(ELEMENTS_PUT, 7, "right");
	expect("00011130");
	add_fields(ELEMENTS_READ, 1, "");
	apply_fixture_send(&fixture);
	CU_ASSERT_EQUAL(apply_fixture_next(&fixture, &result), GROUP_APPLIED);
	CU_ASSERT_TRUE_FATAL(packed_open(result.old, &fields));
	while (packed_next(&fields, &element))
		count += slice_equal(element.value, slice_of_string("right"));
	CU_ASSERT_EQUAL(count, FIELD_COUNT);
	apply_fixture_deinit(&fixture);
}

static void
only_the_end_of_a_group_that_has_a_successor_joins(void)
{
	const struct command put = {
	    .op = COMMAND_PUT, .key = slice_of_string("k")};
	const struct batch_origin origin = {.writer = {1}, .number = 1};
	struct batch_builder builder = {0};
	struct buffer bytes = {0};
	struct batch batch;
	struct error err;
	uint8_t *head;

	/* Groups of one and of two commands. */
	for (size_t i = 0; i < 3; i++) {
		CU_ASSERT_TRUE(batch_builder_add(&builder, &put));
		if (i != 1)
			batch_builder_end_group(&builder);
	}
	CU_ASSERT_TRUE(batch_builder_join(&builder, &(struct batch_mark){0}));
	buffer_append_slice(&bytes, batch_builder_finish(&builder, &origin, 0));
	ASSERT_OK(batch_decode(buffer_slice(&bytes), &batch, &err), &err);
	CU_ASSERT_EQUAL(batch.features, FEATURE_SPACES | FEATURE_APPLY_V2);
	head = bytes.data + bytes.end - batch.commands.size;
	for (size_t i = 0; i < 3; i++, head += command_size(&put)) {
		*head ^= COMMAND_HEAD_JOINS;
		CU_ASSERT_EQUAL(
		    batch_decode(buffer_slice(&bytes), &batch, &err),
		    STATUS_INVALID);
		*head ^= COMMAND_HEAD_JOINS;
	}
	buffer_deinit(&bytes);
	batch_builder_deinit(&builder);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_limit_aborts_its_transaction_and_no_other_group),
	    SUITE_CASE(other_failures_leave_the_transaction_alone),
	    SUITE_CASE(a_transaction_that_exceeds_any_batch_is_too_large),
	    SUITE_CASE(
		a_transaction_without_room_waits_for_the_next_batch_whole),
	    SUITE_CASE(
		an_abort_restores_the_buckets_that_its_batch_wrote_before),
	    SUITE_CASE(only_the_end_of_a_group_that_has_a_successor_joins),
	};

	return suite_run("transactions", cases, SUITE_COUNT(cases), argc, argv);
}
