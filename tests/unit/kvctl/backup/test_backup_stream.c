#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/file.h"
#include "common/os/path.h"
#include "kvctl/backup/backup_stream.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
write_file(const struct scratch *scratch, const char *name, size_t size)
{
	char path[PATH_BYTES_MAX];
	struct error err;
	uint8_t *bytes = calloc(1, size + 1);

	memset(bytes, 'x', size);
	path_join(path, scratch->path, name);
	ASSERT_OK(
	    file_replace(file_system_real(), path, slice_of(bytes, size), &err),
	    &err);
	free(bytes);
}

static size_t checked_tables;

static enum status
count_table(const char *directory, const char *name, struct error *err)
{
	checked_tables++;
	return STATUS_OK;
}

static enum status
refuse_table(const char *directory, const char *name, struct error *err)
{
	return error_set(err, STATUS_CORRUPT, "%s is damaged", name);
}

static void
tar_reads_the_archive(void)
{
	/* Around the size of a block, and of what is read at a time. */
	static const size_t sizes[] = {0, 1, 511, 512, 513, (1 << 20) + 1};
	struct scratch from;
	struct scratch to;
	struct backup_stream stream = {.from = from.path,
	    .name = "copy",
	    .time_s = 1797821049,
	    .check_table = count_table};
	char command[4 * PATH_BYTES_MAX + 40];
	char archive[PATH_BYTES_MAX];
	struct error err;

	scratch_init(&from);
	scratch_init(&to);
	CU_ASSERT_EQUAL(mkdir(scratch_path(&from, "inner"), 0750), 0);
	for (size_t i = 0; i < SUITE_COUNT(sizes); i++) {
		char name[32];

		snprintf(name, sizeof(name), "inner/%zu.sst", i);
		write_file(&from, name, sizes[i]);
	}
	write_file(&from, "store", 40);
	path_join(archive, to.path, "archive");
	stream.fd = open(archive, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	CU_ASSERT_FATAL(stream.fd >= 0);
	ASSERT_OK(backup_stream_run(&stream, &err), &err);
	close(stream.fd);
	CU_ASSERT_EQUAL(checked_tables, SUITE_COUNT(sizes));
	snprintf(command, sizeof(command),
	    "tar -x -C %s -f %s && diff -r %s %s/copy", to.path, archive,
	    from.path, to.path);
	CU_ASSERT_EQUAL(system(command), 0);
	scratch_deinit(&from);
	scratch_deinit(&to);
}

static void
a_damaged_table_leaves_the_archive_without_its_end(void)
{
	struct scratch from;
	struct scratch to;
	struct backup_stream stream = {
	    .from = from.path, .name = "copy", .check_table = refuse_table};
	struct error err;

	scratch_init(&from);
	scratch_init(&to);
	write_file(&from, "1.sst", 512);
	write_file(&from, "store", 40);
	stream.fd = open(
	    scratch_path(&to, "archive"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	CU_ASSERT_FATAL(stream.fd >= 0);
	CU_ASSERT_EQUAL(backup_stream_run(&stream, &err), STATUS_CORRUPT);
	/* The headers of the directory and the table, and the table. */
	CU_ASSERT_EQUAL(lseek(stream.fd, 0, SEEK_CUR), 3 * 512);
	close(stream.fd);
	scratch_deinit(&from);
	scratch_deinit(&to);
}

static void
a_reader_that_goes_away_is_told(void)
{
	struct scratch from;
	struct backup_stream stream = {.from = from.path, .name = "copy"};
	struct error err;
	int ends[2];

	signal(SIGPIPE, SIG_IGN);
	scratch_init(&from);
	CU_ASSERT_EQUAL_FATAL(pipe(ends), 0);
	close(ends[0]);
	stream.fd = ends[1];
	CU_ASSERT_EQUAL(backup_stream_run(&stream, &err), STATUS_UNAVAILABLE);
	close(ends[1]);
	scratch_deinit(&from);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(tar_reads_the_archive),
	    SUITE_CASE(a_damaged_table_leaves_the_archive_without_its_end),
	    SUITE_CASE(a_reader_that_goes_away_is_told),
	};

	return suite_run(
	    "backup_stream", cases, SUITE_COUNT(cases), argc, argv);
}
