/* Opaque values: operation 15, their stored bytes, and the other commands. */
#include "common/engine/command/bit_field.h"
#include "common/engine/command/growth_bound.h"
#include "common/engine/quota/key_size.h"
#include "common/engine/types/elements.h"
#include "common/engine/types/opaque.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"
#include "tests/support/values/plain_opaque.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)
#define KEY BYTES("k")
#define LONG_BYTES (1u << 20)

static struct apply_fixture fixture;
static struct reply_command result;
static uint8_t bytes[VALUE_BYTES_MAX + 1] = {PLAIN_OPAQUE, 'a', 'b'};

static enum group_result
send(struct command command)
{
	if (command.key.size == 0)
		command.key = KEY;
	return apply_fixture_one(&fixture, &command, &result);
}

static void
apply(struct command command)
{
	CU_ASSERT_EQUAL(send(command), GROUP_APPLIED);
}

/* Returns the type with which the last command was refused. */
static enum value_type
refused_type(void)
{
	struct reply_cursor cursor = reply_cursor_at_start(&fixture.reply);
	struct reply_group group = {0};

	CU_ASSERT_TRUE(reply_cursor_next_group(&cursor, &group));
	return group.reason;
}

static void
start(void)
{
	apply_fixture_init(&fixture, 1);
	apply(command_enable_chunks());
	apply(command_enable_apply_v2());
}

static struct command
put(enum command_extension variant, size_t size, uint32_t flags)
{
	return (struct command){.op = COMMAND_EXTENSION,
	    .flags = flags,
	    .key = KEY,
	    .value = slice_of(bytes, size),
	    .expiry_ms = (flags & COMMAND_EXPIRY_RELATIVE) != 0 ? 5000 : 0,
	    .delta = variant};
}

static void
expire(void)
{
	apply((struct command){.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .expiry_ms = 3600000});
}

/* A value of LONG_BYTES is then detached. */
static void
put_and_expire(size_t size)
{
	apply(put(EXTENSION_PUT_ANY_TYPE, size, 0));
	expire();
}

static struct entry
stored(const char *key)
{
	struct entry entry = {0};

	CU_ASSERT_TRUE(apply_fixture_find(&fixture, key, &entry));
	return entry;
}

static bool
is_inline(const char *key, size_t size)
{
	return stored(key).type == PLAIN_OPAQUE &&
	    slice_equal(stored(key).value, slice_of(bytes, size));
}

static struct command
mutation_command(const struct buffer *mutation)
{
	return (struct command){.op = COMMAND_ELEMENTS,
	    .value = buffer_slice(mutation),
	    .delta = ELEMENTS_RULES_MAX};
}

static void
the_bytes_never_change(void)
{
	const struct command commands[] = {
	    {.op = COMMAND_PUT, .key = KEY, .value = BYTES("s")},
	    put(EXTENSION_PUT_SAME_TYPE, 3, 0),
	    put(EXTENSION_PUT_ANY_TYPE, 1, COMMAND_EXPIRY_RELATIVE),
	    put(EXTENSION_PUT_SAME_TYPE, 3, COMMAND_KEEP_DEADLINE),
	    {.op = COMMAND_INCREMENT, .key = KEY}};
	struct buffer transcript = {0};

	apply_fixture_init(&fixture, 1);
	for (size_t i = 0; i < SUITE_COUNT(commands); i++)
		apply_fixture_add_group(&fixture, &commands[i]);
	apply_fixture_send(&fixture);
	buffer_append_slice(&transcript, buffer_slice(&fixture.batch_bytes));
	buffer_append_slice(&transcript, fixture.reply.bytes);
	apply_encode(fixture.apply, &transcript);
	golden_compare("batch-opaque", buffer_slice(&transcript));
	CU_ASSERT_EQUAL(apply_features(fixture.apply), 0x40f);
	CU_ASSERT_TRUE(is_inline("k", 3));
	buffer_deinit(&transcript);
	apply_fixture_deinit(&fixture);

	start();
	put_and_expire(LONG_BYTES);
	CU_ASSERT_EQUAL(stored("k").type, 13);
	CU_ASSERT_TRUE(slice_equal(stored("k").value,
	    BYTES("\x2d\x09\0\0\0\0\0\0\0\x01\x80\x80\x40\x01")));
	apply_fixture_deinit(&fixture);
}

