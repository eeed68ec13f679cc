/* Non-string values, and the commands that apply only to strings. */
#include <string.h>

#include "common/base/buffer.h"
#include "common/engine/command/key_space.h"
#include "common/engine/types/elements.h"
#include "tests/support/apply/apply_fixture.h"
#include "tests/support/suite.h"

#define KEY                              \
	{                                \
		(const uint8_t *)"s", 1, \
	}

static struct apply_fixture fixture;
static struct reply_command result;
static struct entry entry;

static enum group_result
one(const struct command *command)
{
	return apply_fixture_one(&fixture, command, &result);
}

/* Adds or removes a member of the set s. */
static enum group_result
change(enum elements_op op, const char *member)
{
	struct buffer list = {0};
	struct command command = {
	    .op = COMMAND_ELEMENTS, .key = KEY, .delta = ELEMENTS_RULES};
	enum group_result outcome;

	elements_begin(&list, op, VALUE_SET);
	elements_add(&list, slice_of_string(member), SLICE_EMPTY);
	command.value = buffer_slice(&list);
	outcome = one(&command);
	buffer_deinit(&list);
	return outcome;
}

static void
start(void)
{
	apply_fixture_init(&fixture, 7);
	CU_ASSERT_EQUAL(change(ELEMENTS_PUT, "a"), GROUP_APPLIED);
	CU_ASSERT_TRUE(result.affected && result.has_old);
}

static void
stop(void)
{
	apply_fixture_deinit(&fixture);
}

static bool
is_set(const char *key, uint64_t deadline_ms)
{
	return apply_fixture_find(&fixture, key, &entry) &&
	    entry.type == VALUE_SET && entry.deadline_ms == deadline_ms;
}

static void
a_value_lives_as_long_as_its_elements(void)
{
	uint64_t sequence;

	start();
	CU_ASSERT_TRUE(is_set("s", 0));
	sequence = entry.sequence;
	/* A command that changes nothing writes nothing. */
	CU_ASSERT_EQUAL(change(ELEMENTS_PUT, "a"), GROUP_APPLIED);
	CU_ASSERT_FALSE(result.affected);
	CU_ASSERT_TRUE(is_set("s", 0));
	CU_ASSERT_EQUAL(entry.sequence, sequence);
	CU_ASSERT_EQUAL(change(ELEMENTS_REMOVE, "a"), GROUP_APPLIED);
	CU_ASSERT_TRUE(result.affected);
	CU_ASSERT_FALSE(apply_fixture_find(&fixture, "s", &entry));
	stop();
}

static void
deadlines_and_copies_leave_the_type(void)
{
	const struct command expire = {.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .key = KEY,
	    .expiry_ms = 1000};
	const struct command copy = {
	    .op = COMMAND_COPY, .key = slice_of_string("t"), .value = KEY};
	const struct command persist = {.op = COMMAND_PERSIST, .key = KEY};

	start();
	CU_ASSERT_EQUAL(one(&expire), GROUP_APPLIED);
	CU_ASSERT_TRUE(is_set("s", FIXTURE_START_MS + 1000));
	CU_ASSERT_EQUAL(change(ELEMENTS_PUT, "b"), GROUP_APPLIED);
	CU_ASSERT_TRUE(is_set("s", FIXTURE_START_MS + 1000));
	CU_ASSERT_EQUAL(one(&copy), GROUP_APPLIED);
	CU_ASSERT_TRUE(is_set("t", FIXTURE_START_MS + 1000));
	CU_ASSERT_EQUAL(one(&persist), GROUP_APPLIED);
	CU_ASSERT_TRUE(is_set("s", 0));
	stop();
}

