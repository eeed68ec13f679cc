#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/os/file.h"
#include "storaged/backup/backup_copy.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define TABLE_BYTES 3000u

/* Only their last bytes, the footer, are looked at. */
static void
write_table(const char *folder, const char *name, uint8_t end)
{
	uint8_t bytes[TABLE_BYTES] = {1, 2, 3};
	char path[PATH_BYTES_MAX];
	struct error err;

	memset(bytes + TABLE_BYTES - 100, end, 100);
	path_join(path, folder, name);
	ASSERT_OK(file_replace(file_system_real(), path,
		      slice_of(bytes, sizeof(bytes)), &err),
	    &err);
}

static nlink_t
count_links(const char *folder, const char *name)
{
	char path[PATH_BYTES_MAX];
	struct stat info;

	path_join(path, folder, name);
	CU_ASSERT_EQUAL_FATAL(stat(path, &info), 0);
	CU_ASSERT_EQUAL(info.st_size, TABLE_BYTES);
	return info.st_nlink;
}

static void
equal_tables_are_linked_and_others_copied(void)
{
	struct scratch from;
	struct scratch base;
	struct scratch to;
	struct backup_copy copy = {
	    .from = from.path, .to = to.path, .base = base.path};
	struct error err;

	scratch_init(&from);
	scratch_init(&base);
	scratch_init(&to);
	write_table(from.path, "a.sst", 1);
	write_table(base.path, "a.sst", 1);
	/* Another store's table may have the same number. */
	write_table(from.path, "b.sst", 1);
	write_table(base.path, "b.sst", 2);
	write_table(from.path, "c.sst", 1);
	/* Files other than tables may change. */
	write_table(from.path, "current", 1);
	write_table(base.path, "current", 1);
	ASSERT_OK(backup_copy_run(&copy, &err), &err);
	CU_ASSERT_EQUAL(copy.table_count, 3);
	CU_ASSERT_EQUAL(copy.bytes, 4 * TABLE_BYTES);
	CU_ASSERT_EQUAL(copy.copied_bytes, 3 * TABLE_BYTES);
	CU_ASSERT_EQUAL(count_links(to.path, "a.sst"), 2);
	CU_ASSERT_EQUAL(count_links(to.path, "b.sst"), 1);
	CU_ASSERT_EQUAL(count_links(to.path, "c.sst"), 1);
	CU_ASSERT_EQUAL(count_links(to.path, "current"), 1);
	/* Nothing is written over. */
	CU_ASSERT_EQUAL(backup_copy_run(&copy, &err), STATUS_CONFLICT);
	scratch_deinit(&from);
	scratch_deinit(&base);
	scratch_deinit(&to);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(equal_tables_are_linked_and_others_copied),
	};

	return suite_run("backup_copy", cases, SUITE_COUNT(cases), argc, argv);
}