static void
malformed_commands_are_refused(void)
{
	struct command commands[] = {put(EXTENSION_PUT_ANY_TYPE, 0, 0),
	    put(EXTENSION_PUT_ANY_TYPE, VALUE_BYTES_MAX + 1, 0),
	    put(EXTENSION_PUT_ANY_TYPE, 1, COMMAND_RETURN_OLD), put(0, 1, 0),
	    put(3, 1, 0)};
	struct command command = put(EXTENSION_PUT_ANY_TYPE, 1, 0);
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(commands); i++)
		CU_ASSERT_EQUAL(
		    command_check(&commands[i], &err), STATUS_INVALID);
	/* Only an opaque type with a feature of its own can be stored. */
	for (unsigned number = 0; number < 256; number++) {
		const uint8_t head = (uint8_t)number;
		uint32_t feature = features_of_type(number);

		command.value = slice_of(&head, 1);
		CU_ASSERT_EQUAL(
		    command_check(&command, &err) == STATUS_OK, feature != 0);
		CU_ASSERT_TRUE(feature == 0 || value_type_is_opaque(number));
		CU_ASSERT_TRUE(feature != 0 || !value_type_is_opaque(number) ||
		    !value_type_is_visible(number));
	}
}

static void
only_one_variant_replaces_another_type(void)
{
	struct buffer set = {0};

	start();
	elements_begin(&set, ELEMENTS_PUT, VALUE_SET);
	elements_add(&set, BYTES("m"), SLICE_EMPTY);
	apply(mutation_command(&set));
	/* The type is checked before the conditions. */
	CU_ASSERT_EQUAL(
	    send(put(EXTENSION_PUT_SAME_TYPE, 3, COMMAND_IF_ABSENT)),
	    GROUP_WRONG_TYPE);
	CU_ASSERT_EQUAL(refused_type(), VALUE_SET);
	CU_ASSERT_EQUAL(send(put(EXTENSION_PUT_ANY_TYPE, 3, COMMAND_IF_ABSENT)),
	    GROUP_CONDITION_FAILED);
	apply(put(EXTENSION_PUT_ANY_TYPE, 3, 0));
	CU_ASSERT_TRUE(is_inline("k", 3));
	apply((struct command){.op = COMMAND_PUT});
	CU_ASSERT_EQUAL(stored("k").type, VALUE_STRING);
	CU_ASSERT_EQUAL(
	    send(put(EXTENSION_PUT_SAME_TYPE, 3, 0)), GROUP_WRONG_TYPE);
	buffer_deinit(&set);
	apply_fixture_deinit(&fixture);
}

static void
it_has_the_conditions_and_deadlines_of_put(void)
{
	for (enum command_extension variant = 1; variant <= 2; variant++) {
		struct command last = put(variant, 2, COMMAND_IF_SEQUENCE);
		struct entry entry;

		start();
		CU_ASSERT_EQUAL(send(put(variant, 1, COMMAND_IF_PRESENT)),
		    GROUP_CONDITION_FAILED);
		apply(put(
		    variant, 1, COMMAND_IF_ABSENT | COMMAND_EXPIRY_RELATIVE));
		apply(put(variant, VALUE_BYTES_MAX, COMMAND_KEEP_DEADLINE));
		CU_ASSERT_EQUAL(result.deadline_ms, fixture.now_ms + 5000);
		CU_ASSERT_TRUE(is_inline("k", VALUE_BYTES_MAX));
		last.sequence = stored("k").sequence;
		apply(last);
		CU_ASSERT_EQUAL(stored("k").deadline_ms, 0);
		CU_ASSERT_EQUAL(send(last), GROUP_CONDITION_FAILED);
		apply(put(variant, 1, COMMAND_EXPIRY_ABSOLUTE));
		CU_ASSERT_FALSE(apply_fixture_find(&fixture, "k", &entry));
		apply_fixture_deinit(&fixture);
	}
}

