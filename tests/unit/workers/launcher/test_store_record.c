#include "common/os/file.h"
#include "workers/launcher/file_digest.h"
#include "workers/launcher/store_record.h"
#include "tests/support/suite.h"

static void
read_golden_record(struct buffer *out)
{
	struct error err;

	ASSERT_OK(file_read_whole(file_system_real(),
		      "tests/golden/redis-image-1", 4096, out, &err),
	    &err);
}

static void
golden_record_is_decoded_and_encoded(void)
{
	struct store_record record = {0};
	struct buffer golden = {0};
	struct buffer text = {0};
	struct error err;

	read_golden_record(&golden);
	ASSERT_OK(
	    store_record_decode(buffer_slice(&golden), &record, &err), &err);
	CU_ASSERT_TRUE(record.may_be_opened);
	CU_ASSERT_EQUAL(record.sources[SOURCE_RDB].digest, 0x0123456789abcdef);
	CU_ASSERT_EQUAL(record.rules, 0xff);
	store_record_encode(&record, &text);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&text), buffer_slice(&golden)));
	store_record_deinit(&record);
	buffer_deinit(&golden);
	buffer_deinit(&text);
}

static void
optional_lines_are_decoded_and_encoded(void)
{
	struct store_record record = {0};
	struct buffer expected = {0};
	struct buffer text = {0};
	struct error err;

	read_golden_record(&expected);
	buffer_printf(&expected,
	    "birth 0000000000000102\nsaved 00000000000000ab\n"
	    "events\ndenials -FLUSHALL -keys \nseen 0000000000000304\n");
	ASSERT_OK(
	    store_record_decode(buffer_slice(&expected), &record, &err), &err);
	CU_ASSERT_EQUAL(record.birth_ns, 0x102);
	CU_ASSERT_EQUAL(record.saved_users, 0xab);
	CU_ASSERT_EQUAL(record.seen_ns, 0x304);
	CU_ASSERT_TRUE(record.has_events);
	CU_ASSERT_TRUE(slice_equal(buffer_slice(&record.denials),
	    slice_of_string("-FLUSHALL -keys ")));
	store_record_encode(&record, &text);
	CU_ASSERT_TRUE(
	    slice_equal(buffer_slice(&text), buffer_slice(&expected)));
	store_record_deinit(&record);
	buffer_deinit(&expected);
	buffer_deinit(&text);
}

static void
truncated_record_is_refused(void)
{
	struct buffer golden = {0};
	struct error err;

	read_golden_record(&golden);
	for (size_t size = 0; size < buffer_size(&golden); size++) {
		struct store_record record = {0};

		CU_ASSERT_EQUAL(store_record_decode(
				    slice_of(golden.data, size), &record, &err),
		    STATUS_CORRUPT);
		store_record_deinit(&record);
	}
	buffer_deinit(&golden);
}

/* Records hold digests, so a later release must compute the same ones. */
static void
digest_of_a_golden_file_is_stable(void)
{
	struct file_digest digest;
	struct error err;

	ASSERT_OK(file_digest_read(
		      "tests/golden/redis/version-11.rdb", &digest, &err),
	    &err);
	CU_ASSERT_TRUE(digest.is_rdb);
	CU_ASSERT_EQUAL(digest.sum, 0xc2f57c695baabc5fu);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(golden_record_is_decoded_and_encoded),
	    SUITE_CASE(optional_lines_are_decoded_and_encoded),
	    SUITE_CASE(truncated_record_is_refused),
	    SUITE_CASE(digest_of_a_golden_file_is_stable),
	};

	return suite_run("store_record", cases, SUITE_COUNT(cases), argc, argv);
}
