/* Counts keys in real memtables and tables, and compares with a model. */
#include <stdio.h>

#include "common/base/rng.h"
#include "common/os/clock.h"
#include "frontend/core/store/exact_counts.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define KEYS 1600u
#define NEVER UINT64_MAX

/* Ahead of the real clock, so that it decides what has expired. */
#define START_MS UINT64_C(7000000000000)

struct fixture {
	struct scratch scratch;
	struct mini_store mini;
	struct view_reader *reader;
	struct exact_counts *counts;
	uint64_t expiries[KEYS]; /* 0: absent */
};

static struct fixture *
fixture_create(void)
{
	struct fixture *fixture = mem_new(sizeof(*fixture));

	scratch_init(&fixture->scratch);
	mini_open(&fixture->mini, fixture->scratch.path);
	fixture->mini.clock_ms = START_MS;
	mini_publish_view(&fixture->mini);
	fixture->reader = mini_reader(&fixture->mini, &clock_system);
	fixture->counts = exact_counts_create(fixture->reader);
	return fixture;
}

static void
fixture_close(struct fixture *fixture)
{
	exact_counts_close(fixture->counts);
	view_reader_close(fixture->reader);
	mini_close(&fixture->mini);
	scratch_deinit(&fixture->scratch);
	mem_free(fixture);
}

/* A `ttl_ms` of 0 deletes the key. */
static void
write_key(struct fixture *fixture, unsigned number, uint64_t ttl_ms)
{
	uint64_t expiry_ms =
	    ttl_ms == NEVER ? NEVER : fixture->mini.clock_ms + ttl_ms;
	char key[16];

	snprintf(key, sizeof(key), "%04u", number);
	fixture->expiries[number] = ttl_ms == 0 ? 0 : expiry_ms;
	if (ttl_ms == 0)
		mini_delete(&fixture->mini, slice_of_string(key));
	else
		mini_put(&fixture->mini, slice_of_string(key), SLICE_EMPTY,
		    ttl_ms == NEVER ? 0 : expiry_ms);
}

static void
write_keys(struct fixture *fixture, unsigned count, uint64_t ttl_ms)
{
	for (unsigned i = 0; i < count; i++)
		write_key(fixture, i, ttl_ms);
}

static void
rotate(struct fixture *fixture)
{
	mini_add_memtable(&fixture->mini);
	mini_publish_view(&fixture->mini);
}

static void
flush_all(struct fixture *fixture)
{
	mini_publish_sequence(&fixture->mini);
	rotate(fixture);
	while (fixture->mini.memtable_count > 1)
		mini_flush(&fixture->mini);
}

static void
refresh(struct fixture *fixture)
{
	struct error err;

	mini_publish_sequence(&fixture->mini);
	ASSERT_OK(view_reader_refresh(fixture->reader, &err), &err);
}

static struct key_count
count_model(const struct fixture *fixture)
{
	struct key_count count = {0};

	for (unsigned i = 0; i < KEYS; i++) {
		uint64_t expiry_ms = fixture->expiries[i];

		count.keys += expiry_ms > fixture->mini.clock_ms;
		if (expiry_ms == NEVER || expiry_ms <= fixture->mini.clock_ms)
			continue;
		count.expiring++;
		count.ttl_ms += expiry_ms - fixture->mini.clock_ms;
	}
	return count;
}

/* Checks the reader's state. Returns true if the count has scanned. */
static bool
check_count(struct fixture *fixture, struct key_count expected)
{
	uint64_t scan_count = exact_counts_scan_count(fixture->counts);
	struct key_count count;

	CU_ASSERT_FATAL(exact_counts_update(fixture->counts, 0, NULL, &count));
	CU_ASSERT_EQUAL_FATAL(count.keys, expected.keys);
	CU_ASSERT_EQUAL_FATAL(count.expiring, expected.expiring);
	CU_ASSERT_EQUAL_FATAL(count.ttl_ms, expected.ttl_ms);
	return exact_counts_scan_count(fixture->counts) > scan_count;
}

static bool
count_scans(struct fixture *fixture)
{
	refresh(fixture);
	return check_count(fixture, count_model(fixture));
}

static void
writes_flushes_and_expiry_need_no_scan(void)
{
	struct fixture *fixture = fixture_create();

	write_keys(fixture, 1000, NEVER);
	CU_ASSERT_TRUE(count_scans(fixture));
	write_keys(fixture, 1200, NEVER);
	write_keys(fixture, 300, 50);
	CU_ASSERT_FALSE(count_scans(fixture));
	write_keys(fixture, 100, 0);
	flush_all(fixture);
	mini_compact(&fixture->mini, 2);
	write_keys(fixture, 10, EXACT_COUNT_WHEEL_MS);
	CU_ASSERT_FALSE(count_scans(fixture));
	for (unsigned i = 0; i < 3; i++) {
		fixture->mini.clock_ms += i < 2 ? 49 : EXACT_COUNT_WHEEL_MS;
		CU_ASSERT_FALSE(count_scans(fixture));
	}
	fixture_close(fixture);
}

