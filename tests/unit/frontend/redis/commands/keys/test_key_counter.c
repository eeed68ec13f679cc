/*
 * Counts keys in real memtables and tables. The samples depend only on the
 * store, so these results are the same in each run.
 */
#include <stdio.h>

#include "common/os/clock.h"
#include "frontend/redis/commands/keys/count_cache.h"
#include "frontend/redis/commands/keys/key_counter.h"
#include "frontend/core/call/tcp_call.h"
#include "common/engine/reader/tcp_reader.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define KEYS 200000u
#define EXACT_MAX 1000u

/* Ahead of the real clock, so that it decides what has expired. */
#define NOW_MS UINT64_C(7000000000000)

struct fixture {
	struct scratch scratch;
	struct mini_store mini;
	struct key_reader reader;
	struct tcp_store store;
	unsigned runs; /* of the last count */
};

static struct fixture *
fixture_create(enum compression compression)
{
	struct fixture *fixture = mem_new(sizeof(*fixture));

	scratch_init(&fixture->scratch);
	mini_open(&fixture->mini, fixture->scratch.path);
	fixture->mini.compression = compression;
	fixture->mini.table_entries = KEYS / 7;
	fixture->mini.clock_ms = NOW_MS;
	mini_publish_view(&fixture->mini);
	fixture->reader.view = mini_reader(&fixture->mini, &clock_system);
	fixture->store = tcp_reader_store(&fixture->reader);
	fixture->store.counts = count_cache_create(fixture->reader.view);
	return fixture;
}

static void
fixture_close(struct fixture *fixture)
{
	count_cache_close(fixture->store.counts);
	key_reader_deinit(&fixture->reader);
	view_reader_close(fixture->reader.view);
	mini_close(&fixture->mini);
	scratch_deinit(&fixture->scratch);
	mem_free(fixture);
}

static struct slice
key_of(unsigned number)
{
	static char key[16];

	snprintf(key, sizeof(key), "%07u", number);
	return slice_of_string(key);
}

static void
put_keys(
    struct fixture *fixture, unsigned first, unsigned end, uint64_t deadline_ms)
{
	for (unsigned i = first; i < end; i++)
		mini_put(&fixture->mini, key_of(i), slice_of_string("value"),
		    deadline_ms);
}

static void
flush_all(struct fixture *fixture)
{
	mini_publish_sequence(&fixture->mini);
	mini_add_memtable(&fixture->mini);
	mini_publish_view(&fixture->mini);
	while (fixture->mini.memtable_count > 1)
		mini_flush(&fixture->mini);
}

static struct key_count
count_keys(struct fixture *fixture, uint64_t exact_max)
{
	struct tcp_task task = {0};
	struct key_count count = {0};
	enum status status = STATUS_BUSY;
	struct error err;

	mini_publish_sequence(&fixture->mini);
	ASSERT_OK(view_reader_refresh(fixture->reader.view, &err), &err);
	for (fixture->runs = 0; status == STATUS_BUSY; fixture->runs++)
		status = key_counter_run(
		    &fixture->store, 0, &task, exact_max, &count, &err);
	ASSERT_OK(status, &err);
	tcp_task_deinit(&task);
	return count;
}

static bool
is_close(uint64_t found, uint64_t expected)
{
	if (found * 100 >= expected * 95 && found * 100 <= expected * 105)
		return true;
	fprintf(stderr, "%llu is not within 5 %% of %llu\n",
	    (unsigned long long)found, (unsigned long long)expected);
	return false;
}

/* Checks that sampling, not counting, has given a close result. */
static void
expect_estimate(struct fixture *fixture, uint64_t keys)
{
	CU_ASSERT(is_close(count_keys(fixture, EXACT_MAX).keys, keys));
	CU_ASSERT(fixture->runs < KEYS / TCP_STEPS_MAX);
}

static void
check_overwrites_and_deletes(enum compression compression)
{
	struct fixture *fixture = fixture_create(compression);

	put_keys(fixture, 0, KEYS, 0);
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).keys, KEYS);
	flush_all(fixture);
	mini_compact(&fixture->mini, 2);
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).keys, KEYS);
	put_keys(fixture, 0, KEYS / 2, 0);
	expect_estimate(fixture, KEYS);
	flush_all(fixture);
	expect_estimate(fixture, KEYS);
	for (unsigned i = 0; i < KEYS; i += 4)
		mini_delete(&fixture->mini, key_of(i));
	expect_estimate(fixture, KEYS / 4 * 3);
	flush_all(fixture);
	expect_estimate(fixture, KEYS / 4 * 3);
	mini_compact(&fixture->mini, 1);
	expect_estimate(fixture, KEYS / 4 * 3);
	fixture_close(fixture);
}

