/* A client over a directory behaves as one over a bucket. */
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/check.h"
#include "common/os/file.h"
#include "kvctl/backup/s3/age/age_stream.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/backup/s3/s3_encryption.h"
#include "kvctl/backup/s3/s3_stored.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

/* More than one piece of file_pass(), and no whole number of chunks. */
#define CONTENT_BYTES ((size_t)(2 << 20) + 77)
#define SECRET_KEY        \
	AGE_SECRET_PREFIX \
	"1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"

static uint8_t content[CONTENT_BYTES];
static struct scratch scratch;
static struct s3_client *client;
static struct error err;

static void
write_file(const char *key, struct slice bytes)
{
	char path[PATH_BYTES_MAX];

	path_join(path, scratch.path, key);
	for (char *slash = path + strlen(scratch.path);
	     (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		CHECK(directory_create(file_system_real(), path, 0700, &err) ==
		    STATUS_OK);
	}
	CHECK(file_put(file_system_real(), path, bytes, &err) == STATUS_OK);
}

/* No setting of AWS is read, so a wrong one does no harm. */
static void
set_up(bool has_key)
{
	scratch_init(&scratch);
	CHECK(clearenv() == 0);
	CHECK(setenv("AWS_MAX_ATTEMPTS", "wrong", 1) == 0);
	if (has_key) {
		write_file("key", slice_of_string(SECRET_KEY));
		CHECK(setenv(S3_KEY_FILE_VARIABLE,
			  scratch_path(&scratch, "key"), 1) == 0);
	}
	CHECK(s3_client_open_directory(
		  scratch_path(&scratch, ""), &client, &err) == STATUS_OK);
	for (size_t i = 0; i < CONTENT_BYTES; i++)
		content[i] = (uint8_t)(i % 251);
}

static void
tear_down(void)
{
	s3_client_close(client);
	scratch_deinit(&scratch);
}

/* Returns "KEY:SIZE " for each object, and "..." if more follow. */
static const char *
listed(const char *prefix, enum s3_depth depth, const char *after,
    size_t count_max)
{
	const struct s3_list_range range = {depth, after, count_max};
	static char text[256];
	struct s3_listing listing;
	size_t size = 0;

	if (s3_list_range(client, prefix, &range, &listing, &err) != STATUS_OK)
		return "failed";
	for (size_t i = 0; i < listing.count; i++)
		size +=
		    (size_t)snprintf(text + size, sizeof(text) - size, "%s:%d ",
			listing.objects[i].key, (int)listing.objects[i].size);
	snprintf(text + size, sizeof(text) - size, "%s",
	    listing.has_more ? "..." : "");
	s3_listing_deinit(&listing);
	return text;
}

static void
listings_are_sorted_by_whole_keys(void)
{
	set_up(false);
	write_file("a/b/c", slice_of_string("123"));
	write_file("a/d", SLICE_EMPTY);
	write_file("a-", slice_of_string("1"));
	write_file("a0", slice_of_string("12"));
	CU_ASSERT_STRING_EQUAL(s3_client_url(client), scratch.path);
	CU_ASSERT_STRING_EQUAL(
	    listed("", S3_RECURSIVE, NULL, 0), "a-:1 a/b/c:3 a/d:0 a0:2 ");
	CU_ASSERT_STRING_EQUAL(
	    listed("", S3_ONE_LEVEL, NULL, 0), "a-:1 a/:0 a0:2 ");
	CU_ASSERT_STRING_EQUAL(
	    listed("a/", S3_ONE_LEVEL, NULL, 0), "b/:0 d:0 ");
	CU_ASSERT_STRING_EQUAL(
	    listed("", S3_RECURSIVE, "a-", 2), "a/b/c:3 a/d:0 ...");
	CU_ASSERT_STRING_EQUAL(listed("a/", S3_RECURSIVE, "b/c", 1), "d:0 ");
	CU_ASSERT_STRING_EQUAL(listed("missing/", S3_RECURSIVE, NULL, 0), "");
	CU_ASSERT_STRING_EQUAL(listed("a0/", S3_RECURSIVE, NULL, 0), "");
	tear_down();
}

static void
only_files_and_links_to_them_are_objects(void)
{
	struct buffer bytes = {0};

	set_up(false);
	write_file("a/b", slice_of_string("123"));
	CHECK(symlink("a", scratch_path(&scratch, "link")) == 0);
	CHECK(symlink("nothing", scratch_path(&scratch, "broken")) == 0);
	CHECK(mkfifo(scratch_path(&scratch, "pipe"), 0600) == 0);
	CU_ASSERT_STRING_EQUAL(
	    listed("", S3_RECURSIVE, NULL, 0), "a/b:3 link/b:3 ");
	ASSERT_OK(s3_get(client, "link/b", 3, &bytes, &err), &err);
	CU_ASSERT(slice_equal(buffer_slice(&bytes), slice_of_string("123")));
	CU_ASSERT(s3_get(client, "a/b", 2, &bytes, &err) == STATUS_CORRUPT);
	CU_ASSERT(s3_get(client, "a", 9, &bytes, &err) == STATUS_NOT_FOUND);
	CU_ASSERT(s3_get(client, "a/b/c", 9, &bytes, &err) == STATUS_NOT_FOUND);
	CU_ASSERT(s3_get(client, "pipe", 9, &bytes, &err) == STATUS_NOT_FOUND);
	CHECK(symlink(".", scratch_path(&scratch, "loop")) == 0);
	CU_ASSERT_STRING_EQUAL(listed("", S3_RECURSIVE, NULL, 0), "failed");
	buffer_deinit(&bytes);
	tear_down();
}

static void
nothing_is_written_or_deleted(void)
{
	struct s3_payload payload;

	set_up(false);
	write_file("a", slice_of_string("1"));
	s3_payload_of_bytes(slice_of_string("12"), &payload);
	CU_ASSERT(s3_put(client, "a", &payload, &err) == STATUS_INVALID);
	CU_ASSERT(s3_put(client, "b", &payload, &err) == STATUS_INVALID);
	CU_ASSERT(s3_delete(client, "a", &err) == STATUS_INVALID);
	CU_ASSERT_STRING_EQUAL(listed("", S3_RECURSIVE, NULL, 0), "a:1 ");
	tear_down();
}

static bool
count_bytes(void *context, uint64_t bytes)
{
	atomic_fetch_add((_Atomic uint64_t *)context, bytes);
	return true;
}

static bool
cancel(void *context, uint64_t bytes)
{
	return false;
}

/* Downloads "object" to a file that has its first `present` bytes. */
static enum status
resume_download(
    void *context, struct s3_client *own, size_t present, struct error *problem)
{
	struct s3_download download = {
	    .size = CONTENT_BYTES, .present_bytes = present};
	struct file_system *fs = file_system_real();
	char path[PATH_BYTES_MAX + 32];
	struct buffer bytes = {0};
	enum status status;

	snprintf(path, sizeof(path), "%s/copy-%zu", scratch.path, present);
	CHECK(file_create(fs, path, &download.file, problem) == STATUS_OK);
	CHECK(file_write_at(download.file, 0, slice_of(content, present),
		  problem) == STATUS_OK);
	status = s3_get_rest(own, "object", &download, problem);
	file_close(download.file);
	if (status == STATUS_OK)
		status = file_read_whole(fs, path, SIZE_MAX, &bytes, problem);
	if (status == STATUS_OK &&
	    !slice_equal(
		buffer_slice(&bytes), slice_of(content, CONTENT_BYTES)))
		status = error_set(problem, STATUS_IO, "%.200s differs", path);
	buffer_deinit(&bytes);
	return status;
}

static void
downloads_resume_and_are_observed(void)
{
	_Atomic uint64_t bytes = 0;

	set_up(false);
	write_file("object", slice_of(content, CONTENT_BYTES));
	(void)s3_client_observe(
	    client, (struct s3_observer){count_bytes, &bytes});
	ASSERT_OK(resume_download(NULL, client, 1000, &err), &err);
	CU_ASSERT_EQUAL(atomic_exchange(&bytes, 0), CONTENT_BYTES - 1000);
	ASSERT_OK(s3_parallel(client, 5, resume_download, NULL, &err), &err);
	CU_ASSERT_EQUAL(bytes, 5 * CONTENT_BYTES - (1 + 2 + 3 + 4));
	write_file("object", slice_of(content, 500));
	CU_ASSERT(resume_download(NULL, client, 1000, &err) == STATUS_CORRUPT);
	(void)s3_client_observe(client, (struct s3_observer){cancel, NULL});
	CU_ASSERT(resume_download(NULL, client, 0, &err) == STATUS_SHUTDOWN);
	CU_ASSERT_STRING_EQUAL(listed("", S3_RECURSIVE, NULL, 0), "failed");
	tear_down();
}

static enum status
read_content(void *context, uint64_t offset, size_t size, struct buffer *out,
    struct error *problem)
{
	buffer_append_slice(out, slice_of(content + offset, size));
	return STATUS_OK;
}

static void
objects_are_decrypted(void)
{
	struct age_encryptor encryptor = {
	    .source = read_content, .plain_size = CONTENT_BYTES};
	struct buffer bytes = {0};
	uint64_t size;

	set_up(true);
	size = age_encryptor_start(
	    &encryptor, &s3_client_encryption(client)->recipients);
	ASSERT_OK(age_encryptor_read(&encryptor, 0, size, &bytes, &err), &err);
	age_encryptor_deinit(&encryptor);
	write_file("object", buffer_slice(&bytes));
	ASSERT_OK(s3_get(client, "object", CONTENT_BYTES, &bytes, &err), &err);
	CU_ASSERT(slice_equal(
	    buffer_slice(&bytes), slice_of(content, CONTENT_BYTES)));
	ASSERT_OK(resume_download(NULL, client, 0, &err), &err);
	ASSERT_OK(resume_download(NULL, client, 200000, &err), &err);
	ASSERT_OK(resume_download(NULL, client, CONTENT_BYTES, &err), &err);
	CU_ASSERT(s3_get(client, "key", 999, &bytes, &err) == STATUS_VERSION);
	buffer_deinit(&bytes);
	tear_down();
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(listings_are_sorted_by_whole_keys),
	    SUITE_CASE(only_files_and_links_to_them_are_objects),
	    SUITE_CASE(nothing_is_written_or_deleted),
	    SUITE_CASE(downloads_resume_and_are_observed),
	    SUITE_CASE(objects_are_decrypted),
	};

	return suite_run("s3_directory", cases, SUITE_COUNT(cases), argc, argv);
}