/* All that reads or changes a string; its group does nothing. */
static void
commands_for_strings_are_refused(void)
{
	static const uint8_t bits[] = {0, 1, 7};
	static const uint8_t keys[] = {1, 's'};
	const struct command commands[] = {
	    {.op = COMMAND_PUT, .flags = COMMAND_RETURN_OLD, .key = KEY},
	    {.op = COMMAND_PUT,
		.flags = COMMAND_RETURN_OLD | COMMAND_IF_ABSENT,
		.key = KEY},
	    {.op = COMMAND_DELETE, .flags = COMMAND_RETURN_OLD, .key = KEY},
	    {.op = COMMAND_CHECK, .flags = COMMAND_RETURN_OLD, .key = KEY},
	    {.op = COMMAND_INCREMENT, .key = KEY, .delta = 1},
	    {.op = COMMAND_OVERWRITE, .key = KEY, .delta = COMMAND_AT_END},
	    {.op = COMMAND_BITS,
		.key = KEY,
		.value = slice_of(bits, sizeof(bits))},
	    {.op = COMMAND_ADD, .key = KEY, .value = slice_of_string("1")},
	    {.op = COMMAND_COMBINE,
		.key = slice_of_string("other"),
		.value = slice_of(keys, sizeof(keys))},
	};
	struct reply_group group;

	start();
	for (size_t i = 0; i < SUITE_COUNT(commands); i++) {
		CU_ASSERT_EQUAL(one(&commands[i]), GROUP_WRONG_TYPE);
		fixture.cursor = reply_cursor_at_start(&fixture.reply);
		CU_ASSERT_TRUE(
		    reply_cursor_next_group(&fixture.cursor, &group));
		CU_ASSERT_EQUAL(group.reason, VALUE_SET);
		CU_ASSERT_TRUE(is_set("s", 0));
	}
	stop();
}

/* As a PUT has it, whatever the key had. */
static void
a_new_value_has_a_deadline_of_its_own(void)
{
	struct command replace = {
	    .op = COMMAND_ELEMENTS, .key = KEY, .delta = ELEMENTS_RULES};
	struct buffer list = {0};

	elements_begin(&list, ELEMENTS_REPLACE, VALUE_SET);
	elements_add(&list, slice_of_string("b"), SLICE_EMPTY);
	replace.value = buffer_slice(&list);
	start();
	replace.flags = COMMAND_EXPIRY_RELATIVE;
	replace.expiry_ms = 1000;
	CU_ASSERT_EQUAL(one(&replace), GROUP_APPLIED);
	CU_ASSERT_TRUE(is_set("s", FIXTURE_START_MS + 1000));
	replace.flags = 0;
	replace.expiry_ms = 0;
	CU_ASSERT_EQUAL(one(&replace), GROUP_APPLIED);
	CU_ASSERT_TRUE(is_set("s", 0));
	/* One that is past deletes. */
	replace.flags = COMMAND_EXPIRY_ABSOLUTE;
	replace.expiry_ms = FIXTURE_START_MS;
	CU_ASSERT_EQUAL(one(&replace), GROUP_APPLIED);
	CU_ASSERT_FALSE(apply_fixture_find(&fixture, "s", &entry));
	stop();
	buffer_deinit(&list);
}

static void
commands_for_any_value_take_it(void)
{
	static const uint8_t keys[] = {1, 'k'};
	const struct command commands[] = {
	    {.op = COMMAND_CHECK, .flags = COMMAND_IF_PRESENT, .key = KEY},
	    {.op = COMMAND_PUT, .flags = COMMAND_KEEP_DEADLINE, .key = KEY},
	    {.op = COMMAND_DELETE, .key = KEY},
	    {.op = COMMAND_COMBINE,
		.key = KEY,
		.value = slice_of(keys, sizeof(keys))},
	};

	for (size_t i = 0; i < SUITE_COUNT(commands); i++) {
		start();
		CU_ASSERT_EQUAL(one(&commands[i]), GROUP_APPLIED);
		CU_ASSERT_EQUAL(apply_fixture_find(&fixture, "s", &entry),
		    commands[i].op <= COMMAND_PUT ||
			commands[i].op == COMMAND_CHECK);
		if (commands[i].op == COMMAND_PUT)
			CU_ASSERT_EQUAL(entry.type, VALUE_STRING);
		stop();
	}
}

