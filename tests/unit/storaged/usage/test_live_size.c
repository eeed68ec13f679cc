#include <stdio.h>

#include "storaged/usage/live_size.h"
#include "tests/support/suite.h"

#define START_MS UINT64_C(1700000000123)
#define DAY_MS UINT64_C(86400000)
#define SEED 1
#define KEYS 2000

static void
add(struct live_size *live, int64_t bytes, uint64_t deadline_ms, int sign)
{
	const struct size_part part = {
	    {.bytes = bytes, .keys = 1}, deadline_ms};

	live_size_add(live, &part, sign);
}

static int64_t
bytes_at(struct live_size *live, uint64_t time_ms)
{
	live_size_advance(live, time_ms);
	return live_size_get(live).bytes;
}

static void
a_single_deadline_is_exact_at_any_distance(void)
{
	for (uint64_t ms = 1; ms < 4000 * DAY_MS; ms += ms / 7 + 1) {
		struct live_size live = {.time_ms = START_MS};

		add(&live, 5, 0, 1);
		add(&live, 100, START_MS + ms, 1);
		CU_ASSERT_EQUAL(bytes_at(&live, START_MS + ms - 1), 105);
		CU_ASSERT_EQUAL(bytes_at(&live, START_MS + ms), 5);
		CU_ASSERT_EQUAL(bytes_at(&live, START_MS + 1000 * ms), 5);
		CU_ASSERT_EQUAL(live_size_get(&live).keys, 1);
		live_size_clear(&live);
	}
}

static void
past_and_very_far_deadlines_need_no_bin(void)
{
	struct live_size live = {.time_ms = START_MS};

	add(&live, 1, START_MS, 1);
	add(&live, 2, START_MS - 1, -1);
	add(&live, 4, UINT64_MAX, 1);
	add(&live, 8, START_MS + 10000 * DAY_MS, 1);
	CU_ASSERT_EQUAL(bytes_at(&live, START_MS + DAY_MS), 12);
	CU_ASSERT_EQUAL(live.level_end, 0);
}

static uint64_t
next_random(uint64_t *state, uint64_t bound)
{
	*state = *state * UINT64_C(6364136223846793005) + 1;
	return (*state >> 20) % bound;
}

/* Rewrites random keys with lifetimes of up to `ttl_ms`, or with none. */
static void
compare_with_model(uint64_t ttl_ms)
{
	struct size_part keys[KEYS] = {0};
	struct live_size live = {.time_ms = START_MS};
	uint64_t width_ms = ttl_ms / 127;
	uint64_t state = SEED;
	unsigned wrong_count = 0;

	for (unsigned step = 0; step < 3000; step++) {
		uint64_t now_ms =
		    live.time_ms + next_random(&state, ttl_ms / 100 + 1);
		int64_t counted = bytes_at(&live, now_ms);
		int64_t least = 0;
		int64_t most = 0;

		for (unsigned i = 0; i < KEYS; i++) {
			/* 0, for no deadline, wraps to the greatest time. */
			uint64_t last_ms = keys[i].deadline_ms - 1;

			most += last_ms >= now_ms ? keys[i].size.bytes : 0;
			if (last_ms >= now_ms + width_ms)
				least += keys[i].size.bytes;
		}
		wrong_count += counted < least || counted > most;
		for (unsigned i = 0; i < 20; i++) {
			struct size_part *key =
			    &keys[next_random(&state, KEYS)];

			live_size_add(&live, key, -1);
			key->size.bytes = (int64_t)next_random(&state, 1000);
			key->deadline_ms = i == 0
			    ? 0
			    : now_ms + 1 + next_random(&state, ttl_ms);
			live_size_add(&live, key, 1);
		}
	}
	CU_ASSERT_EQUAL(wrong_count, 0);
	for (unsigned i = 0; i < KEYS; i++)
		live_size_add(&live, &keys[i], -1);
	CU_ASSERT_EQUAL(bytes_at(&live, live.time_ms + 2 * ttl_ms), 0);
	live_size_clear(&live);
}

static void
changing_deadlines_never_count_late_and_hardly_early(void)
{
	printf("seed %d\n", SEED);
	for (uint64_t ttl_ms = 100; ttl_ms < 1000 * DAY_MS; ttl_ms *= 7)
		compare_with_model(ttl_ms);
}

static void
a_removal_cancels_its_part_after_a_merge(void)
{
	struct live_size found = {.time_ms = START_MS};
	struct live_size later = {.time_ms = START_MS + 500};

	add(&found, 1, START_MS + 100, 1);
	add(&found, 10, START_MS + DAY_MS, 1);
	add(&found, 100, START_MS + 9000, 1);
	add(&later, 10, START_MS + DAY_MS, -1);
	add(&later, 1000, START_MS + 2 * DAY_MS, 1);
	live_size_merge(&later, &found);
	CU_ASSERT_EQUAL(live_size_get(&found).bytes, 0);
	CU_ASSERT_EQUAL(live_size_get(&later).bytes, 1100);
	CU_ASSERT_EQUAL(bytes_at(&later, START_MS + 9000), 1000);
	CU_ASSERT_EQUAL(bytes_at(&later, START_MS + DAY_MS), 1000);
	CU_ASSERT_EQUAL(bytes_at(&later, START_MS + 2 * DAY_MS), 0);
	live_size_clear(&later);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_single_deadline_is_exact_at_any_distance),
	    SUITE_CASE(past_and_very_far_deadlines_need_no_bin),
	    SUITE_CASE(changing_deadlines_never_count_late_and_hardly_early),
	    SUITE_CASE(a_removal_cancels_its_part_after_a_merge),
	};

	return suite_run("live_size", cases, SUITE_COUNT(cases), argc, argv);
}
