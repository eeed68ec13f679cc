#include "common/codec/append.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/record/entry.h"
#include "common/engine/shard/slot_table.h"
#include "common/engine/types/elements.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

/* The slot of OWN is 3300, and that of FOREIGN is 15495. */
#define OWN "b"
#define FOREIGN "a"
#define LOWER_HALF_LAST 8191

static struct apply_fixture fixture;
static struct buffer table_bytes;

static struct command
assign(unsigned shard, uint16_t last)
{
	static const uint8_t deployment[DEPLOYMENT_ID_BYTES] = {1};
	struct slot_table *table = slot_table_create(deployment, shard, 7);

	slot_table_set(table, &(struct slot_range){0, last, SLOTS_SERVED, 1});
	buffer_clear(&table_bytes, SIZE_MAX);
	slot_table_encode(table, &table_bytes);
	slot_table_close(table);
	return (struct command){.op = COMMAND_SLOTS,
	    .database = SYSTEM_DATABASE,
	    .key = slice_of_string(SLOTS_KEY),
	    .value = buffer_slice(&table_bytes),
	    .delta = SLOTS_ASSIGN};
}

static struct command
put(uint8_t database, const char *key)
{
	return (struct command){.op = COMMAND_PUT,
	    .database = database,
	    .key = slice_of_string(key),
	    .value = slice_of_string("1")};
}

static void
add_group(struct command command)
{
	apply_fixture_add_group(&fixture, &command);
}

static void
expect_next(enum group_result result, uint8_t reason)
{
	struct reply_group group;

	CU_ASSERT_TRUE(reply_cursor_next_group(&fixture.cursor, &group));
	CU_ASSERT_EQUAL(group.result, result);
	CU_ASSERT_EQUAL(group.reason, reason);
}

/* Sends the command alone. The reason 0 means that it is applied. */
static void
expect(struct command command, uint8_t reason)
{
	add_group(command);
	apply_fixture_send(&fixture);
	expect_next(reason == 0 ? GROUP_APPLIED : GROUP_REFUSED, reason);
}

static bool
exists(const char *key)
{
	struct entry entry;

	return apply_fixture_find(&fixture, key, &entry);
}

static void
start(void)
{
	apply_fixture_init(&fixture, 1);
	expect(assign(1, LOWER_HALF_LAST), 0);
}

static void
finish(void)
{
	apply_fixture_deinit(&fixture);
	buffer_deinit(&table_bytes);
}

static void
a_batch_of_plain_puts_loses_only_its_foreign_groups(void)
{
	start();
	add_group(put(0, FOREIGN));
	add_group(put(0, OWN));
	add_group(put(3, FOREIGN));
	apply_fixture_send(&fixture);
	expect_next(GROUP_REFUSED, SHARD_FOREIGN_KEY);
	expect_next(GROUP_APPLIED, 0);
	expect_next(GROUP_APPLIED, 0);
	CU_ASSERT_TRUE(exists(OWN));
	CU_ASSERT_FALSE(exists(FOREIGN));
	finish();
}

static void
a_foreign_put_undoes_its_group(void)
{
	const struct command own = put(0, OWN);

	start();
	apply_fixture_add(&fixture, &own);
	expect(put(0, FOREIGN), SHARD_FOREIGN_KEY);
	CU_ASSERT_FALSE(exists(OWN));
	finish();
}

static void
sources_must_be_served_too(void)
{
	struct command command = {.op = COMMAND_COPY,
	    .key = slice_of_string(OWN),
	    .value = slice_of_string(FOREIGN)};
	struct buffer list = {0};

	start();
	expect(command, SHARD_FOREIGN_KEY);
	varint_sized_append(&list, slice_of_string(OWN));
	command.op = COMMAND_COMBINE;
	command.value = buffer_slice(&list);
	expect(command, 0);
	varint_sized_append(&list, slice_of_string(FOREIGN));
	command.value = buffer_slice(&list);
	expect(command, SHARD_FOREIGN_KEY);
	buffer_deinit(&list);
	finish();
}

