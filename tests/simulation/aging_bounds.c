#include "tests/simulation/aging_bounds.h"

#include <inttypes.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/view/view_description.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/lsm/view/view_scan.h"
#include "common/os/file_tree.h"
#include "common/store/store_layout.h"
#include "tests/support/suite.h"

#define SCAN_STEPS 64

/* From this length of level 0 on, the engine delays writes by the most. */
#define LEVEL0_TABLES_MAX 48

/* Each level may have a few tables of each size on their way to a large one. */
#define UNPAID_TABLES_MAX 20

/* The engine may have a backlog of 8 memtables, and writes to a ninth. */
#define UNFLUSHED_BYTES_MAX (9 * AGING_MEMTABLE_BYTES)

/* Mostly the replies that are kept for the most recent writers. */
#define MANIFEST_BYTES_MIN (512 * KIB)
#define MANIFEST_BYTES_PER_TABLE KIB

struct live_data {
	uint64_t compacted_bytes;
	uint64_t entry_count;
	uint64_t step_count; /* that a scan of all of it takes */
};

struct directory_use {
	uint64_t file_count;
	uint64_t bytes;
};

static void
check_bound(const struct aging_world *world, const char *what, uint64_t value,
    uint64_t bound)
{
	if (value > bound) {
		printf("    %s: %" PRIu64 " exceeds %" PRIu64 "\n", what, value,
		    bound);
		aging_world_print(world);
	}
	CU_ASSERT_TRUE_FATAL(value <= bound);
}

static uint64_t
count_lines(const char *path)
{
	FILE *file = fopen(path, "r");
	uint64_t count = 0;
	int c;

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	while ((c = getc(file)) != EOF)
		count += c == '\n';
	(void)fclose(file);
	return count;
}

/* Measures the regular files whose names begin with `prefix`. */
static struct directory_use
measure_directory(const char *directory, const char *prefix)
{
	struct directory_use use = {0};
	struct name_list names;
	struct error err;

	ASSERT_OK(name_list_read(directory, &names, &err), &err);
	for (size_t i = 0; i < names.count; i++) {
		char path[PATH_BYTES_MAX];
		struct stat info;

		path_join(path, directory, names.names[i]);
		if (strncmp(names.names[i], prefix, strlen(prefix)) != 0 ||
		    lstat(path, &info) != 0 || S_ISDIR(info.st_mode))
			continue;
		use.file_count++;
		use.bytes += (uint64_t)info.st_size;
	}
	name_list_deinit(&names);
	return use;
}

static struct directory_use
measure_shard(const char *root, const char *below, const char *prefix)
{
	char path[PATH_BYTES_MAX];

	store_path(path, root, 0, below);
	return measure_directory(path, prefix);
}

struct process_use
aging_measure_process(void)
{
	struct mallinfo2 heap = mallinfo2();

	return (struct process_use){.heap_bytes = heap.uordblks + heap.hblkhd,
	    .mapping_count = count_lines("/proc/self/maps"),
	    .descriptor_count =
		measure_directory("/proc/self/fd", "").file_count};
}

/* Writes the visible entries into one table, independently of compaction. */
static struct live_data
measure_live_data(struct aging_world *world, struct view_reader *reader)
{
	static const struct view_scan_limits limits = {
	    .entries_max = SCAN_STEPS,
	    .bytes_max = SIZE_MAX,
	    .steps_max = SCAN_STEPS};
	static const uint8_t store_id[16];
	const char *path = scratch_path(&world->folders.scratch, "compacted");
	struct table_options options = {.number = 1,
	    .store_id = store_id,
	    .compression = world->settings.compression};
	struct view_scan_page page = {0};
	struct table_summary summary = {0};
	struct live_data live = {0};
	struct table_builder *builder;
	struct view_scan *scan;
	struct error err;

	ASSERT_OK(table_builder_create(
		      file_system_real(), path, &options, &builder, &err),
	    &err);
	ASSERT_OK(
	    view_reader_scan(reader, SLICE_EMPTY, SLICE_EMPTY, &scan, &err),
	    &err);
	while (!page.is_end) {
		ASSERT_OK(view_scan_read(scan, &limits, &page, &err), &err);
		for (size_t i = 0; i < page.count; i++)
			ASSERT_OK(
			    table_builder_add(builder, &page.entries[i], &err),
			    &err);
		live.entry_count += page.count;
		live.step_count += SCAN_STEPS;
	}
	if (live.entry_count > 0)
		ASSERT_OK(table_builder_finish(builder, &summary, &err), &err);
	live.compacted_bytes = summary.size_bytes;
	table_summary_deinit(&summary);
	table_builder_close(builder);
	view_scan_close(scan);
	ASSERT_OK(path_remove(file_system_real(), path, &err), &err);
	return live;
}

