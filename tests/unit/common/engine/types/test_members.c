/* test_members - many members at once. */
#include <stdio.h>

#include "common/engine/types/members.h"
#include "tests/support/suite.h"

/* Few are kept in another way than many. */
static void
members_keep_their_numbers(void)
{
	static const uint32_t sizes[] = {0, 1, 8, 9, 5000};

	for (size_t i = 0; i < SUITE_COUNT(sizes); i++) {
		struct arena memory = {0};
		struct members members;
		bool is_new;

		members_init(&members, &memory, sizes[i]);
		for (uint32_t k = 0; k < 2 * sizes[i]; k++) {
			char text[16];
			int size =
			    snprintf(text, sizeof(text), "%u", k % sizes[i]);
			struct slice member = slice_of(text, (size_t)size);

			if (k < sizes[i])
				member = arena_dup(&memory, member);
			CU_ASSERT_EQUAL(members_find(&members, member),
			    k < sizes[i] ? MEMBER_NONE : k % sizes[i]);
			CU_ASSERT_EQUAL(members_add(&members, member, &is_new),
			    k % sizes[i]);
			CU_ASSERT_EQUAL(is_new, k < sizes[i]);
		}
		CU_ASSERT_EQUAL(members.count, sizes[i]);
		CU_ASSERT_EQUAL(
		    members_find(&members, slice_of_string("other")),
		    MEMBER_NONE);
		arena_deinit(&memory);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(members_keep_their_numbers),
	};

	return suite_run("members", cases, SUITE_COUNT(cases), argc, argv);
}
