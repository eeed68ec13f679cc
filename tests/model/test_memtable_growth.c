/*
 * Under a heavy load memtables grow and reuse their files, within the limits of
 * memory and disk. An idle store returns to two memtables of the usual size.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/memory_budget.h"
#include "common/log/log.h"
#include "storaged/options/shard_config.h"
#include "storaged/scheduler/write_load.h"
#include "tests/support/disk/small_disk.h"
#include "tests/support/engine/engine_driver.h"
#include "tests/support/engine/store_folders.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define USUAL_BYTES (64u << 10)
#define GROWN_BYTES (256u << 10)
#define DISK_BYTES (256u << 20)
#define COMMANDS_MAX 25
#define HELD_MAX 64

static struct store_folders folders;
static struct engine_driver driver;
static struct small_disk *disk;
static int (*open_on_disk)(struct file_system *, const char *, int, mode_t);
static unsigned created_count; /* of memtable files */
static int held[HELD_MAX]; /* descriptors */
static size_t held_count;

static bool
is_memtable(const char *name)
{
	return strstr(name, "memtable-") == name;
}

static int
open_and_count(struct file_system *fs, const char *path, int flags, mode_t mode)
{
	created_count += is_memtable(strrchr(path, '/') + 1);
	return open_on_disk(fs, path, flags, mode);
}

static void
tick_after(uint64_t ms)
{
	struct error err;

	manual_clock_advance(&driver.clock, ms);
	for (int i = 0; i < 6; i++)
		ASSERT_OK(engine_tick(driver.engine, &err), &err);
}

/* Opens a store, one of whose directories is on a file system of that size. */
static void
set_up(const char *directory, uint64_t bytes)
{
	struct file_system *fs;
	struct error err;

	store_folders_init(&folders);
	disk = small_disk_create(directory, bytes);
	fs = small_disk_table(disk);
	open_on_disk = fs->open;
	fs->open = open_and_count;
	engine_driver_init(&driver, suite_seed());
	driver.sync = ENGINE_SYNC_NEVER;
	ASSERT_OK(engine_driver_open(
		      &driver, fs, folders.data, folders.runtime, &err),
	    &err);
	engine_driver_stop(&driver);
	driver.options.grown_memtable_bytes = GROWN_BYTES;
	driver.options.table_bytes_max = 0;
	driver.options.level1_bytes_max = 0;
	ASSERT_OK(engine_driver_reopen(&driver, &err), &err);
	ASSERT_OK(engine_driver_write(&driver, COMMANDS_MAX, &err), &err);
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	tick_after(0);
}

static void
check_data(void)
{
	uint64_t digest;
	struct error err;

	ASSERT_OK(engine_driver_digest(&driver, &digest, &err), &err);
	CU_ASSERT_EQUAL_FATAL(digest, engine_driver_model_digest(&driver));
}

static void
tear_down(void)
{
	check_data();
	engine_driver_deinit(&driver);
	small_disk_close(disk);
	store_folders_deinit(&folders);
	memory_budget_set_share(UINT64_MAX);
}

struct memtable_files {
	uint64_t bytes;
	uint64_t largest_bytes;
};

