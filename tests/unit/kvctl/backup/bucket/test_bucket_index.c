#include "kvctl/backup/bucket/bucket_index.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

/* A divided table has two parts, and a name that is not its hash. */
static void
encode_example(bool is_divided, struct buffer *out)
{
	struct bucket_index index = {.order = 1797822007,
	    .position = {.name = "2026-12-21T03-00-07Z",
		.store_id = {0xab, 1},
		.sequence = 6,
		.clock_ms = 1797822006999,
		.applied_index = 8}};
	struct error err;

	ASSERT_OK(bucket_index_add_directory(&index, "shard-0", &err), &err);
	ASSERT_OK(
	    bucket_index_add_file(&index, "shard-0/1.sst", 5000000000, &err),
	    &err);
	ASSERT_OK(bucket_index_add_file(&index, "store", 40, &err), &err);
	s3_sha256_of_bytes(SLICE_EMPTY, index.files[0].sha256);
	s3_sha256_of_bytes(slice_of_string("a"), index.files[1].sha256);
	s3_sha256_of_bytes(is_divided ? slice_of_string("b") : SLICE_EMPTY,
	    index.files[0].name);
	s3_sha256_of_bytes(slice_of_string("a"), index.files[1].name);
	if (is_divided)
		bucket_parts_add(
		    &index.files[0], &(struct bucket_part){0, 7, 0});
	bucket_parts_add(&index.files[0],
	    is_divided ? &(struct bucket_part){7, 4999999993, 2}
		       : &(struct bucket_part){0, 5000000000, 0});
	bucket_parts_add(&index.files[1], &(struct bucket_part){0, 40, 0});
	bucket_index_encode(&index, out);
	bucket_index_deinit(&index);
}

static void
an_index_has_the_specified_bytes_and_decodes(void)
{
	struct bucket_index index;
	struct buffer bytes = {0};
	struct error err;

	encode_example(false, &bytes);
	golden_compare("bucket-index", buffer_slice(&bytes));
	ASSERT_OK(
	    bucket_index_decode(buffer_slice(&bytes), &index, &err), &err);
	CU_ASSERT_EQUAL(index.position.store_id[0], 0xab);
	CU_ASSERT_EQUAL(index.position.sequence, 6);
	CU_ASSERT_EQUAL(index.position.clock_ms, 1797822006999);
	CU_ASSERT_EQUAL(index.position.applied_index, 8);
	CU_ASSERT_EQUAL(bucket_index_measure(&index).bytes, 5000000040);
	bucket_index_deinit(&index);
	buffer_deinit(&bytes);
}

#define NAME "3e23e8160039594a33894f6564e1b1348bbd7a0088d42c4acb73eeaed59c009d"

static void
an_index_with_parts_has_version_2_and_names_its_objects(void)
{
	static const char *const others[] = {NAME, NAME ".0.7.1", NAME ".0.8.0",
	    NAME ".00.7.0", NAME ".0.7", NAME ".0.7.0.0"};
	struct bucket_index index;
	struct buffer bytes = {0};
	struct error err;

	encode_example(true, &bytes);
	golden_compare("bucket-index-2", buffer_slice(&bytes));
	ASSERT_OK(
	    bucket_index_decode(buffer_slice(&bytes), &index, &err), &err);
	CU_ASSERT(bucket_index_has(&index, NAME ".0.7.0"));
	CU_ASSERT(bucket_index_has(&index, NAME ".7.4999999993.2"));
	for (size_t i = 0; i < SUITE_COUNT(others); i++)
		CU_ASSERT(!bucket_index_has(&index, others[i]));
	bucket_index_deinit(&index);
	buffer_deinit(&bytes);
}

static void
a_change_of_any_byte_is_detected(void)
{
	struct bucket_index index;
	struct buffer bytes = {0};
	struct error err;

	encode_example(false, &bytes);
	for (size_t i = 0; i < bytes.end; i++) {
		bytes.data[i] ^= 1;
		CU_ASSERT_EQUAL(
		    bucket_index_decode(buffer_slice(&bytes), &index, &err),
		    STATUS_CORRUPT);
		bytes.data[i] ^= 1;
	}
	buffer_deinit(&bytes);
}

static void
a_path_cannot_leave_the_directory(void)
{
	static const char *const paths[] = {"", "/a", "..", "../a", "a/../../b",
	    "a/", "a//b", "./store", "a\n"};
	struct bucket_index index = {0};
	struct error err;

	for (size_t i = 0; i < SUITE_COUNT(paths); i++)
		CU_ASSERT_EQUAL(
		    bucket_index_add_file(&index, paths[i], 1, &err),
		    STATUS_INVALID);
	bucket_index_deinit(&index);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(an_index_has_the_specified_bytes_and_decodes),
	    SUITE_CASE(an_index_with_parts_has_version_2_and_names_its_objects),
	    SUITE_CASE(a_change_of_any_byte_is_detected),
	    SUITE_CASE(a_path_cannot_leave_the_directory),
	};

	return suite_run("bucket_index", cases, SUITE_COUNT(cases), argc, argv);
}
