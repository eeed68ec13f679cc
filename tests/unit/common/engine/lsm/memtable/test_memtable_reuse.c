/* A reader never takes a reused file for the memtable that it held before. */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/codec/checksum.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/memtable/memtable_writer.h"
#include "common/engine/lsm/record/entry.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define ROUNDS 3000

static const uint8_t store_id[16] = "0123456789abcdef";

static struct scratch scratch;
static char path[PATH_BYTES_MAX];
static struct memtable_writer *writer;
static struct memtable_options options;

/* The one entry of a memtable has the memtable's number as its sequence. */
static void
add_entry(void)
{
	struct entry entry = {.key = slice_of_string("key"),
	    .sequence = options.number,
	    .kind = ENTRY_PUT};

	memtable_writer_add(writer, &entry, hash64(entry.key));
}

/* Returns the sequence of that entry, or 0. */
static uint64_t
find_entry(const struct memtable_reader *reader)
{
	struct memtable_query query = {.key = slice_of_string("key"),
	    .hash = hash64(slice_of_string("key")),
	    .sequence_max = UINT64_MAX};
	struct entry entry;
	enum lookup found;
	struct error err;

	if (memtable_reader_get(reader, &query, NULL, &entry, &found, &err) !=
	    STATUS_OK)
		return 0;
	return found == LOOKUP_ABSENT ? 0 : entry.sequence;
}

static void
set_up(void)
{
	struct error err;

	scratch_init(&scratch);
	path_join(path, scratch.path, "memtable");
	options = (struct memtable_options){.number = 1,
	    .store_id = store_id,
	    .first_sequence = 1,
	    .capacity_bytes = MEMTABLE_CAPACITY_BYTES_MIN};
	ASSERT_OK(memtable_writer_create(
		      file_system_real(), path, &options, &writer, &err),
	    &err);
	add_entry();
}

static void
tear_down(void)
{
	memtable_writer_close(writer);
	scratch_deinit(&scratch);
}

/* The name stays, as it seems to a reader that resolved it before a rename. */
static bool
reuse(void)
{
	return memtable_writer_reuse(
	    writer, file_system_real(), path, &options);
}

static bool
can_open(uint64_t number)
{
	struct memtable_reader *reader;
	struct error err;
	enum status status =
	    memtable_reader_open(path, number, store_id, &reader, &err);

	memtable_reader_close(reader);
	return status == STATUS_OK;
}

static void
a_mapped_or_open_file_is_not_reused(void)
{
	struct memtable_reader *reader;
	struct file *file;
	struct error err;

	set_up();
	ASSERT_OK(memtable_reader_open(path, 1, store_id, &reader, &err), &err);
	memtable_writer_retire(writer);
	options.number = 2;
	CU_ASSERT_FALSE_FATAL(reuse());
	CU_ASSERT_EQUAL(find_entry(reader), 1);
	memtable_reader_close(reader);
	ASSERT_OK(file_open(file_system_real(), path, &file, &err), &err);
	CU_ASSERT_FALSE_FATAL(reuse());
	file_close(file);
	CU_ASSERT_TRUE(reuse());
	tear_down();
}

static void
a_late_reader_cannot_open_the_old_memtable(void)
{
	set_up();
	memtable_writer_retire(writer);
	CU_ASSERT_FALSE(can_open(1));
	options.number = 2;
	CU_ASSERT_TRUE_FATAL(reuse());
	CU_ASSERT_FALSE(can_open(1));
	CU_ASSERT_TRUE(can_open(2));
	CU_ASSERT_EQUAL(find_entry(memtable_writer_reader(writer)), 0);
	CU_ASSERT_EQUAL(memtable_writer_stats(writer)->used_bytes, 0);
	tear_down();
}

/* In a child process: 0 if the file is kept, 1 if reused, 2 if not mounted. */
static int
reuse_on_overlay(void)
{
	static const char *const names[] = {"lower", "upper", "work", "both"};
	struct memtable_reader *reader;
	struct error err;

	CHECK(chdir(scratch.path) == 0);
	for (size_t i = 0; i < SUITE_COUNT(names); i++)
		CHECK(mkdir(names[i], 0700) == 0);
	if (unshare(CLONE_NEWNS) != 0 ||
	    mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
	    mount("none", "both", "overlay", 0,
		"lowerdir=lower,upperdir=upper,workdir=work") != 0)
		return 2;
	path_join(path, "both", "memtable");
	CHECK(memtable_writer_create(file_system_real(), path, &options,
		  &writer, &err) == STATUS_OK);
	CHECK(memtable_reader_open(path, 1, store_id, &reader, &err) ==
	    STATUS_OK);
	memtable_writer_retire(writer);
	return reuse();
}

/* That is the root file system of a container. */
static void
a_mapped_file_on_overlayfs_is_not_reused(void)
{
	pid_t child;
	int state;

	set_up();
	child = fork();
	CU_ASSERT_TRUE_FATAL(child >= 0);
	if (child == 0)
		_exit(reuse_on_overlay());
	CU_ASSERT_EQUAL_FATAL(waitpid(child, &state, 0), child);
	CU_ASSERT_TRUE(WIFEXITED(state) && WEXITSTATUS(state) != 1);
	if (WEXITSTATUS(state) == 2)
		printf("skipped: cannot mount an overlayfs\n");
	tear_down();
}

struct race {
	_Atomic uint64_t published; /* a memtable's number; 0 ends the race */
	uint64_t wrong_count;
};

static void *
open_repeatedly(void *context)
{
	struct race *race = context;
	uint64_t number;

	while ((number = race->published) != 0) {
		struct memtable_reader *reader;
		struct error err;

		if (memtable_reader_open(
			path, number, store_id, &reader, &err) == STATUS_OK)
			race->wrong_count += find_entry(reader) != number;
		memtable_reader_close(reader);
		sched_yield();
	}
	return NULL;
}

/* An open() during the writer's lease also sends a signal to this process. */
static void
readers_that_race_with_reuse_see_their_own_memtable(void)
{
	struct race race = {.published = 1};
	pthread_t thread;

	set_up();
	CU_ASSERT_EQUAL_FATAL(
	    pthread_create(&thread, NULL, open_repeatedly, &race), 0);
	while (options.number++ < ROUNDS) {
		memtable_writer_retire(writer);
		while (!reuse())
			sched_yield();
		add_entry();
		race.published = options.number;
	}
	race.published = 0;
	CU_ASSERT_EQUAL(pthread_join(thread, NULL), 0);
	CU_ASSERT_EQUAL(race.wrong_count, 0);
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_mapped_or_open_file_is_not_reused),
	    SUITE_CASE(a_late_reader_cannot_open_the_old_memtable),
	    SUITE_CASE(a_mapped_file_on_overlayfs_is_not_reused),
	    SUITE_CASE(readers_that_race_with_reuse_see_their_own_memtable),
	};

	if (!scratch_has_leases()) {
		printf("skipped: no tmpfs with file leases\n");
		return 0;
	}
	return suite_run(
	    "memtable_reuse", cases, SUITE_COUNT(cases), argc, argv);
}
