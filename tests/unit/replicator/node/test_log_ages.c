#include "replicator/node/log_ages.h"

#include "tests/support/suite.h"

static void
lag_is_the_age_of_the_oldest_missing_entry(void)
{
	struct log_ages ages = {0};

	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 0, 500), 0);
	log_ages_note(&ages, 10, 1000);
	log_ages_note(&ages, 10, 2000);
	log_ages_note(&ages, 20, 3000);
	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 9, 5000), 4000);
	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 10, 5000), 2000);
	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 19, 5000), 2000);
	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 20, 5000), 0);
}

static void
truncated_entries_are_forgotten(void)
{
	struct log_ages ages = {0};

	log_ages_note(&ages, 10, 1000);
	log_ages_note(&ages, 20, 2000);
	log_ages_note(&ages, 30, 3000);
	log_ages_note(&ages, 15, 4000);
	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 14, 5000), 3000);
	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 15, 5000), 0);
	log_ages_note(&ages, 25, 6000);
	CU_ASSERT_EQUAL(log_ages_lag_ms(&ages, 15, 6500), 500);
}

/* One entry each second, for three days. */
static void
old_lags_are_overstated_by_at_most_a_fifth(void)
{
	const uint64_t last = UINT64_C(3) * 86400;
	struct log_ages ages = {0};

	for (uint64_t index = 1; index <= last; index++)
		log_ages_note(&ages, index, index * 1000);
	for (uint64_t lag_s = 0; lag_s < last; lag_s += 1 + lag_s / 50) {
		uint64_t lag_ms =
		    log_ages_lag_ms(&ages, last - lag_s - 1, last * 1000);

		CU_ASSERT_TRUE(lag_ms >= lag_s * 1000);
		CU_ASSERT_TRUE(lag_ms <= lag_s * 1200);
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(lag_is_the_age_of_the_oldest_missing_entry),
	    SUITE_CASE(truncated_entries_are_forgotten),
	    SUITE_CASE(old_lags_are_overstated_by_at_most_a_fifth),
	};

	return suite_run("log_ages", cases, SUITE_COUNT(cases), argc, argv);
}