/*
 * A table is paid for by a 32nd of the configured size, or by a 256th of the
 * store up to half of that size. A smaller one is paid for in part.
 */
static void
check_tables(const struct aging_world *world,
    const struct view_description *view, uint64_t total_bytes)
{
	uint64_t table_bytes = u64_min(
	    world->settings.table_bytes, world->settings.disk_bytes / 128);
	uint64_t price = u64_min(
	    table_bytes / 2, u64_max(table_bytes / 32, total_bytes / 256));
	uint64_t paid = 0;
	uint64_t deep_count = 0;
	uint64_t run_count = 0;

	for (size_t i = 0; i < view->table_count; i++) {
		const struct view_table *table = &view->tables[i];

		paid +=
		    table->level > 0 ? u64_min(table->size_bytes, price) : 0;
		deep_count += table->level > 0;
		run_count += i == 0 || table->level == 0 ||
		    table->level != view->tables[i - 1].level;
	}
	check_bound(world, "tables below level 0", deep_count,
	    UNPAID_TABLES_MAX + 5 * paid / price / 4);
	check_bound(
	    world, "tables that a read searches", run_count, LEVEL0_TABLES_MAX);
}

static void
check_files(const struct aging_world *world, uint64_t table_count)
{
	const struct store_folders *folders = &world->folders;
	struct directory_use manifest =
	    measure_shard(folders->data, "", "manifest");
	struct directory_use runtime = measure_shard(folders->runtime, "", "");

	check_bound(world, "manifests", manifest.file_count, 1);
	check_bound(world, "manifest bytes", manifest.bytes,
	    MANIFEST_BYTES_MIN + MANIFEST_BYTES_PER_TABLE * table_count);
	check_bound(world, "journal bytes",
	    measure_shard(folders->data, STORE_JOURNAL, "").bytes,
	    2 * UNFLUSHED_BYTES_MAX);
	check_bound(world, "runtime files", runtime.file_count, 32);
	check_bound(
	    world, "runtime bytes", runtime.bytes, 4 * UNFLUSHED_BYTES_MAX);
}

static void
check_process(const struct aging_world *world,
    const struct aging_limits *limits, uint64_t table_count)
{
	struct process_use use = aging_measure_process();
	const struct process_use *base = &limits->base;

	check_bound(world, "heap bytes", use.heap_bytes,
	    base->heap_bytes + limits->model_bytes + 8 * MIB +
		8 * KIB * table_count);
	/* A sanitizer's allocator adds mappings of its own. */
	check_bound(world, "mappings", use.mapping_count,
	    base->mapping_count + 200 + table_count);
	check_bound(world, "descriptors", use.descriptor_count,
	    base->descriptor_count + 64);
}

uint64_t
aging_check_bounds(struct aging_world *world, const struct aging_limits *limits,
    bool is_rested)
{
	struct view_reader *reader;
	struct engine_status status;
	struct live_data live;

	aging_world_run(world, AGING_READERS_HOLD_MS);
	reader = aging_world_open_reader(world);
	live = measure_live_data(world, reader);
	engine_status(world->engine, &status);
	check_tables(world, view_reader_describe(reader), status.table_bytes);
	view_reader_close(reader);
	check_files(world, status.table_count);
	check_process(world, limits, status.table_count);
	check_bound(world, "live bytes", live.compacted_bytes,
	    limits->capacity_bytes * 11 / 10 + 128 * KIB);
	check_bound(world, "table bytes", status.table_bytes,
	    3 * limits->capacity_bytes + 4 * world->settings.level1_bytes);
	if (!is_rested)
		return live.compacted_bytes;
	/* The constant covers the headers of a few tiny tables. */
	check_bound(world, "bytes in the table directory",
	    measure_shard(world->folders.data, STORE_TABLES, "").bytes,
	    live.compacted_bytes * 13 / 10 + 16 * KIB);
	check_bound(world, "steps of a scan", live.step_count,
	    3 * live.entry_count + live.compacted_bytes / 512 + 1024);
	return live.compacted_bytes;
}

void
aging_check_start(const struct aging_world *world)
{
	struct engine_status status;

	engine_status(world->engine, &status);
	check_bound(world, "sequences that a start replays",
	    world->replayed_count, UNFLUSHED_BYTES_MAX / 32);
	check_bound(world, "bytes that a start reads", world->start_read_bytes,
	    2 *
		(UNFLUSHED_BYTES_MAX + MANIFEST_BYTES_MIN +
		    MANIFEST_BYTES_PER_TABLE * status.table_count));
}
