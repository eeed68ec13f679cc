#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/mem.h"
#include "common/os/file.h"
#include "common/os/small_file.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static void
replaced_file_has_the_new_content_and_no_leftover(void)
{
	struct file_system *fs = file_system_real();
	struct scratch scratch;
	struct buffer content = {0};
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(file_replace(fs, scratch_path(&scratch, "a"),
		      slice_of_string("one"), &err),
	    &err);
	ASSERT_OK(file_replace(fs, scratch_path(&scratch, "a"),
		      slice_of_string("two!"), &err),
	    &err);
	ASSERT_OK(
	    file_read_whole(fs, scratch_path(&scratch, "a"), 4, &content, &err),
	    &err);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&content), slice_of_string("two!")));
	CU_ASSERT_FALSE(path_exists(scratch_path(&scratch, "a.new")));
	CU_ASSERT_EQUAL(
	    file_read_whole(fs, scratch_path(&scratch, "a"), 3, &content, &err),
	    STATUS_INVALID);
	buffer_deinit(&content);
	scratch_deinit(&scratch);
}

static void
missing_file_is_not_found_and_removing_it_is_fine(void)
{
	struct file_system *fs = file_system_real();
	struct scratch scratch;
	struct file *file;
	struct error err;

	scratch_init(&scratch);
	CU_ASSERT_EQUAL(
	    file_open(fs, scratch_path(&scratch, "no"), &file, &err),
	    STATUS_NOT_FOUND);
	CU_ASSERT_PTR_NULL(file);
	CU_ASSERT_PTR_NOT_NULL(strstr(err.text, scratch.path));
	ASSERT_OK(path_remove(fs, scratch_path(&scratch, "no"), &err), &err);
	scratch_deinit(&scratch);
}

/* As on vfat, exFAT, and some network mounts. */
static int
refuse_link(struct file_system *fs, const char *from, const char *to)
{
	errno = EPERM;
	return -1;
}

static void
a_second_name_is_a_copy_where_there_are_no_links(void)
{
	struct file_system poor = *file_system_real();
	struct buffer bytes = {0};
	struct buffer copied = {0};
	struct scratch scratch;
	char from[PATH_BYTES_MAX];
	const char *to;
	struct error err;

	poor.link = refuse_link;
	scratch_init(&scratch);
	snprintf(from, sizeof(from), "%s", scratch_path(&scratch, "from"));
	to = scratch_path(&scratch, "to");
	/* The second size is a multiple of what is copied at once. */
	for (size_t size = 0; size <= 2 << 20; size += 1 << 20) {
		buffer_clear(&bytes, SIZE_MAX);
		memset(buffer_reserve(&bytes, size + 1), 'x', size + 1);
		buffer_commit(&bytes, size == 1 << 20 ? size : size + 1);
		ASSERT_OK(file_replace(&poor, from, buffer_slice(&bytes), &err),
		    &err);
		ASSERT_OK(file_link(&poor, from, to, &err), &err);
		buffer_clear(&copied, SIZE_MAX);
		ASSERT_OK(
		    file_read_whole(&poor, to, 3 << 20, &copied, &err), &err);
		CU_ASSERT(
		    slice_equal(buffer_slice(&bytes), buffer_slice(&copied)));
		CU_ASSERT_EQUAL(
		    file_link(&poor, from, to, &err), STATUS_CONFLICT);
		ASSERT_OK(path_remove(&poor, to, &err), &err);
	}
	buffer_deinit(&bytes);
	buffer_deinit(&copied);
	scratch_deinit(&scratch);
}

/* Linux refuses to sync a folder of /proc. */
static void
a_folder_that_cannot_be_synced_alone_is_synced_all_the_same(void)
{
	struct error err;

	ASSERT_OK(directory_sync(file_system_real(), "/proc", &err), &err);
}

static void
second_lock_is_busy_until_the_first_is_closed(void)
{
	struct file_system *fs = file_system_real();
	struct scratch scratch;
	struct file *one;
	struct file *two;
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(
	    file_create(fs, scratch_path(&scratch, "lock"), &one, &err), &err);
	ASSERT_OK(
	    file_open(fs, scratch_path(&scratch, "lock"), &two, &err), &err);
	ASSERT_OK(file_lock(one, &err), &err);
	CU_ASSERT_EQUAL(file_lock(two, &err), STATUS_BUSY);
	file_close(one);
	ASSERT_OK(file_lock(two, &err), &err);
	file_close(two);
	scratch_deinit(&scratch);
}

