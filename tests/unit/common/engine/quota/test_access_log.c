#include "common/engine/quota/access_log.h"
#include "tests/support/suite.h"

/* No file can be created there, so the log is private. */
#define NO_DIRECTORY "/dev/null"

static void
a_reader_gets_each_hash_once(void)
{
	struct access_log *log = access_log_open(NO_DIRECTORY);
	uint64_t position = 0;
	uint32_t hashes[2];

	access_log_add(log, (const uint32_t[]){7, 8, 9}, 3);
	CU_ASSERT_EQUAL(access_log_read(log, &position, hashes, 2), 2);
	CU_ASSERT_TRUE(hashes[0] == 7 && hashes[1] == 8);
	CU_ASSERT_EQUAL(access_log_read(log, &position, hashes, 2), 1);
	CU_ASSERT_EQUAL(hashes[0], 9);
	CU_ASSERT_EQUAL(access_log_read(log, &position, hashes, 2), 0);
	access_log_close(log);
}

static void
a_slow_reader_loses_the_oldest_hashes(void)
{
	struct access_log *log = access_log_open(NO_DIRECTORY);
	uint64_t position = 0;
	uint32_t hash;

	for (hash = 0; hash < ACCESS_LOG_HASHES + 10; hash++)
		access_log_add(log, &hash, 1);
	CU_ASSERT_EQUAL(access_log_read(log, &position, &hash, 1), 1);
	CU_ASSERT_EQUAL(hash, 10);
	access_log_close(log);
}

static void
hashes_continue_where_the_ring_wraps_around(void)
{
	struct access_log *log = access_log_open(NO_DIRECTORY);
	uint64_t position = ACCESS_LOG_HASHES - 1;
	uint32_t hashes[3];

	log->end = position;
	access_log_add(log, (const uint32_t[]){7, 8, 9}, 3);
	CU_ASSERT_EQUAL(access_log_read(log, &position, hashes, 3), 1);
	CU_ASSERT_EQUAL(access_log_read(log, &position, hashes + 1, 2), 2);
	CU_ASSERT_TRUE(hashes[0] == 7 && hashes[1] == 8 && hashes[2] == 9);
	access_log_close(log);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_reader_gets_each_hash_once),
	    SUITE_CASE(a_slow_reader_loses_the_oldest_hashes),
	    SUITE_CASE(hashes_continue_where_the_ring_wraps_around),
	};

	return suite_run("access_log", cases, SUITE_COUNT(cases), argc, argv);
}
