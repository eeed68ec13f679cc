#include <stdio.h>

#include "frontend/redis/protocol/key_slot.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_slots.h"
#include "tests/support/suite.h"

/* As Redis 7.0.15 has them. */
static void
keys_are_in_the_slots_of_redis(void)
{
	static const struct {
		const char *key;
		int slot;
	} rows[] = {
	    {"", 0},
	    {"123456789", 12739},
	    {"foo", 12182},
	    {"a", 15495},
	    {"b", 3300},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(
		    key_slot(slice_of_string(rows[i].key)), rows[i].slot);
	CU_ASSERT_EQUAL(key_slot(slice_of("\xff\0", 2)), 1023);
}

static void
a_tag_alone_decides(void)
{
	static const char *const rows[][2] = {
	    {"{user1000}.following", "user1000"},
	    {"foo{bar}{zap}", "bar"},
	    {"foo{{bar}}zap", "{bar"},
	    {"a}b{a}c", "a"},
	};
	/* They have none. */
	static const struct {
		const char *key;
		int slot;
	} whole[] = {{"foo{}{bar}", 8363}, {"foo{bar", 15278}, {"}{", 12793},
	    {"{}", 15257}};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++)
		CU_ASSERT_EQUAL(key_slot(slice_of_string(rows[i][0])),
		    key_slot(slice_of_string(rows[i][1])));
	for (size_t i = 0; i < SUITE_COUNT(whole); i++)
		CU_ASSERT_EQUAL(
		    key_slot(slice_of_string(whole[i].key)), whole[i].slot);
}

static void
a_command_has_the_slot_of_all_its_keys(void)
{
	static const struct {
		const char *words[8];
		int slot;
	} rows[] = {
	    {{"get", "a"}, 15495},
	    {{"mget", "a", "{a}b", "c{a}"}, 15495},
	    {{"mget", "a", "b", "a"}, SLOT_SEVERAL},
	    {{"mset", "a", "b", "a", "c"}, 15495},
	    {{"mset", "a", "1", "b", "1"}, SLOT_SEVERAL},
	    {{"bitop", "and", "a", "a"}, 15495},
	    {{"rename", "a", "b"}, SLOT_SEVERAL},
	    {{"eval", "return 1", "1", "a", "b"}, 15495},
	    {{"eval", "return 1", "2", "a", "b"}, SLOT_SEVERAL},
	    {{"eval", "return 1", "0", "a", "b"}, SLOT_NONE},
	    {{"eval", "return 1", "9", "a", "b"}, SLOT_NONE},
	    {{"memory", "usage", "a"}, 15495},
	    {{"ping", "a"}, SLOT_NONE},
	    {{"dbsize"}, SLOT_NONE},
	};

	for (size_t i = 0; i < SUITE_COUNT(rows); i++) {
		struct slice arguments[8];
		struct resp_call call = {.arguments = arguments};
		enum request_class class;

		while (rows[i].words[call.count] != NULL) {
			arguments[call.count] =
			    slice_of_string(rows[i].words[call.count]);
			call.count++;
		}
		CU_ASSERT_EQUAL_FATAL(
		    resp_call_find(&call, &class), ANSWER_AGAIN);
		if (resp_slot_of(&call) != rows[i].slot)
			fprintf(stderr, "%s: %d\n", rows[i].words[0],
			    resp_slot_of(&call));
		CU_ASSERT_EQUAL(resp_slot_of(&call), rows[i].slot);
		CU_ASSERT_EQUAL(
		    resp_tags_differ(&call), rows[i].slot == SLOT_SEVERAL);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(keys_are_in_the_slots_of_redis),
	    SUITE_CASE(a_tag_alone_decides),
	    SUITE_CASE(a_command_has_the_slot_of_all_its_keys),
	};

	return suite_run("key_slot", cases, SUITE_COUNT(cases), argc, argv);
}
