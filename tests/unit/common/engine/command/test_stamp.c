#include "common/base/rng.h"
#include "common/engine/command/stamp.h"
#include "tests/support/suite.h"

#define MINUTE_MS 60000
#define HOUR_MS 3600000

/* A day long after the first one that a clock can show once it is set. */
#define NOW_MS 1800000000000u

static void
stamp_follows_the_wall_clock(void)
{
	struct stamp stamp = stamp_start(0, 1000000, 50);

	CU_ASSERT_EQUAL(stamp_next(&stamp, 1000010, 60), 1000010);
	/* Small corrections in both directions. */
	CU_ASSERT_EQUAL(stamp_next(&stamp, 1000510, 70), 1000510);
	CU_ASSERT_EQUAL(stamp_next(&stamp, 1000400, 80), 1000510);
	CU_ASSERT_EQUAL(stamp_next(&stamp, 1000700, 380), 1000700);
	CU_ASSERT_FALSE(stamp.slewing);
}

static void
time_starts_where_the_clock_and_the_store_allow(void)
{
	static const struct {
		uint64_t store_ms;
		uint64_t wall_ms;
		uint64_t alone_ms; /* where it starts on one node */
		int64_t leap_ms; /* and what is told of it */
		uint64_t replicated_ms;
	} rows[] = {
	    /* A new store. */
	    {0, NOW_MS, NOW_MS, 0, NOW_MS},
	    /* It was down for a moment, and for a day. */
	    {NOW_MS, NOW_MS + 5000, NOW_MS + 5000, 0, NOW_MS + 5000},
	    {NOW_MS, NOW_MS + 24 * HOUR_MS, NOW_MS + 24 * HOUR_MS, 24 * HOUR_MS,
		NOW_MS + 24 * HOUR_MS},
	    /* The clock was corrected a little, and by hours. */
	    {NOW_MS, NOW_MS - 5000, NOW_MS, 0, NOW_MS},
	    {NOW_MS, NOW_MS - 5 * HOUR_MS, NOW_MS - 5 * HOUR_MS, -5 * HOUR_MS,
		NOW_MS},
	    /* It has not been set since the machine started. */
	    {NOW_MS, 20000, NOW_MS, 0, NOW_MS},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct stamp alone =
		    stamp_start_alone(rows[i].store_ms, rows[i].wall_ms, 7);
		struct stamp replicated =
		    stamp_start(rows[i].store_ms, rows[i].wall_ms, 7);

		CU_ASSERT_EQUAL(
		    stamp_next(&alone, rows[i].wall_ms, 7), rows[i].alone_ms);
		CU_ASSERT_EQUAL(stamp_take_leap(&alone), rows[i].leap_ms);
		CU_ASSERT_EQUAL(stamp_take_leap(&alone), 0);
		CU_ASSERT_EQUAL(stamp_next(&replicated, rows[i].wall_ms, 7),
		    rows[i].replicated_ms);
	}
}

/* Lets `ms` pass in steps of 100, with the wall clock `off_ms` off. */
static uint64_t
pass(struct stamp *stamp, uint64_t *monotonic_ms, uint64_t ms, int64_t off_ms)
{
	uint64_t last = 0;

	for (uint64_t end = *monotonic_ms + ms; *monotonic_ms < end;) {
		*monotonic_ms += 100;
		last = stamp_next(stamp,
		    NOW_MS + *monotonic_ms + (uint64_t)off_ms, *monotonic_ms);
	}
	return last - NOW_MS - *monotonic_ms;
}

static void
leap_is_believed_once_it_has_lasted(void)
{
	static const struct {
		int64_t off_ms; /* of the wall clock, from some moment on */
		bool alone;
		int64_t soon_ms; /* how far time is off after 9 s */
		int64_t later_ms; /* after 20 s */
		int64_t leap_ms;
	} rows[] = {
	    {5 * HOUR_MS, true, 0, 5 * HOUR_MS, 5 * HOUR_MS},
	    {-5 * HOUR_MS, true, 0, -5 * HOUR_MS, -5 * HOUR_MS},
	    {MINUTE_MS, true, 0, MINUTE_MS, MINUTE_MS},
	    /* What is no leap is made up for by and by. */
	    {8000, true, 1112, 2487, 0},
	    {-8000, true, -1112, -2487, 0},
	    /* Replicas may have dropped what time has passed. */
	    {5 * HOUR_MS, false, 0, 5 * HOUR_MS, 5 * HOUR_MS},
	    {-5 * HOUR_MS, false, -1112, -2487, -5 * HOUR_MS},
	    /* Never set, or no longer. */
	    {-(int64_t)NOW_MS, true, 0, 0, 0},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct stamp stamp = rows[i].alone
		    ? stamp_start_alone(0, NOW_MS, 0)
		    : stamp_start(0, NOW_MS, 0);
		uint64_t monotonic_ms = 0;

		CU_ASSERT_EQUAL(
		    pass(&stamp, &monotonic_ms, 9000, rows[i].off_ms),
		    (uint64_t)rows[i].soon_ms);
		CU_ASSERT_EQUAL(stamp_take_leap(&stamp), 0);
		CU_ASSERT_EQUAL(
		    pass(&stamp, &monotonic_ms, 11000, rows[i].off_ms),
		    (uint64_t)rows[i].later_ms);
		CU_ASSERT_EQUAL(stamp_take_leap(&stamp), rows[i].leap_ms);
	}
}

