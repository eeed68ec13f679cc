#include "common/os/file.h"
#include "common/store/store_files.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
put(const struct scratch *scratch, const char *name, const char *text)
{
	char path[PATH_BYTES_MAX];
	struct error err;

	path_join(path, scratch->path, name);
	ASSERT_OK(
	    file_put(file_system_real(), path, slice_of_string(text), &err),
	    &err);
}

static void
names_tell_kind_and_number(void)
{
	char path[PATH_BYTES_MAX];
	uint64_t number;

	store_file_path(path, "j", STORE_SEGMENT_NEXT, 0xab);
	CU_ASSERT_STRING_EQUAL(path, "j/00000000000000ab.next");
	store_file_path(path, "s", STORE_MANIFEST, UINT64_MAX);
	CU_ASSERT_STRING_EQUAL(path, "s/manifest-ffffffffffffffff");
	CU_ASSERT_TRUE(store_file_is(path + 2, STORE_MANIFEST, &number));
	CU_ASSERT_EQUAL(number, UINT64_MAX);
	CU_ASSERT_FALSE(store_file_is(path + 2, STORE_MEMTABLE, &number));
	/* Only the exact format matches: digit count, case, and suffix. */
	CU_ASSERT_FALSE(store_file_is("ab.log", STORE_SEGMENT, &number));
	CU_ASSERT_FALSE(
	    store_file_is("00000000000000AB.log", STORE_SEGMENT, &number));
	CU_ASSERT_FALSE(
	    store_file_is("00000000000000ab.log.new", STORE_SEGMENT, &number));
}

static void
files_of_a_kind_come_in_order(void)
{
	struct scratch scratch;
	struct number_list files;
	char path[PATH_BYTES_MAX];
	struct error err;

	scratch_init(&scratch);
	put(&scratch, "0000000000000010.log", "");
	put(&scratch, "0000000000000002.log", "");
	put(&scratch, "0000000000000003.next", "");
	put(&scratch, "other", "");
	ASSERT_OK(
	    store_files_read(scratch.path, STORE_SEGMENT, &files, &err), &err);
	CU_ASSERT_EQUAL_FATAL(files.count, 2);
	CU_ASSERT_EQUAL(files.numbers[0], 2);
	CU_ASSERT_EQUAL(files.numbers[1], 16);
	number_list_deinit(&files);
	path_join(path, scratch.path, "missing");
	ASSERT_OK(store_files_read(path, STORE_SEGMENT, &files, &err), &err);
	CU_ASSERT_EQUAL(files.count, 0);
	/* A folder that cannot be listed is not taken for an empty one. */
	path_join(path, scratch.path, "other");
	CU_ASSERT_NOT_EQUAL(
	    store_files_read(path, STORE_SEGMENT, &files, &err), STATUS_OK);
	scratch_deinit(&scratch);
}

static void
an_edge_is_read_whole_or_not_at_all(void)
{
	struct scratch scratch;
	char path[PATH_BYTES_MAX];
	char bytes[3];
	uint64_t size;

	scratch_init(&scratch);
	put(&scratch, "file", "abcde");
	path_join(path, scratch.path, "file");
	CU_ASSERT_TRUE(store_file_edge(path, true, bytes, 3, &size));
	CU_ASSERT_EQUAL(memcmp(bytes, "cde", 3), 0);
	CU_ASSERT_EQUAL(size, 5);
	CU_ASSERT_TRUE(store_file_edge(path, false, bytes, 3, &size));
	CU_ASSERT_EQUAL(memcmp(bytes, "abc", 3), 0);
	put(&scratch, "file", "ab");
	CU_ASSERT_FALSE(store_file_edge(path, true, bytes, 3, &size));
	scratch_deinit(&scratch);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(names_tell_kind_and_number),
	    SUITE_CASE(files_of_a_kind_come_in_order),
	    SUITE_CASE(an_edge_is_read_whole_or_not_at_all),
	};

	return suite_run("store_files", cases, SUITE_COUNT(cases), argc, argv);
}
