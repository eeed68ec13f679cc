#include "storaged/tree/release_queue.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/executor/executor.h"
#include "common/os/path.h"
#include "storaged/options/lanes.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define START_MS 1000

struct stage {
	struct file_system fs; /* first */
	struct scratch scratch;
	struct executor *executor;
	struct release_queue queue;
	unsigned closed_count;
	unsigned truncated_count;
};

static int
count_close(struct file_system *fs, int fd)
{
	((struct stage *)fs)->closed_count++;
	return close(fd);
}

static int
count_truncate(struct file_system *fs, int fd, off_t size)
{
	((struct stage *)fs)->truncated_count++;
	/* Otherwise the kernel zeroes pages that a socket may still hold. */
	CU_ASSERT_EQUAL(size % (2 << 20), 0);
	return ftruncate(fd, size);
}

/* Returns how many files were closed so far. */
static unsigned
tick(struct stage *stage, uint64_t now_ms)
{
	release_queue_tick(&stage->queue, stage->executor, now_ms);
	return stage->closed_count;
}

static void
set_up(struct stage *stage)
{
	static const int nice[LANE_COUNT];

	*stage = (struct stage){.fs = *file_system_real()};
	stage->fs.close = count_close;
	stage->fs.ftruncate = count_truncate;
	stage->executor = executor_create(nice, LANE_COUNT);
	scratch_init(&stage->scratch);
	(void)tick(stage, START_MS);
}

static void
tear_down(struct stage *stage)
{
	release_queue_deinit(&stage->queue);
	executor_close(stage->executor);
	scratch_deinit(&stage->scratch);
}

static void
remove_tables(struct stage *stage, unsigned count, off_t size_bytes)
{
	char path[PATH_BYTES_MAX];

	path_join(path, stage->scratch.path, "table");
	while (count-- > 0) {
		int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

		CU_ASSERT_EQUAL(ftruncate(fd, size_bytes), 0);
		close(fd);
		release_queue_add(&stage->queue, &stage->fs, path);
		CU_ASSERT_EQUAL(unlink(path), 0);
	}
}

static void
large_tables_are_closed_one_at_a_time(void)
{
	uint64_t due_ms = START_MS + RELEASE_QUEUE_DELAY_MS;
	struct stage stage;

	set_up(&stage);
	remove_tables(&stage, 1, RELEASE_QUEUE_FILE_BYTES_MIN - 1);
	remove_tables(&stage, 3, RELEASE_QUEUE_FILE_BYTES_MIN);
	CU_ASSERT_EQUAL(tick(&stage, due_ms - 1), 1);
	for (unsigned closed = 2; closed <= 4; closed++) {
		CU_ASSERT_EQUAL(tick(&stage, due_ms), closed);
		due_ms += RELEASE_QUEUE_PAUSE_MS / (stage.queue.count + 1);
		CU_ASSERT_EQUAL(tick(&stage, due_ms - 1), closed);
	}
	CU_ASSERT_EQUAL(stage.queue.count, 0);
	tear_down(&stage);
}

static void
a_short_disk_gets_all_space_at_once(void)
{
	struct stage stage;

	set_up(&stage);
	remove_tables(
	    &stage, RELEASE_QUEUE_FILES_MAX + 1, RELEASE_QUEUE_FILE_BYTES_MIN);
	release_queue_disable(&stage.queue, stage.executor);
	CU_ASSERT_EQUAL(stage.closed_count, RELEASE_QUEUE_FILES_MAX);
	CU_ASSERT_EQUAL(stage.truncated_count, 0);
	remove_tables(&stage, 1, RELEASE_QUEUE_FILE_BYTES_MIN);
	CU_ASSERT_EQUAL(stage.queue.count, 0);
	tear_down(&stage);
}

enum sharing {
	SHARED_BY_NONE,
	SHARED_BY_LINK,
	SHARED_BY_MAPPING
};

/* Returns how often a table of 7 MiB is truncated before it is closed. */
static unsigned
count_steps(enum sharing sharing, bool *is_ext4)
{
	const size_t size_bytes = 7u << 20;
	char path[PATH_BYTES_MAX];
	char backup[PATH_BYTES_MAX];
	void *mapping = NULL;
	struct statfs info;
	struct stage stage;
	int fd;

	set_up(&stage);
	/* The usual folder is in a tmpfs. */
	scratch_deinit(&stage.scratch);
	path_join(stage.scratch.path, "/var/tmp", "kvstore-test-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(stage.scratch.path));
	path_join(path, stage.scratch.path, "table");
	path_join(backup, stage.scratch.path, "backup");
	fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	CU_ASSERT_EQUAL(truncate(path, (off_t)size_bytes), 0);
	*is_ext4 = fstatfs(fd, &info) == 0 && info.f_type == EXT4_SUPER_MAGIC;
	if (sharing == SHARED_BY_LINK)
		CU_ASSERT_EQUAL(link(path, backup), 0);
	if (sharing == SHARED_BY_MAPPING)
		mapping = mmap(NULL, size_bytes, PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	release_queue_add(&stage.queue, &stage.fs, path);
	CU_ASSERT_EQUAL(unlink(path), 0);
	CU_ASSERT_EQUAL(tick(&stage, START_MS + RELEASE_QUEUE_DELAY_MS), 1);
	if (mapping != NULL)
		CU_ASSERT_EQUAL(munmap(mapping, size_bytes), 0);
	tear_down(&stage);
	return stage.truncated_count;
}

static void
only_an_unshared_table_is_freed_in_steps(void)
{
	bool is_ext4;
	unsigned steps = count_steps(SHARED_BY_NONE, &is_ext4);

	CU_ASSERT_EQUAL(steps, is_ext4 ? 3 : 0);
	CU_ASSERT_EQUAL(count_steps(SHARED_BY_LINK, &is_ext4), 0);
	CU_ASSERT_EQUAL(count_steps(SHARED_BY_MAPPING, &is_ext4), 0);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(large_tables_are_closed_one_at_a_time),
	    SUITE_CASE(a_short_disk_gets_all_space_at_once),
	    SUITE_CASE(only_an_unshared_table_is_freed_in_steps),
	};

	return suite_run(
	    "release_queue", cases, SUITE_COUNT(cases), argc, argv);
}
