/* test_segment_pool - which files stay open, and the memory that they take. */
#include <malloc.h>

#include "common/os/bus_guard.h"
#include "workers/indexer/search/segment/segment_file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define FILES 300U

static struct segment *segments[FILES];
static struct segment_pool pool;
static struct scratch scratch;

static struct entry_name
name_of(uint8_t suffix[2], unsigned number)
{
	return (struct entry_name){
	    SEGMENT_TERM, 0, entry_number_suffix(suffix, number)};
}

/* Each file has several blocks, so that a scan needs its seek index. */
static void
write_files(void)
{
	bus_guard_install();
	scratch_init(&scratch);
	segment_pool_init(&pool, scratch.path);
	for (unsigned i = 0; i < FILES; i++) {
		struct error err;
		uint64_t bytes;

		segments[i] = segment_create(
		    &pool, &(struct segment_identity){.number = i + 1});
		for (unsigned j = 0; j < 4; j++) {
			uint8_t suffix[2];
			struct entry_name name = name_of(suffix, j);

			u32_store(segment_append(segments[i], &name, 3000), i);
		}
		ASSERT_OK(segment_write(segments[i], &bytes, &err), &err);
		segment_use_file(segments[i], bytes);
	}
}

static void
release_files(void)
{
	for (unsigned i = 0; i < FILES; i++)
		segment_release(segments[i]);
	CU_ASSERT(pool.open_count == 0 && pool.open_bytes == 0);
	scratch_deinit(&scratch);
}

static bool
load_number(void *context, struct slice suffix, struct slice list)
{
	*(uint32_t *)context = u32_load(list.data);
	return false;
}

/* Reads each file as a query does. Returns how many had to be opened. */
static unsigned
read_files(void)
{
	unsigned opened = 0;

	for (unsigned i = 0; i < FILES; i++) {
		uint8_t suffix[2];
		struct entry_name name = name_of(suffix, 2);
		struct error err = {0};
		uint32_t number = FILES;

		opened += segments[i]->reader_bytes == 0;
		segment_scan(segments[i], &name, load_number, &number, &err);
		CU_ASSERT(err.code == STATUS_OK && number == i);
	}
	return opened;
}

static void
the_limits_hold_and_most_files_stay_open(void)
{
	size_t heap_bytes;
	size_t bytes_max;

	write_files();
	heap_bytes = mallinfo2().uordblks;
	CU_ASSERT(read_files() == FILES);
	CU_ASSERT(read_files() == 0);
	CU_ASSERT(mallinfo2().uordblks <= heap_bytes + pool.open_bytes);

	/* A tenth of the files does not fit. In theory a fifth is opened. */
	bytes_max = pool.open_bytes - FILES / 10 * segments[0]->reader_bytes;
	segment_pool_limit(&pool, bytes_max);
	CU_ASSERT(pool.open_count == FILES - FILES / 10);
	for (int i = 0; i < 5; i++) {
		CU_ASSERT(read_files() < FILES / 3);
		CU_ASSERT(pool.open_bytes <= bytes_max);
	}

	pool.open_count_max = 7;
	(void)read_files();
	CU_ASSERT(pool.open_count == 7);
	segment_pool_limit(&pool, 0);
	CU_ASSERT(read_files() >= FILES - 1 && pool.open_count == 1);
	release_files();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(the_limits_hold_and_most_files_stay_open),
	};

	return suite_run("segment_pool", cases, SUITE_COUNT(cases), argc, argv);
}
