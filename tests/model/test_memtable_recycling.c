/*
 * A load that rewrites a large collection makes memtables recycle its parts,
 * and then become large, within the limits of memory and disk.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/memory_budget.h"
#include "common/log/log.h"
#include "common/engine/types/ordered_change.h"
#include "common/engine/types/sorted_set.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/write_load.h"
#include "common/engine/lsm/view/view_reader.h"
#include "tests/support/disk/small_disk.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/suite.h"

#define USUAL_BYTES (64u << 10)
#define GROWN_BYTES (256u << 10)
#define LARGE_BYTES (4 * GROWN_BYTES)
#define PAGE_BYTES 4096
#define DISK_BYTES (256u << 20)

/* The parts of the first set fit into a grown memtable, of the second not. */
#define FEW_MEMBERS 400
#define MANY_MEMBERS 6000

static struct store_folders folders;
static struct engine_driver driver;
static struct small_disk *disk;
static unsigned member_count;

static void
tick_after(uint64_t ms)
{
	struct error err;

	manual_clock_advance(&driver.clock, ms);
	for (int i = 0; i < 6; i++)
		ASSERT_OK(engine_tick(driver.engine, &err), &err);
}

/* Gives that many members from `first` on a random score. */
static void
put_members(unsigned first, unsigned count)
{
	struct buffer list = {0};
	struct command command = {.op = COMMAND_ELEMENTS,
	    .key = slice_of_string("scores"),
	    .delta = ORDERED_RULES};
	struct error err;

	ordered_begin(&list,
	    &(struct ordered_change){
		.type = VALUE_SORTED_SET, .op = ORDERED_PUT});
	for (unsigned i = first; i < first + count; i++) {
		uint8_t score[SCORE_BYTES];
		char member[32];

		snprintf(member, sizeof(member), "member:%012u", i);
		score_store(score, (double)rng_below(&driver.rng, 1000000));
		ordered_add(&list, VALUE_SORTED_SET, slice_of_string(member),
		    slice_of(score, sizeof(score)));
	}
	command.value = buffer_slice(&list);
	ASSERT_OK(engine_driver_send(&driver, &command, 1, &err), &err);
	buffer_deinit(&list);
	/* The model would copy the whole set for each command. */
	kv_model_deinit(&driver.model);
	driver.model = (struct kv_model){0};
}

static void
update_members(void)
{
	put_members((unsigned)rng_below(&driver.rng, member_count - 4), 4);
}

static void
set_up(size_t grown_bytes, unsigned count)
{
	struct error err;

	store_folders_init(&folders);
	disk = small_disk_create(folders.data, DISK_BYTES);
	engine_driver_init(&driver, suite_seed());
	driver.sync = ENGINE_SYNC_NEVER;
	ASSERT_OK(engine_driver_open(&driver, small_disk_table(disk),
		      folders.data, folders.runtime, &err),
	    &err);
	engine_driver_stop(&driver);
	driver.options.grown_memtable_bytes = grown_bytes;
	driver.options.table_bytes_max = 0;
	driver.options.level1_bytes_max = 0;
	ASSERT_OK(engine_driver_reopen(&driver, &err), &err);
	for (member_count = 0; member_count < count; member_count += 20) {
		put_members(member_count, 20);
		tick_after(0);
	}
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	tick_after(WRITE_LOAD_END_MS);
}

static void
tear_down(void)
{
	engine_driver_deinit(&driver);
	small_disk_close(disk);
	store_folders_deinit(&folders);
	memory_budget_set_share(UINT64_MAX);
}

static uint64_t
digest(void)
{
	uint64_t result;
	struct error err;

	ASSERT_OK(engine_driver_digest(&driver, &result, &err), &err);
	view_reader_rest(driver.reader);
	return result;
}

struct memtable_files {
	uint64_t bytes;
	uint64_t largest_bytes;
};

static enum status
add_file(void *context, const char *name, struct error *err)
{
	struct memtable_files *files = context;
	char directory[PATH_BYTES_MAX];
	char path[PATH_BYTES_MAX];

	if (strstr(name, "memtable-") != name)
		return STATUS_OK;
	path_join(directory, folders.runtime, "shard-0");
	path_join(path, directory, name);
	files->bytes += store_file_size(path);
	files->largest_bytes =
	    u64_max(files->largest_bytes, store_file_size(path));
	return STATUS_OK;
}

static struct memtable_files
measure_files(void)
{
	struct memtable_files files = {0};
	char directory[PATH_BYTES_MAX];
	struct error err;

	path_join(directory, folders.runtime, "shard-0");
	ASSERT_OK(directory_list(directory, add_file, &files, &err), &err);
	return files;
}

static size_t
count_memtables(void)
{
	struct engine_status status;

	engine_status(driver.engine, &status);
	return status.memtable_count;
}