static void
pages_left_come_back_with_what_was_written(void)
{
	enum {
		SIZE = 64 << 10
	};
	struct file_system *fs = file_system_real();
	struct buffer content = {0};
	struct scratch scratch;
	struct file *file;
	struct error err;
	void *mapping;

	scratch_init(&scratch);
	ASSERT_OK(
	    file_create(fs, scratch_path(&scratch, "m"), &file, &err), &err);
	ASSERT_OK(file_allocate(file, SIZE, &err), &err);
	ASSERT_OK(file_map(file, SIZE, true, &mapping, &err), &err);
	memset(mapping, 'a', SIZE);
	file_leave_pages(mapping, SIZE / 2);
	CU_ASSERT_EQUAL(((uint8_t *)mapping)[SIZE / 2 - 1], 'a');
	file_leave_pages(mapping, SIZE);
	ASSERT_OK(file_read_whole(
		      fs, scratch_path(&scratch, "m"), SIZE, &content, &err),
	    &err);
	CU_ASSERT_EQUAL(buffer_size(&content), SIZE);
	for (size_t i = 0; i < SIZE; i++)
		CU_ASSERT_EQUAL_FATAL(content.data[i], 'a');
	buffer_deinit(&content);
	file_unmap(mapping, SIZE);
	file_close(file);
	scratch_deinit(&scratch);
}

static void
new_mapping_is_zeroes_whose_space_is_reserved(void)
{
	enum {
		SIZE = (5 << 20) + 4096 /* two huge pages and more */
	};
	struct file_system *fs = file_system_real();
	struct scratch scratch;
	struct file *file;
	struct error err;
	struct stat stat;
	uint8_t bytes[2] = {0};
	size_t got;
	void *mapping;

	scratch_init(&scratch);
	ASSERT_OK(
	    file_create(fs, scratch_path(&scratch, "n"), &file, &err), &err);
	ASSERT_OK(file_map_new(file, SIZE, &mapping, &err), &err);
	for (size_t i = 0; i < SIZE; i++)
		CU_ASSERT_EQUAL_FATAL(((uint8_t *)mapping)[i], 0);
	CU_ASSERT_EQUAL(fstat(file_descriptor(file), &stat), 0);
	CU_ASSERT_EQUAL(stat.st_size, SIZE);
	CU_ASSERT(stat.st_blocks * 512 >= SIZE);
	memset((uint8_t *)mapping + SIZE - 2, 'a', 2);
	ASSERT_OK(file_read_at(file, SIZE - 2, bytes, 2, &got, &err), &err);
	CU_ASSERT_EQUAL(got, 2);
	CU_ASSERT_EQUAL(memcmp(bytes, "aa", 2), 0);
	file_unmap(mapping, SIZE);
	file_close(file);
	scratch_deinit(&scratch);
}

static void
direct_read_ends_within_a_page(void)
{
	enum {
		SIZE = FILE_DIRECT_ALIGN + 3,
		ROOM = 4 * FILE_DIRECT_ALIGN
	};
	struct file_system *fs = file_system_real();
	uint8_t *bytes = file_direct_memory(ROOM);
	struct scratch scratch;
	struct file *file;
	struct error err;
	size_t got;

	scratch_init(&scratch);
	memset(bytes, 'a', SIZE);
	ASSERT_OK(file_replace(fs, scratch_path(&scratch, "a"),
		      slice_of(bytes, SIZE), &err),
	    &err);
	memset(bytes, 0, ROOM);
	ASSERT_OK(
	    file_open(fs, scratch_path(&scratch, "a"), &file, &err), &err);
	ASSERT_OK(file_read_direct(file, 0, bytes, ROOM, &got, &err), &err);
	CU_ASSERT_EQUAL(got, SIZE);
	CU_ASSERT_EQUAL(bytes[SIZE - 1], 'a');
	file_close(file);
	mem_free(bytes);
	scratch_deinit(&scratch);
}

static void
text_of_a_file_without_a_size_is_its_beginning(void)
{
	char text[6];

	small_file_text("/proc/self", "status", text, sizeof(text));
	CU_ASSERT_STRING_EQUAL(text, "Name:");
	small_file_text("/proc/self", "nothing", text, sizeof(text));
	CU_ASSERT_STRING_EQUAL(text, "");
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(replaced_file_has_the_new_content_and_no_leftover),
	    SUITE_CASE(missing_file_is_not_found_and_removing_it_is_fine),
	    SUITE_CASE(a_second_name_is_a_copy_where_there_are_no_links),
	    SUITE_CASE(
		a_folder_that_cannot_be_synced_alone_is_synced_all_the_same),
	    SUITE_CASE(second_lock_is_busy_until_the_first_is_closed),
	    SUITE_CASE(pages_left_come_back_with_what_was_written),
	    SUITE_CASE(new_mapping_is_zeroes_whose_space_is_reserved),
	    SUITE_CASE(direct_read_ends_within_a_page),
	    SUITE_CASE(text_of_a_file_without_a_size_is_its_beginning),
	};

	return suite_run("file", cases, SUITE_COUNT(cases), argc, argv);
}
