#include <string.h>

#include "common/os/small_file.h"
#include "common/engine/shard/slot_table.h"
#include "kvctl/backup/bucket/provenance.h"
#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/backup/bucket/bucket_index.h"
#include "kvctl/backup/bucket/segment_image.h"
#include "tests/support/golden.h"
#include "tests/support/scratch.h"
#include "tests/support/suite.h"

static struct provenance
make_example(void)
{
	static const uint8_t deployment_id[DEPLOYMENT_ID_BYTES] = {0xde, 7};
	struct provenance example = {.is_recorded = true,
	    .node = "shop-0",
	    .instance_id = 0xfedcba9876543210,
	    .key_count = 5000000000,
	    .interval_ms = 10000,
	    .table = slot_table_create(deployment_id, 2, 0xfedcba9876543210),
	    .table_from_ms = 1797822000001,
	    .table_until_ms = 1797822007002};

	slot_table_set(
	    example.table, &(struct slot_range){8192, 16383, SLOTS_SERVED, 3});
	return example;
}

static void
assert_is_example(const struct provenance *found)
{
	struct provenance example = make_example();

	CU_ASSERT(found->is_recorded);
	CU_ASSERT_STRING_EQUAL(found->node, example.node);
	CU_ASSERT_EQUAL(found->instance_id, example.instance_id);
	CU_ASSERT_EQUAL(found->key_count, example.key_count);
	CU_ASSERT_EQUAL(found->interval_ms, example.interval_ms);
	CU_ASSERT(slot_table_equal(found->table, example.table));
	CU_ASSERT_EQUAL(found->table_from_ms, example.table_from_ms);
	CU_ASSERT_EQUAL(found->table_until_ms, example.table_until_ms);
	provenance_deinit(&example);
}

static void
the_file_has_the_specified_bytes_and_damage_reads_as_absent(void)
{
	struct provenance provenance = make_example();
	struct file_system *fs = file_system_real();
	struct scratch scratch;
	const char *backup = scratch.path;
	struct buffer bytes = {0};
	struct error err;

	scratch_init(&scratch);
	ASSERT_OK(provenance_write(backup, &provenance, &err), &err);
	provenance_deinit(&provenance);
	provenance_read(backup, &provenance);
	assert_is_example(&provenance);
	provenance_deinit(&provenance);
	ASSERT_OK(
	    small_file_read(fs, backup, PROVENANCE_NAME, 1000, &bytes, &err),
	    &err);
	golden_compare("provenance", buffer_slice(&bytes));
	bytes.data[bytes.end - 4] ^= 1; /* a digit of the last time */
	ASSERT_OK(small_file_replace(fs, backup, PROVENANCE_NAME, &bytes, &err),
	    &err);
	provenance_read(backup, &provenance);
	CU_ASSERT_FALSE(provenance.is_recorded);
	ASSERT_OK(provenance_forget(backup, &err), &err);
	provenance_inspect(backup, &provenance);
	CU_ASSERT_FALSE(provenance.is_recorded);
	scratch_deinit(&scratch);
}

static void
the_directory_has_the_specified_bytes(void)
{
	struct provenance provenance = make_example();
	struct scratch scratch;
	struct buffer bytes = {0};
	struct error err;

	scratch_init(&scratch);
	provenance.directory_id = 0x0123456789abcdef;
	ASSERT_OK(provenance_write(scratch.path, &provenance, &err), &err);
	provenance_deinit(&provenance);
	ASSERT_OK(small_file_read(file_system_real(), scratch.path,
		      PROVENANCE_NAME, 1000, &bytes, &err),
	    &err);
	golden_compare("provenance-directory", buffer_slice(&bytes));
	provenance_read(scratch.path, &provenance);
	assert_is_example(&provenance);
	CU_ASSERT_EQUAL(provenance.directory_id, 0x0123456789abcdef);
	provenance_deinit(&provenance);
	buffer_deinit(&bytes);
	scratch_deinit(&scratch);
}