static void
elements_are_for_their_own_type(void)
{
	const struct command put = {.op = COMMAND_PUT, .key = KEY};
	struct reply_group group;

	start();
	CU_ASSERT_EQUAL(change(ELEMENTS_TAKE, "none"), GROUP_REFUSED);
	fixture.cursor = reply_cursor_at_start(&fixture.reply);
	CU_ASSERT_TRUE(reply_cursor_next_group(&fixture.cursor, &group));
	CU_ASSERT_EQUAL(group.reason, ELEMENTS_ABSENT);
	CU_ASSERT_EQUAL(one(&put), GROUP_APPLIED);
	CU_ASSERT_EQUAL(change(ELEMENTS_PUT, "a"), GROUP_WRONG_TYPE);
	fixture.cursor = reply_cursor_at_start(&fixture.reply);
	CU_ASSERT_TRUE(reply_cursor_next_group(&fixture.cursor, &group));
	CU_ASSERT_EQUAL(group.reason, VALUE_STRING);
	stop();
}

/* An expired value may or may not still be stored; it never counts. */
static void
a_type_expires_with_its_value(void)
{
	const struct command expire = {.op = COMMAND_EXPIRE,
	    .flags = COMMAND_EXPIRY_RELATIVE,
	    .key = KEY,
	    .expiry_ms = 1000};
	const struct command increment = {
	    .op = COMMAND_INCREMENT, .key = KEY, .delta = 1};

	start();
	CU_ASSERT_EQUAL(one(&expire), GROUP_APPLIED);
	fixture.now_ms += 1000;
	CU_ASSERT_EQUAL(one(&increment), GROUP_APPLIED);
	CU_ASSERT_EQUAL(result.integer, 1);
	stop();
}

/* The last key of all gives a repair the same information as the state. */
static void
the_store_knows_its_rules_from_the_first_list_on(void)
{
	static const uint8_t rules[] = {ELEMENTS_RULES, 7, 0, 0, 0, 0, 0, 0, 0};
	const struct command put = {.op = COMMAND_PUT, .key = KEY};
	const struct command other = {
	    .op = COMMAND_PUT, .database = 1, .key = KEY};

	apply_fixture_init(&fixture, 7);
	CU_ASSERT_EQUAL(one(&put), GROUP_APPLIED);
	CU_ASSERT_EQUAL(features_version(apply_features(fixture.apply)), 1);
	CU_ASSERT_EQUAL(one(&other), GROUP_APPLIED);
	CU_ASSERT_EQUAL(features_version(apply_features(fixture.apply)), 2);
	CU_ASSERT_TRUE(apply_fixture_find(&fixture, "\xff\xfespaces", &entry));
	CU_ASSERT_EQUAL(entry.value.size, 0);
	/* Also where it fails. */
	CU_ASSERT_EQUAL(change(ELEMENTS_PUT, "a"), GROUP_WRONG_TYPE);
	CU_ASSERT_EQUAL(features_version(apply_features(fixture.apply)), 3);
	CU_ASSERT_TRUE(apply_fixture_find(&fixture, "\xff\xfespaces", &entry));
	CU_ASSERT_TRUE(
	    slice_equal(entry.value, slice_of(rules, sizeof(rules))));
	stop();
}

/* They may need a space of their own one day. */
static void
without_another_space_there_are_no_lists(void)
{
	char marks[KEY_MARK_BYTES_MAX + 1];
	const struct command put = {
	    .op = COMMAND_PUT, .key = slice_of(marks, KEY_MARK_BYTES_MAX)};

	memset(marks, (int)KEY_MARK_BYTE, sizeof(marks));
	apply_fixture_init(&fixture, 7);
	CU_ASSERT_EQUAL(one(&put), GROUP_APPLIED);
	CU_ASSERT_EQUAL(change(ELEMENTS_PUT, "a"), GROUP_NO_PLACE);
	CU_ASSERT_EQUAL(features_version(apply_features(fixture.apply)), 1);
	stop();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_value_lives_as_long_as_its_elements),
	    SUITE_CASE(deadlines_and_copies_leave_the_type),
	    SUITE_CASE(commands_for_strings_are_refused),
	    SUITE_CASE(a_new_value_has_a_deadline_of_its_own),
	    SUITE_CASE(commands_for_any_value_take_it),
	    SUITE_CASE(elements_are_for_their_own_type),
	    SUITE_CASE(a_type_expires_with_its_value),
	    SUITE_CASE(the_store_knows_its_rules_from_the_first_list_on),
	    SUITE_CASE(without_another_space_there_are_no_lists),
	};

	return suite_run("types", cases, SUITE_COUNT(cases), argc, argv);
}