static enum status
add_file(void *context, const char *name, struct error *err)
{
	struct memtable_files *files = context;
	char path[PATH_BYTES_MAX];
	char directory[PATH_BYTES_MAX];
	uint64_t bytes;

	if (!is_memtable(name))
		return STATUS_OK;
	path_join(directory, folders.runtime, "shard-0");
	path_join(path, directory, name);
	bytes = store_file_size(path);
	files->bytes += bytes;
	if (bytes > files->largest_bytes)
		files->largest_bytes = bytes;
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

/* Writes until a memtable is full. Nothing is flushed without a tick. */
static void
fill_memtable(uint64_t ms_each)
{
	static const uint8_t value[DRIVER_VALUE_BYTES_MAX];
	struct command commands[COMMANDS_MAX];
	char keys[COMMANDS_MAX][16];
	size_t before = count_memtables();
	struct error err;

	while (count_memtables() == before) {
		for (size_t i = 0; i < COMMANDS_MAX; i++) {
			snprintf(keys[i], sizeof(keys[i]), "key:%u",
			    (unsigned)rng_below(&driver.rng, DRIVER_KEYS));
			commands[i] = (struct command){.op = COMMAND_PUT,
			    .key = slice_of_string(keys[i]),
			    .value = slice_of(value,
				sizeof(value) - rng_below(&driver.rng, 100))};
		}
		ASSERT_OK(
		    engine_driver_send(&driver, commands, COMMANDS_MAX, &err),
		    &err);
		manual_clock_advance(&driver.clock, ms_each);
	}
}

/* Returns the size of the largest memtable after that many have been filled. */
static uint64_t
write_memtables(unsigned count, uint64_t ms_each)
{
	for (unsigned i = 0; i < count; i++) {
		fill_memtable(ms_each);
		tick_after(0);
		check_data();
	}
	return measure_files().largest_bytes;
}

static void
memtables_grow_under_load_and_shrink_when_idle(void)
{
	/* The load may end before a grown memtable is the active one. */
	for (unsigned count = 1; count <= 4; count++) {
		set_up(folders.data, DISK_BYTES);
		CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
		CU_ASSERT_EQUAL(write_memtables(count, 1), GROWN_BYTES);
		tick_after(WRITE_LOAD_END_MS);
		CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
		tear_down();
	}
}

static void
slow_writes_do_not_grow_memtables(void)
{
	set_up(folders.data, DISK_BYTES);
	CU_ASSERT_EQUAL(write_memtables(3, 500), USUAL_BYTES);
	CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
	tear_down();
}

static void
a_requested_flush_leaves_no_grown_memtable(void)
{
	struct error err;

	set_up(folders.data, DISK_BYTES);
	CU_ASSERT_EQUAL(write_memtables(4, 1), GROWN_BYTES);
	ASSERT_OK(engine_flush(driver.engine, &err), &err);
	tick_after(0);
	CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
	tear_down();
}

static void
a_steady_load_creates_no_files(void)
{
	set_up(folders.data, DISK_BYTES);
	(void)write_memtables(5, 1);
	created_count = 0;
	CU_ASSERT_EQUAL(write_memtables(8, 1), GROWN_BYTES);
	CU_ASSERT_EQUAL(created_count == 0, scratch_has_leases());
	tear_down();
}

/* The kernel refuses a lease on a file that has a second opener. */
static int
open_twice(struct file_system *fs, const char *path, int flags, mode_t mode)
{
	int fd = open_on_disk(fs, path, flags, mode);

	if (is_memtable(strrchr(path, '/') + 1) && held_count < HELD_MAX)
		held[held_count++] = open(path, O_RDONLY | O_CLOEXEC);
	return fd;
}

static void
no_file_is_kept_where_leases_are_refused(void)
{
	set_up(folders.data, DISK_BYTES);
	small_disk_table(disk)->open = open_twice;
	CU_ASSERT_EQUAL(write_memtables(8, 1), GROWN_BYTES);
	CU_ASSERT_EQUAL(measure_files().bytes, 2 * GROWN_BYTES);
	while (held_count > 0)
		close(held[--held_count]);
	tear_down();
}

static void
a_small_runtime_directory_has_reuse_without_growth(void)
{
	set_up(folders.runtime, 13 * USUAL_BYTES);
	(void)write_memtables(5, 1);
	created_count = 0;
	CU_ASSERT_EQUAL(write_memtables(8, 1), USUAL_BYTES);
	CU_ASSERT_EQUAL(created_count == 0, scratch_has_leases());
	tick_after(WRITE_LOAD_END_MS);
	CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
	tear_down();
}

static void
memtables_do_not_grow_where_others_took_the_space(void)
{
	const char *directories[] = {folders.data, folders.runtime};
	const uint64_t left_bytes[] = {16 * GROWN_BYTES, 2 * GROWN_BYTES};

	for (size_t i = 0; i < 2; i++) {
		/* Larger tables would make the writer wait for room. */
		set_up(directories[i], DISK_BYTES / 4);
		small_disk_set_foreign(
		    disk, small_disk_free_bytes(disk) - left_bytes[i]);
		tick_after(1000);
		CU_ASSERT_EQUAL(write_memtables(4, 1), USUAL_BYTES);
		tear_down();
	}
}

static void
a_backlog_stays_within_the_memory_budget(void)
{
	memory_budget_set_share(24 * GROWN_BYTES);
	set_up(folders.data, DISK_BYTES);
	CU_ASSERT_TRUE(write_memtables(4, 1) > USUAL_BYTES);
	for (int round = 0; round < 2; round++) {
		while (count_memtables() <= FROZEN_COUNT_MAX)
			fill_memtable(1);
		CU_ASSERT_TRUE(measure_files().bytes <=
		    memory_budget(BUDGET_FROZEN_MEMTABLES, SIZE_MAX));
		tick_after(0);
	}
	tear_down();
}

static void
writes_wait_for_a_backlog_of_large_values(void)
{
	static const uint8_t value[16u << 20];
	const struct command put = {.op = COMMAND_PUT,
	    .key = slice_of_string("key:0"),
	    .value = slice_of(value, sizeof(value))};
	struct error err;

	set_up(folders.data, 8 * (uint64_t)DISK_BYTES);
	/* Three wait for a flush, and the fourth is in the active memtable. */
	for (int i = 0; i < 4; i++)
		ASSERT_OK(engine_driver_send(&driver, &put, 1, &err), &err);
	CU_ASSERT_EQUAL(
	    engine_driver_send(&driver, &put, 1, &err), STATUS_BUSY);
	tick_after(0);
	ASSERT_OK(engine_driver_send(&driver, &put, 1, &err), &err);
	tear_down();
}

static void
a_backlog_of_grown_memtables_is_recovered_on_a_full_disk(void)
{
	struct error err;

	set_up(folders.data, DISK_BYTES);
	CU_ASSERT_EQUAL(write_memtables(4, 1), GROWN_BYTES);
	while (count_memtables() <= FROZEN_COUNT_MAX)
		fill_memtable(1);
	engine_driver_stop(&driver);
	/* Enough for the journal's next segment, but not for a table. */
	small_disk_set_foreign(disk, small_disk_free_bytes(disk) - (96 << 10));
	ASSERT_OK(engine_driver_reopen(&driver, &err), &err);
	check_data();
	small_disk_set_foreign(disk, 0);
	for (int i = 0; i < 3; i++)
		tick_after(WRITE_LOAD_END_MS);
	CU_ASSERT_EQUAL(measure_files().bytes, 2 * USUAL_BYTES);
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(memtables_grow_under_load_and_shrink_when_idle),
	    SUITE_CASE(slow_writes_do_not_grow_memtables),
	    SUITE_CASE(a_requested_flush_leaves_no_grown_memtable),
	    SUITE_CASE(a_steady_load_creates_no_files),
	    SUITE_CASE(no_file_is_kept_where_leases_are_refused),
	    SUITE_CASE(a_small_runtime_directory_has_reuse_without_growth),
	    SUITE_CASE(memtables_do_not_grow_where_others_took_the_space),
	    SUITE_CASE(a_backlog_stays_within_the_memory_budget),
	    SUITE_CASE(writes_wait_for_a_backlog_of_large_values),
	    SUITE_CASE(
		a_backlog_of_grown_memtables_is_recovered_on_a_full_disk),
	};

	log_open("test", LOG_ERROR);
	return suite_run(
	    "memtable_growth", cases, SUITE_COUNT(cases), argc, argv);
}