static void
an_index_with_provenance_keeps_version_1(void)
{
	struct bucket_index index = {.position.name = "2026-12-21T03-00-07Z",
	    .provenance = make_example()};
	struct buffer bytes = {0};
	struct error err;

	ASSERT_OK(bucket_index_add_file(&index, "store", 40, &err), &err);
	s3_sha256_of_bytes(SLICE_EMPTY, index.files[0].sha256);
	s3_sha256_of_bytes(SLICE_EMPTY, index.files[0].name);
	bucket_parts_add(&index.files[0], &(struct bucket_part){0, 40, 0});
	bucket_index_encode(&index, &bytes);
	bucket_index_deinit(&index);
	golden_compare("bucket-index-provenance", buffer_slice(&bytes));
	ASSERT_OK(
	    bucket_index_decode(buffer_slice(&bytes), &index, &err), &err);
	assert_is_example(&index.provenance);
	bucket_index_deinit(&index);
	buffer_deinit(&bytes);
}

static void
a_mark_has_the_provenance_and_the_stop_or_only_the_node(void)
{
	const struct archive_piece mark = {.kind = PIECE_MARK,
	    .last_position = 15,
	    .last_sequence = 15,
	    .archived_s = 1797822007,
	    .first_position = 16,
	    .first_sequence = 16,
	    .previous_id = 0x8123456789ab,
	    .id = 0xfedcba987654};
	struct provenance provenance = make_example();
	struct piece_content content = {
	    .node = "shop-0", .is_stopped = true, .provenance = &provenance};
	struct piece_content read = {0};
	struct segment_writer writer = {0};
	struct error err;

	segment_writer_begin(&writer,
	    &(struct journal_segment_header){.version = JOURNAL_FORMAT_VERSION,
		.number = 7,
		.first_sequence = 16,
		.size_bytes = 1 << 20});
	content.segment = buffer_slice(&writer.bytes);
	archive_piece_encode(&mark, &content, &read.bytes);
	provenance_deinit(&provenance);
	golden_compare("archive-mark", buffer_slice(&read.bytes));
	ASSERT_OK(archive_piece_decode(&mark, &read, &err), &err);
	archive_piece_provenance(&read, &provenance);
	assert_is_example(&provenance);
	CU_ASSERT(read.is_stopped);

	provenance_deinit(&provenance);
	buffer_deinit(&read.bytes);
	content.is_stopped = false;
	archive_piece_encode(&mark, &content, &read.bytes);
	ASSERT_OK(archive_piece_decode(&mark, &read, &err), &err);
	archive_piece_provenance(&read, &provenance);
	CU_ASSERT_FALSE(provenance.is_recorded || read.is_stopped);
	CU_ASSERT_STRING_EQUAL(provenance.node, "shop-0");
	buffer_deinit(&read.bytes);
	buffer_deinit(&writer.bytes);
}

static void
a_malformed_member_makes_the_provenance_absent(void)
{
	static const char *const members[] = {"{\"instance\":7}",
	    "{\"instance\":\"7\"}", "{\"keys\":-1}", "{\"keys\":\"7\"}",
	    "{\"slots\":\"\"}", "{\"slots\":\"0\"}", "{\"slots\":\"zz\"}",
	    "{\"slots\":\"ff00\"}", "{\"slots\":7}"};
	struct provenance example = make_example();

	for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
		json_t *parent = json_object();
		struct provenance found;

		provenance_encode(&example, parent);
		CU_ASSERT_EQUAL(json_object_update_new(
				    json_object_get(parent, "provenance"),
				    json_loads(members[i], 0, NULL)),
		    0);
		provenance_decode(parent, &found);
		CU_ASSERT_FALSE(found.is_recorded);
		CU_ASSERT_PTR_NULL(found.table);
		json_decref(parent);
	}
	provenance_deinit(&example);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(
		the_file_has_the_specified_bytes_and_damage_reads_as_absent),
	    SUITE_CASE(the_directory_has_the_specified_bytes),
	    SUITE_CASE(an_index_with_provenance_keeps_version_1),
	    SUITE_CASE(a_mark_has_the_provenance_and_the_stop_or_only_the_node),
	    SUITE_CASE(a_malformed_member_makes_the_provenance_absent),
	};

	return suite_run("provenance", cases, SUITE_COUNT(cases), argc, argv);
}