static void
commands_of_strings_and_collections_fail(void)
{
	struct buffer fields = {0};
	struct buffer hash = {0};

	bit_field_append(&fields, &(struct bit_field){.width = 1});
	elements_begin(&hash, ELEMENTS_PUT, VALUE_HASH);
	elements_add(&hash, BYTES("f"), BYTES("v"));
	start();
	for (size_t size = 1; size <= LONG_BYTES; size *= LONG_BYTES) {
		const struct command commands[] = {{.op = COMMAND_INCREMENT},
		    {.op = COMMAND_ADD, .value = BYTES("1")},
		    {.op = COMMAND_OVERWRITE, .value = BYTES("x")},
		    {.op = COMMAND_BITS, .value = buffer_slice(&fields)},
		    {.op = COMMAND_COMBINE, .value = BYTES("\1k")},
		    {.op = COMMAND_PUT, .flags = COMMAND_RETURN_OLD},
		    {.op = COMMAND_DELETE, .flags = COMMAND_RETURN_OLD},
		    {.op = COMMAND_CHECK, .flags = COMMAND_RETURN_OLD},
		    mutation_command(&hash)};

		put_and_expire(size);
		for (size_t i = 0; i < SUITE_COUNT(commands); i++) {
			CU_ASSERT_EQUAL(send(commands[i]), GROUP_WRONG_TYPE);
			CU_ASSERT_EQUAL(refused_type(), PLAIN_OPAQUE);
		}
		/* Only a REPLACE takes the key, as it would any other. */
		buffer_clear(&hash, SIZE_MAX);
		elements_begin_value(&hash, VALUE_HASH, false);
		elements_add(&hash, BYTES("f"), BYTES("v"));
		apply(mutation_command(&hash));
		CU_ASSERT_EQUAL(stored("k").type, VALUE_HASH);
		buffer_clear(&hash, SIZE_MAX);
		elements_begin(&hash, ELEMENTS_PUT, VALUE_HASH);
		elements_add(&hash, BYTES("f"), BYTES("v"));
	}
	buffer_deinit(&fields);
	buffer_deinit(&hash);
	apply_fixture_deinit(&fixture);
}

static void
it_is_detached_at_the_sizes_of_strings(void)
{
	const struct {
		size_t size;
		bool is_inline[2]; /* after a first deadline, and a renewal */
	} rows[] = {{16384, {true, true}}, {16385, {true, false}},
	    {262144, {true, false}}, {262145, {false, false}}};

	start();
	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		const struct command command =
		    put(EXTENSION_PUT_SAME_TYPE, rows[i].size, 0);

		apply(command);
		for (int k = 0; k < 2; k++) {
			expire();
			CU_ASSERT_EQUAL(
			    is_inline("k", rows[i].size), rows[i].is_inline[k]);
			/* A size limit counts both forms alike. */
			CU_ASSERT_EQUAL(
			    key_size(KEY, PLAIN_OPAQUE, stored("k").value),
			    growth_bound(&command));
		}
	}
	apply_fixture_deinit(&fixture);
}

static enum status (*reserve_in_map)(
    void *context, const struct apply_need *need, struct error *err);
static size_t written_bytes;

static enum status
count_and_reserve(
    void *context, const struct apply_need *need, struct error *err)
{
	written_bytes += need->bytes;
	return reserve_in_map(context, need, err);
}

static void
rename_key(struct slice from, struct slice to)
{
	apply_fixture_add(&fixture,
	    &(struct command){.op = COMMAND_COPY, .key = to, .value = from});
	apply((struct command){.op = COMMAND_DELETE, .key = from});
}

static void
renewals_and_renames_copy_nothing(void)
{
	start();
	put_and_expire(LONG_BYTES);
	reserve_in_map = fixture.map.store.reserve;
	fixture.map.store.reserve = count_and_reserve;
	rename_key(KEY, BYTES("other"));
	rename_key(BYTES("other"), KEY);
	apply((struct command){.op = COMMAND_PERSIST});
	expire();
	CU_ASSERT_TRUE(written_bytes > 0 && written_bytes < 1024);
	apply((struct command){
	    .op = COMMAND_COPY, .key = BYTES("copy"), .value = KEY});
	CU_ASSERT_TRUE(is_inline("copy", LONG_BYTES));
	CU_ASSERT_EQUAL(stored("copy").deadline_ms, fixture.now_ms + 3600000);
	apply_fixture_deinit(&fixture);
}

