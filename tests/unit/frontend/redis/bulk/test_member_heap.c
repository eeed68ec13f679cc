#include <stdio.h>

#include "common/base/rng.h"
#include "frontend/redis/bulk/member_heap.h"
#include "tests/support/suite.h"

#define COUNT_MAX 300

static void
check_order(struct member_heap *heap, uint32_t count)
{
	const struct slice *list = heap->members->list;
	const double *scores = heap->scores;
	uint32_t last = 0;

	for (uint32_t i = 0; i < count; i++) {
		uint32_t next = member_heap_pop(heap);

		CU_ASSERT_FATAL(i == 0 || scores[last] < scores[next] ||
		    (scores[last] == scores[next] &&
			slice_compare(list[last], list[next]) < 0));
		last = next;
	}
	CU_ASSERT_EQUAL(heap->count, 0);
}

static void
members_leave_by_score_and_then_by_name(void)
{
	struct rng rng = rng_seeded(suite_seed());
	char names[COUNT_MAX][sizeof("4294967295")];
	double scores[COUNT_MAX];

	for (uint32_t count = 0; count <= COUNT_MAX; count++) {
		struct arena memory = {0};
		struct member_heap heap;
		struct members members;
		uint32_t step_count = 1;
		bool is_new;

		members_init(&members, &memory, count);
		for (uint32_t i = 0; i < count; i++) {
			snprintf(names[i], sizeof(names[i]), "%u", i);
			scores[members_add(&members, slice_of_string(names[i]),
			    &is_new)] = (double)rng_below(&rng, 20) - 10;
		}
		member_heap_init(&heap, &members, scores, &memory);
		while (!member_heap_order(&heap, 1))
			step_count++;
		CU_ASSERT_EQUAL(step_count, count < 2 ? 1 : count / 2);
		check_order(&heap, count);
		arena_deinit(&memory);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(members_leave_by_score_and_then_by_name),
	};

	return suite_run("member_heap", cases, SUITE_COUNT(cases), argc, argv);
}