static void
leap_that_is_taken_back_changes_nothing(void)
{
	struct stamp stamp = stamp_start_alone(0, NOW_MS, 0);
	uint64_t monotonic_ms = 0;

	for (int i = 0; i < 10; i++) {
		int64_t off_ms = i % 2 == 0 ? HOUR_MS : -HOUR_MS;

		CU_ASSERT_EQUAL(pass(&stamp, &monotonic_ms, 9000, off_ms), 0);
		/* Neither the pause nor the other leap counts for the next. */
		if (i % 3 == 0)
			CU_ASSERT_EQUAL(
			    pass(&stamp, &monotonic_ms, 100, i % 2 * 5000), 0);
	}
	CU_ASSERT_EQUAL(stamp_take_leap(&stamp), 0);
}

static void
small_difference_is_made_up_for(void)
{
	struct stamp stamp = stamp_start_alone(0, NOW_MS, 0);
	uint64_t monotonic_ms = 0;

	CU_ASSERT_EQUAL(pass(&stamp, &monotonic_ms, 80000, 9000), 9000);
	CU_ASSERT_FALSE(stamp.slewing);
	CU_ASSERT_EQUAL(pass(&stamp, &monotonic_ms, 80000, 0), 0);
	CU_ASSERT_FALSE(stamp.slewing);
}

static void
replicated_time_never_goes_back(void)
{
	struct rng rng = rng_seeded(suite_seed());
	struct stamp stamp = stamp_start(0, NOW_MS, 0);
	uint64_t last = 0;
	uint64_t monotonic = 0;
	uint64_t off = 0;

	for (int i = 0; i < 100000; i++) {
		uint64_t next;

		monotonic += rng_below(&rng, 50);
		if (rng_below(&rng, 1000) == 0)
			off = rng_below(&rng, 10 * HOUR_MS) - 5 * HOUR_MS;
		next = stamp_next(&stamp, NOW_MS + off + monotonic, monotonic);
		CU_ASSERT_TRUE_FATAL(next >= last);
		last = next;
	}
}

static void
time_goes_on_from_what_others_have_stamped(void)
{
	struct stamp stamp = stamp_start(0, HOUR_MS, 0);

	/* An earlier time is nothing to follow. */
	stamp_follow(&stamp, HOUR_MS - 5, 10);
	CU_ASSERT_EQUAL(stamp_next(&stamp, HOUR_MS + 10, 10), HOUR_MS + 10);
	/* An hour ahead of this clock: time waits for it, but goes on. */
	stamp_follow(&stamp, 2 * HOUR_MS, 10);
	CU_ASSERT_EQUAL(stamp_next(&stamp, HOUR_MS + 10, 10), 2 * HOUR_MS);
	CU_ASSERT_EQUAL(stamp_next(&stamp, HOUR_MS + 8010, 8010),
	    2 * HOUR_MS + 8000 - 8000 / STAMP_SLEW_DIVISOR);
	CU_ASSERT_TRUE(stamp.slewing);
}

static void
prediction_equals_the_next_stamp(void)
{
	static const int64_t offsets_ms[] = {-(int64_t)NOW_MS, -HOUR_MS, -1, 0,
	    1, STAMP_JUMP_MS_MAX, STAMP_JUMP_MS_MAX + 1, HOUR_MS};

	for (size_t i = 0; i < SUITE_COUNT(offsets_ms); i++) {
		struct stamp stamp = stamp_start_alone(0, NOW_MS, 0);
		uint64_t wall_ms = NOW_MS + 50 + (uint64_t)offsets_ms[i];

		CU_ASSERT_EQUAL(stamp_predict(NOW_MS + 50, wall_ms),
		    stamp_next(&stamp, wall_ms, 50));
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(stamp_follows_the_wall_clock),
	    SUITE_CASE(time_starts_where_the_clock_and_the_store_allow),
	    SUITE_CASE(leap_is_believed_once_it_has_lasted),
	    SUITE_CASE(leap_that_is_taken_back_changes_nothing),
	    SUITE_CASE(small_difference_is_made_up_for),
	    SUITE_CASE(replicated_time_never_goes_back),
	    SUITE_CASE(time_goes_on_from_what_others_have_stamped),
	    SUITE_CASE(prediction_equals_the_next_stamp),
	};

	return suite_run("stamp", cases, SUITE_COUNT(cases), argc, argv);
}