/* The later commands must find the chunk in the batch's own writes. */
static void
one_batch_can_detach_copy_and_replace_it(void)
{
	const struct command commands[] = {
	    put(EXTENSION_PUT_ANY_TYPE, LONG_BYTES, COMMAND_EXPIRY_RELATIVE),
	    {.op = COMMAND_PERSIST, .key = KEY},
	    {.op = COMMAND_COPY, .key = BYTES("copy"), .value = KEY},
	    put(EXTENSION_PUT_SAME_TYPE, 2, 0)};

	start();
	for (size_t i = 0; i < SUITE_COUNT(commands); i++)
		apply_fixture_add_group(&fixture, &commands[i]);
	apply_fixture_send(&fixture);
	CU_ASSERT_TRUE(is_inline("copy", LONG_BYTES));
	CU_ASSERT_TRUE(is_inline("k", 2));
	apply_fixture_deinit(&fixture);
}

/* Returns true if the check was scheduled, and has found garbage. */
static bool
collect(uint64_t version, uint64_t due_ms)
{
	struct buffer mutation = {0};

	fixture.now_ms = due_ms;
	elements_collect(&mutation,
	    &(struct collection){.version = version,
		.due_ms = due_ms,
		.has_all = true,
		.is_last = true});
	apply(mutation_command(&mutation));
	buffer_deinit(&mutation);
	return result.affected;
}

static void
its_chunk_is_collected_only_after_it_is_replaced(void)
{
	const struct command commands[] = {put(EXTENSION_PUT_SAME_TYPE, 1, 0),
	    put(EXTENSION_PUT_ANY_TYPE, 1, 0), {.op = COMMAND_DELETE}};

	for (size_t i = 0; i < SUITE_COUNT(commands); i++) {
		uint64_t version;

		start();
		put_and_expire(LONG_BYTES);
		version = large_version(stored("k").value);
		CU_ASSERT_FALSE(collect(version, fixture.now_ms + 4000));
		apply(commands[i]);
		CU_ASSERT_TRUE(
		    collect(version, large_due_ms(fixture.now_ms, false)));
		apply_fixture_deinit(&fixture);
	}
}

static void
only_its_two_forms_are_decoded(void)
{
	struct buffer value = {0};
	enum value_type type = VALUE_STRING;
	struct slice payload = SLICE_EMPTY;
	struct large large;

	opaque_begin(&value, PLAIN_OPAQUE);
	buffer_append_slice(&value, BYTES("ab"));
	CU_ASSERT_TRUE(opaque_open(buffer_slice(&value), &type, &payload));
	CU_ASSERT_TRUE(
	    type == PLAIN_OPAQUE && slice_equal(payload, BYTES("ab")));
	CU_ASSERT_FALSE(large_open(buffer_slice(&value), &large));
	CU_ASSERT_FALSE(opaque_open(SLICE_EMPTY, &type, &payload));
	CU_ASSERT_FALSE(opaque_open(BYTES("\x2d"), &type, &payload));
	CU_ASSERT_TRUE(large_open(BYTES("\x2d\1\0\0\0\0\0\0\0\1\2\1"), &large));
	/* Without the last byte it would have chunks of 2 KiB. */
	CU_ASSERT_FALSE(large_open(BYTES("\x2d\1\0\0\0\0\0\0\0\1\2"), &large));
	buffer_deinit(&value);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_bytes_never_change),
	    SUITE_CASE(malformed_commands_are_refused),
	    SUITE_CASE(only_one_variant_replaces_another_type),
	    SUITE_CASE(it_has_the_conditions_and_deadlines_of_put),
	    SUITE_CASE(commands_of_strings_and_collections_fail),
	    SUITE_CASE(it_is_detached_at_the_sizes_of_strings),
	    SUITE_CASE(renewals_and_renames_copy_nothing),
	    SUITE_CASE(one_batch_can_detach_copy_and_replace_it),
	    SUITE_CASE(its_chunk_is_collected_only_after_it_is_replaced),
	    SUITE_CASE(only_its_two_forms_are_decoded),
	};

	return suite_run("opaque_value", cases, SUITE_COUNT(cases), argc, argv);
}
