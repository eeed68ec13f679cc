#include "common/os/owner_files.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/owner.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

#define USER 12345
#define GROUP 12346

static struct scratch scratch;

static void
make(const char *name, mode_t mode)
{
	int fd = open(scratch_path(&scratch, name), O_RDWR | O_CREAT, 0600);

	CU_ASSERT_FATAL(fd >= 0);
	CU_ASSERT_EQUAL_FATAL(fchmod(fd, mode), 0);
	close(fd);
}

static void
make_folder(const char *name)
{
	const char *path = scratch_path(&scratch, name);

	CU_ASSERT_EQUAL_FATAL(mkdir(path, 0700), 0);
	CU_ASSERT_EQUAL_FATAL(chmod(path, 0750), 0);
}

static bool
is_given(const char *name)
{
	struct stat info;

	CU_ASSERT_EQUAL_FATAL(lstat(scratch_path(&scratch, name), &info), 0);
	return info.st_uid == USER && info.st_gid == GROUP;
}

static void
what_a_server_has_made_is_given_and_nothing_else(void)
{
	char outside[PATH_BYTES_MAX];
	FILE *key;

	scratch_init(&scratch);
	make_folder("data");
	make_folder("data/shard-0");
	make_folder("data/shard-0/tables");
	make("data/store", 0640);
	make("data/shard-0/tables/1", 0640);
	make("data/secret", 0600);
	make("data/another's", 0640);
	CU_ASSERT_EQUAL(
	    chown(scratch_path(&scratch, "data/another's"), 7, 0), 0);
	make("data/last-password", 0600);
	make("data/cluster-key", 0600);
	key = fopen(scratch_path(&scratch, "data/cluster-key"), "w");
	CU_ASSERT_TRUE(fputs("kvckey1\n", key) >= 0 && fclose(key) == 0);
	make("outside", 0640);
	snprintf(
	    outside, sizeof(outside), "%s", scratch_path(&scratch, "outside"));
	CU_ASSERT_EQUAL(
	    symlink(outside, scratch_path(&scratch, "data/link")), 0);
	owner_files_give(scratch_path(&scratch, "data"), USER, GROUP);
	CU_ASSERT_TRUE(is_given("data/store"));
	CU_ASSERT_TRUE(is_given("data/shard-0"));
	CU_ASSERT_TRUE(is_given("data/shard-0/tables"));
	CU_ASSERT_TRUE(is_given("data/shard-0/tables/1"));
	CU_ASSERT_FALSE(is_given("data"));
	CU_ASSERT_FALSE(is_given("data/secret"));
	CU_ASSERT_FALSE(is_given("data/last-password"));
	CU_ASSERT_TRUE(is_given("data/cluster-key"));
	CU_ASSERT_FALSE(is_given("data/another's"));
	CU_ASSERT_FALSE(is_given("data/link"));
	CU_ASSERT_FALSE(is_given("outside"));
	scratch_deinit(&scratch);
}

static void
a_private_store_is_given_but_no_other_private_file(void)
{
	static const char *const folders[] = {"set", "set/keys", "set/data",
	    "set/data/shard-0", "set/data/shard-0/tables"};

	scratch_init(&scratch);
	for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++)
		CU_ASSERT_EQUAL(
		    mkdir(scratch_path(&scratch, folders[i]), 0700), 0);
	make("set/store", 0600);
	make("set/keys/secret", 0600);
	make("set/data/store", 0600);
	make("set/data/shard-0/tables/1", 0600);
	owner_files_give(scratch_path(&scratch, "set"), USER, GROUP);
	CU_ASSERT_TRUE(is_given("set/data"));
	CU_ASSERT_TRUE(is_given("set/data/store"));
	CU_ASSERT_TRUE(is_given("set/data/shard-0/tables/1"));
	CU_ASSERT_FALSE(is_given("set/store"));
	CU_ASSERT_FALSE(is_given("set/keys"));
	CU_ASSERT_FALSE(is_given("set/keys/secret"));
	scratch_deinit(&scratch);
}

static void
a_new_folder_belongs_to_whom_that_around_it_does(void)
{
	char source[PATH_BYTES_MAX];
	struct error err;

	scratch_init(&scratch);
	make_folder("root's");
	make_folder("root's/new");
	make_folder("source");
	make_folder("home");
	make_folder("home/new");
	snprintf(
	    source, sizeof(source), "%s", scratch_path(&scratch, "source"));
	CU_ASSERT_EQUAL(chown(source, USER, GROUP), 0);
	CU_ASSERT_EQUAL(chown(scratch_path(&scratch, "home"), USER, GROUP), 0);
	ASSERT_OK(
	    owner_give(scratch_path(&scratch, "home/new"), NULL, &err), &err);
	CU_ASSERT_TRUE(is_given("home/new"));
	ASSERT_OK(
	    owner_give(scratch_path(&scratch, "root's/new"), NULL, &err), &err);
	CU_ASSERT_FALSE(is_given("root's/new"));
	ASSERT_OK(
	    owner_give(scratch_path(&scratch, "root's/new"), source, &err),
	    &err);
	CU_ASSERT_TRUE(is_given("root's/new"));
	/* A directory that already has a non-root owner keeps it. */
	CU_ASSERT_EQUAL(chown(scratch_path(&scratch, "root's"), 7, 7), 0);
	ASSERT_OK(
	    owner_give(scratch_path(&scratch, "root's/new"), NULL, &err), &err);
	CU_ASSERT_TRUE(is_given("root's/new"));
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(what_a_server_has_made_is_given_and_nothing_else),
	    SUITE_CASE(a_private_store_is_given_but_no_other_private_file),
	    SUITE_CASE(a_new_folder_belongs_to_whom_that_around_it_does),
	};

	if (geteuid() != 0) {
		printf("NOT RUN: only root can give files away\n");
		return 0;
	}
	return suite_run("owner_files", cases, SUITE_COUNT(cases), argc, argv);
}
