#include "storaged/service/linger.h"
#include "tests/support/suite.h"

#define SYNC_NS 3000000U
#define NOW_NS 10000000U

/* Writers 1 and 2 were just answered, and 3 arrived during their sync. */
static struct linger
after_group(uint64_t took_ns, uint64_t commands)
{
	struct linger linger = {0};

	linger_add(&linger, 1);
	linger_add(&linger, 2);
	linger_end_group(&linger, took_ns, commands, NOW_NS);
	linger_add(&linger, 3);
	return linger;
}

static void
a_group_waits_for_the_last_writers(void)
{
	struct linger linger = after_group(SYNC_NS, 2);

	linger_add(&linger, 1);
	CU_ASSERT_EQUAL(linger_delay_ns(&linger, NOW_NS), SYNC_NS / 3);
	linger_add(&linger, 2);
	CU_ASSERT_EQUAL(linger_delay_ns(&linger, NOW_NS), 0);
}

static void
a_writer_that_stays_away_delays_one_group(void)
{
	struct linger linger = after_group(SYNC_NS, 2);

	CU_ASSERT_EQUAL(linger_delay_ns(&linger, NOW_NS + SYNC_NS / 3), 0);
	linger_end_group(&linger, SYNC_NS, 2, NOW_NS);
	linger_add(&linger, 3);
	CU_ASSERT_EQUAL(linger_delay_ns(&linger, NOW_NS), 0);
}

static void
a_fast_disk_or_a_busy_store_does_not_wait(void)
{
	struct linger fast = after_group(SYNC_NS / 15, 2);
	struct linger busy = after_group(SYNC_NS, 100);

	CU_ASSERT_EQUAL(linger_delay_ns(&fast, NOW_NS), 0);
	CU_ASSERT_EQUAL(linger_delay_ns(&busy, NOW_NS), 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_group_waits_for_the_last_writers),
	    SUITE_CASE(a_writer_that_stays_away_delays_one_group),
	    SUITE_CASE(a_fast_disk_or_a_busy_store_does_not_wait),
	};

	return suite_run("linger", cases, SUITE_COUNT(cases), argc, argv);
}
