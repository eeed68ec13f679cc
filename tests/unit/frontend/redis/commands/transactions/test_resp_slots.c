#include <stdio.h>

#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_slots.h"
#include "tests/support/suite.h"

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
	    SUITE_CASE(a_command_has_the_slot_of_all_its_keys),
	};

	return suite_run("resp_slots", cases, SUITE_COUNT(cases), argc, argv);
}
