#include <string.h>

#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/backup/bucket/segment_image.h"
#include "tests/support/golden.h"
#include "tests/support/suite.h"

static const struct archive_piece example = {
    .kind = PIECE_RECORDS,
    .last_position = 15,
    .last_sequence = 15,
    .archived_s = 1797822007,
    .first_position = 11,
    .first_sequence = 11,
    .last_write_ms = 1797822006999,
    .previous_id = 0x8123456789ab,
    .id = 0xfedcba987654,
};

static void
encode_example(struct buffer *out)
{
	const struct journal_segment_header header = {
	    .version = JOURNAL_FORMAT_VERSION,
	    .store_id = {1, 2, 3},
	    .number = 7,
	    .first_sequence = 11,
	    .size_bytes = 1 << 20,
	};
	struct piece_content content = {.node = "shop-0",
	    .previous_checksum = 4000000000,
	    .last_checksum = 17,
	    .last_stamp_ms = 1797822007001};
	struct segment_writer writer = {0};

	segment_writer_begin(&writer, &header);
	segment_writer_add(
	    &writer, &(struct segment_record){11, 12, slice_of_string("one")});
	segment_writer_add(
	    &writer, &(struct segment_record){13, 15, slice_of_string("two")});
	content.segment = buffer_slice(&writer.bytes);
	archive_piece_encode(&example, &content, out);
	buffer_deinit(&writer.bytes);
}

static void
a_piece_has_the_specified_bytes(void)
{
	struct piece_content content = {0};
	struct error err;

	encode_example(&content.bytes);
	golden_compare("archive-piece", buffer_slice(&content.bytes));
	ASSERT_OK(archive_piece_decode(&example, &content, &err), &err);
	CU_ASSERT_STRING_EQUAL(content.node, "shop-0");
	CU_ASSERT_EQUAL(content.previous_checksum, 4000000000);
	CU_ASSERT_EQUAL(content.last_checksum, 17);
	CU_ASSERT_EQUAL(content.last_stamp_ms, 1797822007001);
	buffer_deinit(&content.bytes);
}

static void
any_changed_byte_and_another_name_are_detected(void)
{
	struct archive_piece renamed = example;
	struct piece_content content = {0};
	struct buffer *bytes = &content.bytes;
	struct error err;

	encode_example(bytes);
	for (size_t i = bytes->start; i < bytes->end; i++) {
		bytes->data[i] ^= 1;
		CU_ASSERT_EQUAL(archive_piece_decode(&example, &content, &err),
		    STATUS_CORRUPT);
		bytes->data[i] ^= 1;
	}
	renamed.archived_s++;
	CU_ASSERT_EQUAL(
	    archive_piece_decode(&renamed, &content, &err), STATUS_CORRUPT);
	buffer_deinit(bytes);
}

static void
a_newer_version_is_no_damage(void)
{
	struct piece_content content = {0};
	struct error err;

	archive_object_seal(
	    slice_of_string("{\"version\":3}\n"), SLICE_EMPTY, &content.bytes);
	CU_ASSERT_EQUAL(
	    archive_piece_decode(&example, &content, &err), STATUS_VERSION);
	buffer_deinit(&content.bytes);
}

static void
pieces_sort_oldest_first_and_marks_newest_first(void)
{
	for (enum piece_kind kind = PIECE_RECORDS; kind <= PIECE_MARK; kind++) {
		char first[ARCHIVE_PIECE_NAME_BYTES];
		char second[ARCHIVE_PIECE_NAME_BYTES];
		struct archive_piece piece = example;
		struct archive_piece parsed;

		piece.kind = kind;
		archive_piece_name(&piece, first);
		piece.last_position = piece.last_sequence = 16;
		archive_piece_name(&piece, second);
		CU_ASSERT_EQUAL(strcmp(first, second) > 0, kind == PIECE_MARK);
		CU_ASSERT(archive_piece_parse_name(second, kind, &parsed));
		CU_ASSERT_EQUAL(archive_piece_compare(&parsed, &piece), 0);
		strcat(first, ".tmp");
		CU_ASSERT_FALSE(archive_piece_parse_name(first, kind, &parsed));
	}
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(a_piece_has_the_specified_bytes),
	    SUITE_CASE(any_changed_byte_and_another_name_are_detected),
	    SUITE_CASE(a_newer_version_is_no_damage),
	    SUITE_CASE(pieces_sort_oldest_first_and_marks_newest_first),
	};

	return suite_run(
	    "archive_piece", cases, SUITE_COUNT(cases), argc, argv);
}
