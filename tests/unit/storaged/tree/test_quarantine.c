#include <stdio.h>
#include <string.h>

#include "common/executor/executor.h"
#include "common/os/file.h"
#include "storaged/manifest/catalog.h"
#include "storaged/options/lanes.h"
#include "storaged/tree/quarantine.h"
#include "storaged/tree/removal.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define FILE_BYTES 1000u
#define NOW_MS 1700000000000u

static uint64_t free_bytes;

static int
space(struct file_system *fs, const char *path, uint64_t *free, uint64_t *total)
{
	*free = free_bytes;
	*total = UINT64_MAX;
	return 0;
}

struct stage {
	struct scratch scratch;
	struct file_system fs;
	struct executor *executor;
	struct quarantine quarantine;
	struct error err;
};

/* A shard with tables 1 to `tables`, of which 2 is in the catalog. */
static void
stage_init(struct stage *stage, unsigned tables)
{
	static const uint8_t bytes[FILE_BYTES];
	struct table_summary summary = {.number = 2};
	struct catalog catalog = {0};

	memset(stage, 0, sizeof(*stage));
	scratch_init(&stage->scratch);
	stage->fs = *file_system_real();
	stage->fs.space = space;
	stage->executor = executor_create((int[LANE_COUNT]){0}, LANE_COUNT);
	stage->quarantine = (struct quarantine){
	    .fs = &stage->fs, .shard_directory = stage->scratch.path};
	free_bytes = UINT64_MAX;
	ASSERT_OK(
	    directory_create(&stage->fs,
		scratch_path(&stage->scratch, "tables"), 0750, &stage->err),
	    &stage->err);
	for (unsigned i = 1; i <= tables; i++) {
		char name[40];

		snprintf(name, sizeof(name), "tables/%016x.sst", i);
		ASSERT_OK(file_replace(&stage->fs,
			      scratch_path(&stage->scratch, name),
			      slice_of(bytes, sizeof(bytes)), &stage->err),
		    &stage->err);
	}
	catalog_add(&catalog, table_file_create(&summary, COMPRESSION_NONE, 0));
	ASSERT_OK(quarantine_take_tables(
		      &stage->quarantine, &catalog, NOW_MS, &stage->err),
	    &stage->err);
	catalog_deinit(&catalog);
}

static void
stage_deinit(struct stage *stage)
{
	executor_close(stage->executor);
	scratch_deinit(&stage->scratch);
}

static enum status
count_name(void *context, const char *name, struct error *err)
{
	(*(unsigned *)context)++;
	return STATUS_OK;
}

/* How many files are in it after a look at `wall_ms`. */
static unsigned
tend(struct stage *stage, uint64_t wall_ms)
{
	unsigned count = 0;

	struct removal removal = {.executor = stage->executor,
	    .fs = stage->quarantine.fs,
	    .shard_directory = NULL};

	quarantine_tend(&stage->quarantine, &removal, wall_ms);
	ASSERT_OK(directory_list(scratch_path(&stage->scratch, QUARANTINE_NAME),
		      count_name, &count, &stage->err),
	    &stage->err);
	return count;
}

static void
tables_that_nobody_names_are_moved_as_they_are(void)
{
	struct stage stage;

	stage_init(&stage, 3);
	CU_ASSERT_TRUE(path_exists(
	    scratch_path(&stage.scratch, "tables/0000000000000002.sst")));
	CU_ASSERT_FALSE(path_exists(
	    scratch_path(&stage.scratch, "tables/0000000000000001.sst")));
	/* The name that FORMAT.md gives it. */
	CU_ASSERT_TRUE(path_exists(scratch_path(&stage.scratch,
	    "quarantine/0000018bcfe56800-0000000000000003.sst")));
	stage_deinit(&stage);
}

static void
they_stay_for_a_day(void)
{
	struct stage stage;

	stage_init(&stage, 3);
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS), 2);
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS + QUARANTINE_AGE_MS_MAX), 2);
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS + QUARANTINE_AGE_MS_MAX + 1000), 0);
	stage_deinit(&stage);
}

static void
a_clock_that_was_ahead_keeps_nothing_for_ever(void)
{
	struct stage stage;

	stage_init(&stage, 3);
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS - QUARANTINE_AGE_MS_MAX - 1000), 0);
	stage_deinit(&stage);
}

static void
a_disk_that_fills_up_gets_their_space(void)
{
	struct stage stage;

	stage_init(&stage, 11);
	free_bytes = 8 * 10 * FILE_BYTES;
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS), 10);
	free_bytes = 8 * 4 * FILE_BYTES;
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS + 1000), 4);
	/* The oldest went. */
	CU_ASSERT_TRUE(path_exists(scratch_path(&stage.scratch,
	    "quarantine/0000018bcfe56800-000000000000000b.sst")));
	free_bytes = 0;
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS + 2000), 0);
	stage_deinit(&stage);
}

static void
manifests_that_are_not_current_are_taken_too(void)
{
	struct stage stage;

	stage_init(&stage, 2);
	for (unsigned i = 7; i <= 9; i++) {
		char name[40];

		snprintf(name, sizeof(name), "manifest-%016x", i);
		ASSERT_OK(
		    file_replace(&stage.fs, scratch_path(&stage.scratch, name),
			slice_of_string("history"), &stage.err),
		    &stage.err);
	}
	ASSERT_OK(
	    quarantine_take_manifests(&stage.quarantine, 8, NOW_MS, &stage.err),
	    &stage.err);
	CU_ASSERT_EQUAL(tend(&stage, NOW_MS), 3);
	CU_ASSERT_TRUE(path_exists(
	    scratch_path(&stage.scratch, "manifest-0000000000000008")));
	stage_deinit(&stage);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(tables_that_nobody_names_are_moved_as_they_are),
	    SUITE_CASE(they_stay_for_a_day),
	    SUITE_CASE(a_clock_that_was_ahead_keeps_nothing_for_ever),
	    SUITE_CASE(a_disk_that_fills_up_gets_their_space),
	    SUITE_CASE(manifests_that_are_not_current_are_taken_too),
	};

	return suite_run("quarantine", cases, SUITE_COUNT(cases), argc, argv);
}