/* Returns how many updates fill the memtable. Only a tick flushes it. */
static unsigned
fill_memtable(void)
{
	size_t before = count_memtables();
	unsigned count = 0;

	for (; count_memtables() == before; count++)
		update_members();
	return count;
}

/* Returns how many updates the last of these memtables has taken. */
static unsigned
write_memtables(unsigned count)
{
	unsigned updates = 0;

	for (unsigned i = 0; i < count; i++) {
		updates = fill_memtable();
		tick_after(1);
	}
	return updates;
}

static void
a_small_collection_is_recycled_in_grown_memtables(void)
{
	unsigned usual;

	set_up(GROWN_BYTES, FEW_MEMBERS);
	usual = write_memtables(1);
	CU_ASSERT_TRUE(
	    write_memtables(4) > 2 * usual * (GROWN_BYTES / USUAL_BYTES));
	CU_ASSERT_EQUAL(measure_files().largest_bytes, GROWN_BYTES);
	tear_down();
}

static void
a_memtable_of_a_fixed_size_does_not_recycle(void)
{
	unsigned usual;

	set_up(0, FEW_MEMBERS);
	usual = write_memtables(1);
	CU_ASSERT_TRUE(write_memtables(4) < 2 * usual);
	tear_down();
}

static void
memtables_become_large_and_shrink_when_idle(void)
{
	set_up(GROWN_BYTES, MANY_MEMBERS);
	for (unsigned count = 5; count <= 7; count++) {
		(void)write_memtables(count);
		CU_ASSERT_EQUAL(measure_files().largest_bytes, LARGE_BYTES);
		tick_after(WRITE_LOAD_END_MS);
		CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
	}
	tear_down();
}

static void
recycling_changes_no_entry(void)
{
	uint64_t digests[2];

	for (size_t i = 0; i < 2; i++) {
		set_up(i * GROWN_BYTES, MANY_MEMBERS);
		for (unsigned k = 0; k < 1500; k++) {
			update_members();
			if (k % 4 == 0)
				tick_after(1);
		}
		digests[i] = digest();
		tear_down();
	}
	CU_ASSERT_EQUAL(digests[0], digests[1]);
}

static void
large_memtables_stay_within_the_memory_budget(void)
{
	memory_budget_set_share(48 * GROWN_BYTES);
	set_up(GROWN_BYTES, MANY_MEMBERS);
	(void)write_memtables(5);
	CU_ASSERT_TRUE(measure_files().largest_bytes > GROWN_BYTES);
	CU_ASSERT_TRUE(measure_files().largest_bytes < PAGE_BYTES +
		memory_budget(BUDGET_FROZEN_MEMTABLES, SIZE_MAX) /
		    (FROZEN_COUNT_MAX + 3));
	tear_down();
}

static void
memtables_do_not_become_large_on_a_short_disk(void)
{
	set_up(GROWN_BYTES, MANY_MEMBERS);
	small_disk_set_foreign(
	    disk, small_disk_free_bytes(disk) - 20 * LARGE_BYTES);
	tick_after(WRITE_LOAD_END_MS);
	(void)write_memtables(5);
	CU_ASSERT_EQUAL(measure_files().largest_bytes, GROWN_BYTES);
	tear_down();
}

/* Without recycling, these writes would not fit into the memtables allowed. */
static void
a_backlog_is_recovered_on_a_full_disk(void)
{
	uint64_t before;
	struct error err;

	set_up(GROWN_BYTES, MANY_MEMBERS);
	(void)write_memtables(5);
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_TRUE(fill_memtable() > 300);
		before = digest();
	}
	engine_driver_stop(&driver);
	/* Enough for the journal's next segment, but not for a table. */
	small_disk_set_foreign(disk, small_disk_free_bytes(disk) - (96 << 10));
	ASSERT_OK(engine_driver_reopen(&driver, &err), &err);
	CU_ASSERT_EQUAL(digest(), before);
	small_disk_set_foreign(disk, 0);
	for (int i = 0; i < 3; i++)
		tick_after(WRITE_LOAD_END_MS);
	CU_ASSERT_EQUAL(digest(), before);
	CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_small_collection_is_recycled_in_grown_memtables),
	    SUITE_CASE(a_memtable_of_a_fixed_size_does_not_recycle),
	    SUITE_CASE(memtables_become_large_and_shrink_when_idle),
	    SUITE_CASE(recycling_changes_no_entry),
	    SUITE_CASE(large_memtables_stay_within_the_memory_budget),
	    SUITE_CASE(memtables_do_not_become_large_on_a_short_disk),
	    SUITE_CASE(a_backlog_is_recovered_on_a_full_disk),
	};

	log_open("test", LOG_ERROR);
	return suite_run(
	    "memtable_recycling", cases, SUITE_COUNT(cases), argc, argv);
}