static void
overwritten_and_deleted_keys_do_not_count(void)
{
	check_overwrites_and_deletes(COMPRESSION_NONE);
	check_overwrites_and_deletes(COMPRESSION_LZ4);
}

static void
deleted_ranges_do_not_count(void)
{
	struct fixture *fixture = fixture_create(COMPRESSION_NONE);

	put_keys(fixture, 0, KEYS / 2, 0);
	flush_all(fixture);
	put_keys(fixture, KEYS / 2, KEYS, 0);
	expect_estimate(fixture, KEYS);
	mini_delete_range(&fixture->mini, slice_of_string("0080000"),
	    slice_of_string("0120000"));
	expect_estimate(fixture, KEYS - 40000);
	put_keys(fixture, 80000, 100000, 0);
	expect_estimate(fixture, KEYS - 20000);
	flush_all(fixture);
	expect_estimate(fixture, KEYS - 20000);
	fixture_close(fixture);
}

static void
keys_count_until_they_expire(void)
{
	struct fixture *fixture = fixture_create(COMPRESSION_NONE);
	struct key_count count;

	put_keys(fixture, 0, KEYS / 4, NOW_MS + 1000);
	put_keys(fixture, KEYS / 4, KEYS, 0);
	flush_all(fixture);
	count = count_keys(fixture, EXACT_MAX);
	CU_ASSERT_EQUAL(count.keys, KEYS);
	CU_ASSERT(count.expiring > KEYS / 5 && count.expiring < KEYS / 3);
	CU_ASSERT_EQUAL(count.ttl_ms, count.expiring * 1000);
	fixture->mini.clock_ms += 1000;
	expect_estimate(fixture, KEYS / 4 * 3);
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).expiring, 0);
	fixture_close(fixture);
}

static void
few_keys_among_many_entries_are_counted_exactly(void)
{
	struct fixture *fixture = fixture_create(COMPRESSION_NONE);

	put_keys(fixture, 0, KEYS / 4, 0);
	flush_all(fixture);
	for (unsigned i = 0; i < KEYS / 4 - EXACT_MAX; i++)
		mini_delete(&fixture->mini, key_of(i));
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).keys, EXACT_MAX);
	mini_delete(&fixture->mini, key_of(KEYS / 4 - 1));
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).keys, EXACT_MAX - 1);
	fixture_close(fixture);
}

static void
a_count_is_reused_while_it_is_close(void)
{
	struct fixture *fixture = fixture_create(COMPRESSION_NONE);

	put_keys(fixture, 0, KEYS / 2, 0);
	flush_all(fixture);
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).keys, KEYS / 2);
	CU_ASSERT(fixture->runs > 1);
	put_keys(fixture, KEYS / 2, KEYS / 2 + 1000, 0);
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).keys, KEYS / 2);
	CU_ASSERT_EQUAL(fixture->runs, 1);
	put_keys(fixture, KEYS / 2 + 1000, KEYS / 2 + 2000, 0);
	CU_ASSERT_EQUAL(count_keys(fixture, EXACT_MAX).keys, KEYS / 2 + 2000);

	/* An estimate never replaces an exact count. */
	mini_delete(&fixture->mini, key_of(0));
	CU_ASSERT_EQUAL(count_keys(fixture, KEYS).keys, KEYS / 2 + 1999);
	CU_ASSERT_EQUAL(count_keys(fixture, KEYS).keys, KEYS / 2 + 1999);
	CU_ASSERT_EQUAL(fixture->runs, 1);
	fixture_close(fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(overwritten_and_deleted_keys_do_not_count),
	    SUITE_CASE(deleted_ranges_do_not_count),
	    SUITE_CASE(keys_count_until_they_expire),
	    SUITE_CASE(few_keys_among_many_entries_are_counted_exactly),
	    SUITE_CASE(a_count_is_reused_while_it_is_close),
	};

	return suite_run("key_counter", cases, SUITE_COUNT(cases), argc, argv);
}