static void
changes_that_cannot_be_listed_cause_a_scan(void)
{
	struct fixture *fixture = fixture_create();

	write_keys(fixture, 1000, NEVER);
	CU_ASSERT_TRUE(count_scans(fixture));

	/* Nothing is left of the memtable that had these tombstones. */
	flush_all(fixture);
	write_keys(fixture, 100, 0);
	flush_all(fixture);
	mini_compact(&fixture->mini, 2);
	CU_ASSERT_TRUE(count_scans(fixture));

	mini_delete_range(&fixture->mini, SLICE_EMPTY, slice_of_string("0200"));
	for (unsigned i = 0; i < 200; i++)
		fixture->expiries[i] = 0;
	CU_ASSERT_TRUE(count_scans(fixture));

	write_keys(fixture, 1, EXACT_COUNT_WHEEL_MS + 1);
	fixture->mini.clock_ms += 1;
	CU_ASSERT_FALSE(count_scans(fixture));
	write_keys(fixture, 1, EXACT_COUNT_WHEEL_MS + 1);
	CU_ASSERT_FALSE(count_scans(fixture));
	fixture->mini.clock_ms += EXACT_COUNT_WHEEL_MS + 1;
	CU_ASSERT_TRUE(count_scans(fixture));
	fixture_close(fixture);
}

static bool
maintain(struct fixture *fixture)
{
	refresh(fixture);
	return exact_counts_maintain(fixture->counts, UINT64_MAX);
}

static void
an_unused_count_is_kept_only_while_that_is_cheap(void)
{
	struct fixture *fixture = fixture_create();

	write_keys(fixture, KEYS, NEVER);
	CU_ASSERT_TRUE(count_scans(fixture));
	for (unsigned i = 0; i < 3; i++) {
		write_keys(fixture, 3, i % 2 == 0 ? 0 : NEVER);
		flush_all(fixture);
		CU_ASSERT_TRUE(maintain(fixture));
	}
	CU_ASSERT_FALSE(count_scans(fixture));
	write_keys(fixture, KEYS / 10, NEVER);
	CU_ASSERT_FALSE(maintain(fixture));
	CU_ASSERT_TRUE(count_scans(fixture));
	fixture->mini.clock_ms += 60 * 60 * 1000;
	CU_ASSERT_FALSE(maintain(fixture));
	fixture_close(fixture);
}

static void
write_randomly(struct fixture *fixture, struct rng *rng)
{
	static const uint64_t ttls_ms[] = {0, 0, NEVER, NEVER, 1, 500,
	    EXACT_COUNT_WHEEL_MS, EXACT_COUNT_WHEEL_MS + 900};

	for (uint64_t i = rng_below(rng, 40); i > 0; i--)
		write_key(fixture, (unsigned)rng_below(rng, 100),
		    ttls_ms[rng_below(rng, SUITE_COUNT(ttls_ms))]);
	if (rng_below(rng, 8) == 0 && fixture->mini.memtable_count < 8)
		rotate(fixture);
}

static void
random_histories_are_counted_exactly(void)
{
	struct fixture *fixture = fixture_create();
	unsigned scan_count = 0;
	struct rng rng = rng_seeded(suite_seed());

	for (unsigned i = 0; i < 600; i++) {
		struct key_count expected;
		struct error err;

		for (unsigned k = 0; k < 2; k++) {
			write_randomly(fixture, &rng);
			if (rng_below(&rng, 12) == 0)
				flush_all(fixture);
		}
		if (rng_below(&rng, 16) == 0 && fixture->mini.table_count > 0)
			mini_compact(&fixture->mini, 2);
		fixture->mini.clock_ms +=
		    rng_below(&rng, i % 8 == 0 ? 40000 : 400);
		mini_publish_sequence(&fixture->mini);
		expected = count_model(fixture);
		/* These are in the reader's memtables, but not in its state. */
		write_randomly(fixture, &rng);
		ASSERT_OK(view_reader_refresh(fixture->reader, &err), &err);
		scan_count += check_count(fixture, expected);
	}
	CU_ASSERT(scan_count < 100);
	fixture_close(fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(writes_flushes_and_expiry_need_no_scan),
	    SUITE_CASE(changes_that_cannot_be_listed_cause_a_scan),
	    SUITE_CASE(an_unused_count_is_kept_only_while_that_is_cheap),
	    SUITE_CASE(random_histories_are_counted_exactly),
	};

	return suite_run("exact_counts", cases, SUITE_COUNT(cases), argc, argv);
}
