#include <pthread.h>

#include "common/os/file.h"
#include "common/os/progress.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
count_report(void *context)
{
	++*(unsigned *)context;
}

static void *
write_file(void *path)
{
	struct error err;

	CU_ASSERT_EQUAL(
	    file_put(file_system_real(), path, slice_of_string("bytes"), &err),
	    STATUS_OK);
	return NULL;
}

static unsigned
count_reports_of_thread(bool counts_io)
{
	char path[PATH_BYTES_MAX];
	struct scratch scratch;
	unsigned count = 0;
	pthread_t thread;

	scratch_init(&scratch);
	path_join(path, scratch.path, "file");
	progress_listen(count_report, &count);
	progress_count_io(counts_io);
	CU_ASSERT_EQUAL_FATAL(
	    pthread_create(&thread, NULL, write_file, path), 0);
	CU_ASSERT_EQUAL(pthread_join(thread, NULL), 0);
	progress_listen(NULL, NULL);
	scratch_deinit(&scratch);
	return count;
}

static void
file_operations_of_any_thread_count_only_during_a_start(void)
{
	CU_ASSERT_TRUE(count_reports_of_thread(true) > 0);
	CU_ASSERT_EQUAL(count_reports_of_thread(false), 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(file_operations_of_any_thread_count_only_during_a_start),
	};

	return suite_run("progress", cases, SUITE_COUNT(cases), argc, argv);
}
