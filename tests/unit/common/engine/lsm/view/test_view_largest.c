#include "common/engine/lsm/view/view_largest.h"
#include "common/os/clock.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"
#include "tests/unit/common/engine/lsm/view/mini_store.h"

#define NOW_MS 1000000u

static uint64_t
now_ms(const struct clock *clock)
{
	(void)clock;
	return NOW_MS;
}

static uint64_t
now_ns(const struct clock *clock)
{
	(void)clock;
	return (uint64_t)NOW_MS * 1000000;
}

static const struct clock still_clock = {
    .wall_ms = now_ms, .monotonic_ns = now_ns};

struct fixture {
	struct scratch scratch;
	struct mini_store store;
	struct view_reader *reader;
};

static void
fixture_init(struct fixture *fixture, enum compression compression)
{
	scratch_init(&fixture->scratch);
	mini_open(&fixture->store, fixture->scratch.path);
	fixture->store.compression = compression;
	fixture->store.clock_ms = NOW_MS;
	mini_publish_view(&fixture->store);
	fixture->reader = mini_reader(&fixture->store, &still_clock);
}

static void
fixture_deinit(struct fixture *fixture)
{
	view_reader_close(fixture->reader);
	mini_close(&fixture->store);
	scratch_deinit(&fixture->scratch);
}

static void
put(struct fixture *fixture, const char *key, size_t size, uint64_t deadline_ms)
{
	static const uint8_t bytes[100000];

	mini_put(&fixture->store, slice_of_string(key), slice_of(bytes, size),
	    deadline_ms);
}

/* Flushes everything to tables, and continues with a new memtable. */
static void
flush(struct fixture *fixture)
{
	mini_publish_sequence(&fixture->store);
	mini_add_memtable(&fixture->store);
	mini_publish_view(&fixture->store);
	mini_flush(&fixture->store);
}

/* `keys` has the keys that are to be found, with blanks between. */
static void
expect(struct fixture *fixture, const char *keys)
{
	struct view_largest *largest;
	const struct large_entry *found;
	struct buffer text = {0};
	bool is_done = false;
	struct error err;

	mini_publish_sequence(&fixture->store);
	ASSERT_OK(view_reader_refresh(fixture->reader, &err), &err);
	ASSERT_OK(view_reader_largest(fixture->reader, &largest, &err), &err);
	while (!is_done)
		ASSERT_OK(
		    view_largest_run(largest, NULL, &is_done, &err), &err);
	for (size_t i = 0; i < view_largest_found(largest, &found); i++) {
		if (i > 0)
			buffer_append_byte(&text, ' ');
		buffer_append_slice(&text, found[i].key);
		CU_ASSERT(found[i].bytes > LARGEST_BYTES_MIN);
	}
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&text), slice_of_string(keys)));
	buffer_deinit(&text);
	view_largest_close(largest);
}

static void
find_in_memtables_and_tables(enum compression compression)
{
	struct fixture *fixture = mem_new(sizeof(*fixture));

	fixture_init(fixture, compression);
	expect(fixture, "");
	put(fixture, "small", LARGEST_BYTES_MIN, 0);
	put(fixture, "b", 20000, 0);
	put(fixture, "a", 50000, 0);
	put(fixture, "replaced", 60000, 0);
	put(fixture, "deleted", 70000, 0);
	put(fixture, "expired", 80000, NOW_MS - 1);
	put(fixture, "expires", 30000, NOW_MS + 1);
	expect(fixture, "deleted replaced a expires b");
	flush(fixture);
	expect(fixture, "deleted replaced a expires b");
	put(fixture, "replaced", 9000, 0);
	mini_delete(&fixture->store, slice_of_string("deleted"));
	put(fixture, "new", 40000, 0);
	expect(fixture, "a new expires b replaced");
	flush(fixture);
	expect(fixture, "a new expires b replaced");
	fixture_deinit(fixture);
	mem_free(fixture);
}

static void
largest_are_found_wherever_they_are(void)
{
	find_in_memtables_and_tables(COMPRESSION_NONE);
	find_in_memtables_and_tables(COMPRESSION_LZ4);
}

static void
no_more_are_found_than_the_limit(void)
{
	struct fixture *fixture = mem_new(sizeof(*fixture));
	char key[16];

	fixture_init(fixture, COMPRESSION_NONE);
	for (unsigned i = 0; i < 2 * LARGEST_CANDIDATES; i++) {
		snprintf(key, sizeof(key), "%02u", i);
		put(fixture, key, 10000 + (i * 37 % 80), 0);
	}
	/* i * 37 % 80 from 79 down. */
	expect(fixture, "67 54 41 28 15 02 69 56 43 30");
	fixture_deinit(fixture);
	mem_free(fixture);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(largest_are_found_wherever_they_are),
	    SUITE_CASE(no_more_are_found_than_the_limit),
	};

	return suite_run("view_largest", cases, SUITE_COUNT(cases), argc, argv);
}
