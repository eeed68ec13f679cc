/* The cursors that the workers of a node share while they cannot be stored. */
#include "frontend/redis/commands/keys/cursor_cache.h"

#include <stdio.h>

#include "frontend/redis/commands/keys/scan_cursor.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define CURSORS 50000u
#define KEPT_MIN 10000u
#define KEY_BYTES 65535u

/* Spreads the numbers like random ids. */
static uint64_t
id_of(unsigned number)
{
	return (number + 1) * UINT64_C(0x9e3779b97f4a7c15) >>
	    (64 - SCAN_CURSOR_ID_BITS);
}

static void
add_cursor(struct cursor_cache *cache, unsigned number, struct slice end)
{
	char key[16];

	snprintf(key, sizeof(key), "key:%07u", number);
	CU_ASSERT_FATAL(cursor_cache_add(cache,
	    &(struct scan_cursor){.database = 3,
		.id = id_of(number),
		.start = slice_of_string(key),
		.end = end}));
}

/* A cursor that is found must be the one that was added. */
static bool
has_cursor(struct cursor_cache *cache, unsigned number, struct slice end)
{
	struct scan_cursor cursor = {.database = 3, .id = id_of(number)};
	char key[16];

	if (!cursor_cache_find(cache, &cursor))
		return false;
	snprintf(key, sizeof(key), "key:%07u", number);
	CU_ASSERT_FATAL(slice_equal(cursor.start, slice_of_string(key)));
	CU_ASSERT_FATAL(slice_equal(cursor.end, end));
	return true;
}

static void
another_worker_finds_the_newest_cursors(void)
{
	const struct slice end = slice_of_string("key;");
	struct scan_cursor other = {.database = 4, .id = id_of(CURSORS - 1)};
	struct cursor_cache *writer;
	struct cursor_cache *reader;
	struct scratch scratch;

	scratch_init(&scratch);
	writer = cursor_cache_open(scratch.path);
	reader = cursor_cache_open(scratch.path);
	CU_ASSERT_FALSE(has_cursor(reader, 0, end));
	for (unsigned i = 0; i < CURSORS; i++)
		add_cursor(writer, i, end);
	cursor_cache_close(writer);
	for (unsigned i = 0; i < CURSORS; i++)
		CU_ASSERT_FATAL(
		    has_cursor(reader, i, end) || i < CURSORS - KEPT_MIN);
	CU_ASSERT_FALSE(has_cursor(reader, 0, end));
	CU_ASSERT_FALSE(cursor_cache_find(reader, &other));
	cursor_cache_close(reader);
	scratch_deinit(&scratch);
}

static void
long_keys_wrap_around_the_ring(void)
{
	static uint8_t bytes[KEY_BYTES];
	const struct slice end = slice_of(bytes, sizeof(bytes));
	struct cursor_cache *cache;
	struct scratch scratch;

	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(i % 251);
	scratch_init(&scratch);
	cache = cursor_cache_open(scratch.path);
	for (unsigned i = 0; i < 3 * CURSOR_CACHE_BYTES / KEY_BYTES; i++) {
		add_cursor(cache, i, end);
		CU_ASSERT(has_cursor(cache, i, end));
	}
	CU_ASSERT_FALSE(has_cursor(cache, 0, end));
	cursor_cache_close(cache);
	scratch_deinit(&scratch);
}

static void
a_missing_directory_gives_a_cache_that_takes_nothing(void)
{
	struct scan_cursor cursor = {.id = 1};
	struct cursor_cache *cache;
	struct scratch scratch;

	scratch_init(&scratch);
	cache = cursor_cache_open(scratch_path(&scratch, "missing"));
	CU_ASSERT_FALSE(cursor_cache_add(cache, &cursor));
	CU_ASSERT_FALSE(cursor_cache_find(cache, &cursor));
	cursor_cache_close(cache);
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(another_worker_finds_the_newest_cursors),
	    SUITE_CASE(long_keys_wrap_around_the_ring),
	    SUITE_CASE(a_missing_directory_gives_a_cache_that_takes_nothing),
	};

	return suite_run("cursor_cache", cases, SUITE_COUNT(cases), argc, argv);
}