static void
a_foreign_key_aborts_its_transaction(void)
{
	start();
	add_group(put(0, OWN));
	add_group(put(0, FOREIGN));
	CU_ASSERT_TRUE(
	    batch_builder_join(&fixture.builder, &(struct batch_mark){0}));
	apply_fixture_send(&fixture);
	expect_next(GROUP_CONDITION_FAILED, 0);
	expect_next(GROUP_REFUSED, SHARD_FOREIGN_KEY);
	CU_ASSERT_FALSE(exists(OWN));
	finish();
}

static void
a_new_table_ends_its_batch(void)
{
	apply_fixture_init(&fixture, 1);
	add_group(put(0, OWN));
	add_group(assign(2, LOWER_HALF_LAST));
	add_group(put(0, FOREIGN));
	apply_fixture_send(&fixture);
	expect_next(GROUP_APPLIED, 0);
	expect_next(GROUP_APPLIED, 0);
	expect_next(GROUP_REPLY_FULL, 0);
	expect(put(0, FOREIGN), SHARD_FOREIGN_KEY);
	expect(put(3, OWN), SHARD_FOREIGN_KEY);
	expect(assign(2, KEY_SLOTS - 1), 0);
	expect(put(0, FOREIGN), 0);
	finish();
}

static void
a_shard_keeps_its_number(void)
{
	struct command truncated;

	start();
	expect(assign(2, KEY_SLOTS - 1), SHARD_WRONG_SLOT_TABLE);
	truncated = assign(1, KEY_SLOTS - 1);
	truncated.value.size--;
	expect(truncated, SHARD_WRONG_SLOT_TABLE);
	expect(put(0, FOREIGN), SHARD_FOREIGN_KEY);
	finish();
}

static void
restart(void)
{
	struct buffer state = {0};
	struct error err;

	apply_encode(fixture.apply, &state);
	apply_close(fixture.apply);
	ASSERT_OK(
	    apply_decode(buffer_slice(&state), &fixture.apply, &err), &err);
	buffer_deinit(&state);
}

/* Otherwise a replica that has restarted would diverge. */
static void
the_cached_table_follows_every_write_of_its_entry(void)
{
	start();
	restart();
	expect(put(0, FOREIGN), SHARD_FOREIGN_KEY);
	expect(put(SYSTEM_DATABASE, SLOTS_KEY), 0);
	expect(put(0, OWN), SHARD_FOREIGN_KEY);
	expect((struct command){.op = COMMAND_DELETE_RANGE,
		   .database = SYSTEM_DATABASE},
	    0);
	expect(put(0, FOREIGN), 0);
	finish();
}

static void
deleting_everything_keeps_the_table(void)
{
	start();
	expect(put(0, OWN), 0);
	expect((struct command){.op = COMMAND_DELETE_RANGE}, 0);
	CU_ASSERT_FALSE(exists(OWN));
	restart();
	expect(put(0, FOREIGN), SHARD_FOREIGN_KEY);
	finish();
}

/* A batch with SLOTS, a reply with a foreign key, and the applied state. */
static void
the_encodings_are_those_of_the_golden_file(void)
{
	struct buffer transcript = {0};

	start();
	buffer_append_slice(&transcript, buffer_slice(&fixture.batch_bytes));
	expect(put(0, FOREIGN), SHARD_FOREIGN_KEY);
	buffer_append_slice(&transcript, fixture.reply.bytes);
	apply_encode(fixture.apply, &transcript);
	golden_compare("batch-shards", buffer_slice(&transcript));
	buffer_deinit(&transcript);
	finish();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_batch_of_plain_puts_loses_only_its_foreign_groups),
	    SUITE_CASE(a_foreign_put_undoes_its_group),
	    SUITE_CASE(sources_must_be_served_too),
	    SUITE_CASE(a_foreign_key_aborts_its_transaction),
	    SUITE_CASE(a_new_table_ends_its_batch),
	    SUITE_CASE(a_shard_keeps_its_number),
	    SUITE_CASE(the_cached_table_follows_every_write_of_its_entry),
	    SUITE_CASE(deleting_everything_keeps_the_table),
	    SUITE_CASE(the_encodings_are_those_of_the_golden_file),
	};

	return suite_run("ownership", cases, SUITE_COUNT(cases), argc, argv);
}
