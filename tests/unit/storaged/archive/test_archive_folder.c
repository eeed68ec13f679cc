#include "storaged/archive/archive_folder.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/check.h"
#include "common/engine/journal/journal_format.h"
#include "common/os/file.h"
#include "storaged/archive/archive_list.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define HOUR_S 3600
#define NOON_S UINT64_C(1797854400) /* 2026-12-21, UTC */

static char archive[PATH_BYTES_MAX];

/* Creates segment `number` of the owner's timeline, modified at `time_s`. */
static void
make_segment_of(
    const char *owner, const char *timeline, unsigned number, uint64_t time_s)
{
	struct timespec times[2] = {
	    {.tv_sec = (time_t)time_s}, {.tv_sec = (time_t)time_s}};
	struct journal_segment_header header = {
	    .version = JOURNAL_FORMAT_VERSION,
	    .number = number,
	    .first_sequence = number,
	    .size_bytes = 4096,
	};
	uint8_t bytes[JOURNAL_SEGMENT_HEADER_BYTES];
	char path[PATH_BYTES_MAX];
	struct file *file;
	struct error err;

	memcpy(header.store_id, owner, strlen(owner));
	(void)journal_segment_header_encode(bytes, &header);
	snprintf(path, sizeof(path), "%.800s/%.60s", archive, timeline);
	(void)mkdir(path, 0750);
	snprintf(path, sizeof(path), "%.800s/%.60s/%016x.log", archive,
	    timeline, number);
	ASSERT_OK(file_create(file_system_real(), path, &file, &err), &err);
	ASSERT_OK(
	    file_write_at(file, 0, slice_of(bytes, sizeof(bytes)), &err), &err);
	CU_ASSERT_EQUAL(futimens(file_descriptor(file), times), 0);
	file_close(file);
}

static void
make_segment(const char *timeline, unsigned number, uint64_t time_s)
{
	make_segment_of("the store", timeline, number, time_s);
}

static bool
has_segment(const char *timeline, unsigned number)
{
	char path[PATH_BYTES_MAX];

	snprintf(path, sizeof(path), "%.800s/%.60s/%016x.log", archive,
	    timeline, number);
	return path_exists(path);
}

static void
what_no_backup_needs_goes(void)
{
	struct archive_backup oldest = {.name = "2026-12-21T12-00-00Z",
	    .store_id = "the store",
	    .sequence = 3};
	struct scratch scratch;
	struct error err;
	size_t count;

	scratch_init(&scratch);
	snprintf(archive, sizeof(archive), "%s", scratch.path);
	make_segment("2026-12-19T10-00-00Z", 7, NOON_S - 40 * HOUR_S);
	for (unsigned i = 1; i <= 4; i++)
		make_segment("2026-12-20T10-00-00Z", i,
		    NOON_S - 20 * HOUR_S + i * 5 * HOUR_S);
	make_segment("2026-12-21T15-00-00Z", 1, NOON_S);
	ASSERT_OK(
	    archive_prune(archive, &oldest, NOON_S * 1000, &count, &err), &err);
	CU_ASSERT_EQUAL(count, 3);
	CU_ASSERT_FALSE(has_segment("2026-12-19T10-00-00Z", 7));
	CU_ASSERT_FALSE(has_segment("2026-12-20T10-00-00Z", 3));
	CU_ASSERT_TRUE(has_segment("2026-12-20T10-00-00Z", 4));
	CU_ASSERT_TRUE(has_segment("2026-12-21T15-00-00Z", 1));
	/* The last one stays, however old it is. */
	ASSERT_OK(archive_prune(archive, &oldest, (NOON_S + 2 * HOUR_S) * 1000,
		      &count, &err),
	    &err);
	CU_ASSERT_TRUE(has_segment("2026-12-20T10-00-00Z", 4));
	scratch_deinit(&scratch);
}

/* The backup covers up to sequence 2; the clock was behind, and ahead. */
static void
what_follows_on_a_backup_stays_whatever_the_clocks_say(void)
{
	struct archive_backup oldest = {.name = "2026-12-21T12-00-00Z",
	    .store_id = "the store",
	    .sequence = 2};
	struct scratch scratch;
	struct error err;
	size_t count;

	scratch_init(&scratch);
	snprintf(archive, sizeof(archive), "%s", scratch.path);
	make_segment("2026-12-20T10-00-00Z", 1, NOON_S + 900 * HOUR_S);
	for (unsigned i = 2; i <= 5; i++)
		make_segment("2026-12-20T10-00-00Z", i, 1);
	ASSERT_OK(
	    archive_prune(archive, &oldest, NOON_S * 1000, &count, &err), &err);
	CU_ASSERT_EQUAL(count, 2);
	CU_ASSERT_FALSE(has_segment("2026-12-20T10-00-00Z", 2));
	CU_ASSERT_TRUE(has_segment("2026-12-20T10-00-00Z", 3));
	scratch_deinit(&scratch);
}

/* Its sequences are not those of the store: times have to do. */
static void
of_a_clusters_log_goes_what_is_older_than_the_backup(void)
{
	struct archive_backup oldest = {.name = "2026-12-21T12-00-00Z",
	    .store_id = "the store",
	    .sequence = 1000};
	struct timeline_writer writer = {.store_id = "the store", .node = "n1"};
	struct scratch scratch;
	struct error err;
	size_t count;

	scratch_init(&scratch);
	snprintf(archive, sizeof(archive), "%s", scratch.path);
	for (unsigned i = 1; i <= 4; i++)
		make_segment_of("a log", "2026-12-20T10-00-00Z", i,
		    NOON_S - 5 * HOUR_S + i * 2 * HOUR_S);
	ASSERT_OK(
	    timeline_writer_write(file_system_real(),
		scratch_path(&scratch, "2026-12-20T10-00-00Z"), &writer, &err),
	    &err);
	ASSERT_OK(
	    archive_prune(archive, &oldest, NOON_S * 1000, &count, &err), &err);
	CU_ASSERT_EQUAL(count, 1);
	CU_ASSERT_TRUE(has_segment("2026-12-20T10-00-00Z", 2));
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_no_backup_needs_goes),
	    SUITE_CASE(what_follows_on_a_backup_stays_whatever_the_clocks_say),
	    SUITE_CASE(of_a_clusters_log_goes_what_is_older_than_the_backup),
	};

	return suite_run(
	    "archive_folder", cases, SUITE_COUNT(cases), argc, argv);
}
