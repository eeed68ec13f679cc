#include "replicator/protocol/piece_message.h"

#include "common/base/mem.h"
#include "replicator/protocol/envelope.h"
#include "tests/support/suite.h"

static void
fetches_are_as_agreed(void)
{
	static const char golden[] = "\3\0\0\0\2\0\0\0\7\0\0\0\0\0\0\0"
				     "\5\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
				     "\x9\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0";
	const struct fetch_message fetch = {.part = PIECE_TABLE,
	    .number = 7,
	    .checkpoint = 5,
	    .table = 9,
	    .offset = 256,
	    .further_count = 2};
	struct fetch_message out;
	struct buffer body = {0};

	fetch_message_encode(&fetch, &body);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&body), slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE(
	    buffer_size(&body) <= envelope_body_bytes_max(ENVELOPE_FETCH));
	CU_ASSERT_TRUE_FATAL(fetch_message_decode(buffer_slice(&body), &out));
	CU_ASSERT_EQUAL(out.part, PIECE_TABLE);
	CU_ASSERT_EQUAL(out.number, 7);
	CU_ASSERT_EQUAL(out.checkpoint, 5);
	CU_ASSERT_EQUAL(out.index, 0);
	CU_ASSERT_EQUAL(out.table, 9);
	CU_ASSERT_EQUAL(out.offset, 256);
	CU_ASSERT_EQUAL(out.further_count, 2);
	for (size_t size = 0; size < buffer_size(&body); size++)
		CU_ASSERT_FALSE(
		    fetch_message_decode(slice_of(golden, size), &out));
	buffer_deinit(&body);
}

static void
fetches_with_fields_of_another_part_are_refused(void)
{
	static const struct fetch_message wrong[] = {
	    {.part = (enum piece_part)0, .number = 7, .checkpoint = 5},
	    {.part = (enum piece_part)4, .number = 7, .checkpoint = 5},
	    {.part = PIECE_LISTING, .index = 3},
	    {.part = PIECE_LISTING, .number = 7},
	    {.part = PIECE_LISTING, .number = 7, .index = 3, .offset = 1},
	    {.part = PIECE_MANIFEST, .number = 7},
	    {.part = PIECE_MANIFEST, .number = 7, .checkpoint = 5, .table = 9},
	    {.part = PIECE_TABLE, .number = 7, .checkpoint = 5},
	    {.part = PIECE_TABLE, .number = 7, .table = 9},
	    {.part = PIECE_MANIFEST,
		.number = 7,
		.checkpoint = 5,
		.further_count = 1},
	    {.part = PIECE_TABLE,
		.number = 7,
		.checkpoint = 5,
		.table = 9,
		.further_count = FETCH_FURTHER_MAX + 1},
	};
	struct fetch_message out;
	struct buffer body = {0};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		buffer_clear(&body, SIZE_MAX);
		fetch_message_encode(&wrong[i], &body);
		CU_ASSERT_FALSE(
		    fetch_message_decode(buffer_slice(&body), &out));
	}
	buffer_deinit(&body);
}

static void
pieces_are_as_agreed(void)
{
	static const char golden[] = "\0\0\0\0\0\0\0\0\7\0\0\0\0\0\0\0"
				     "\5\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0"
				     "\xfd\0\0\0\0\0\0\0end";
	const struct piece_message piece = {.number = 7,
	    .checkpoint = 5,
	    .size = 256,
	    .offset = 253,
	    .bytes = slice_of_string("end")};
	struct piece_message out;
	struct buffer body = {0};

	piece_message_encode(&piece, &body);
	CU_ASSERT_TRUE(slice_equal(
	    buffer_slice(&body), slice_of(golden, sizeof(golden) - 1)));
	CU_ASSERT_TRUE_FATAL(piece_message_decode(buffer_slice(&body), &out));
	CU_ASSERT_EQUAL(out.answer, PIECE_HERE);
	CU_ASSERT_EQUAL(out.number, 7);
	CU_ASSERT_EQUAL(out.checkpoint, 5);
	CU_ASSERT_EQUAL(out.size, 256);
	CU_ASSERT_EQUAL(out.offset, 253);
	CU_ASSERT_TRUE(slice_equal(out.bytes, piece.bytes));
	buffer_deinit(&body);
}

static void
check_is_refused(const struct piece_message *piece)
{
	struct piece_message out;
	struct buffer body = {0};

	piece_message_encode(piece, &body);
	CU_ASSERT_FALSE(piece_message_decode(buffer_slice(&body), &out));
	buffer_deinit(&body);
}

static void
pieces_must_lie_in_their_part(void)
{
	static const struct piece_message wrong[] = {
	    {.checkpoint = 5, .size = 1},
	    {.number = 7, .size = 1},
	    {.number = 7, .checkpoint = 5, .size = 1, .offset = 2},
	    {.answer = (enum piece_answer)4, .number = 7},
	    {.answer = PIECE_GONE, .number = 7, .checkpoint = 5},
	    {.answer = PIECE_SOON, .number = 7, .size = 5},
	};
	struct piece_message longer = {.number = 7,
	    .checkpoint = 5,
	    .size = 256,
	    .offset = 254,
	    .bytes = slice_of_string("end")};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		check_is_refused(&wrong[i]);
	check_is_refused(&longer);
	/* At the end of what can be counted nothing wraps around. */
	longer.size = longer.offset = UINT64_MAX;
	check_is_refused(&longer);
}

/* The largest fits its envelope, and one that is longer is none. */
static void
pieces_have_a_largest_size(void)
{
	struct piece_message piece = {
	    .number = 7, .checkpoint = 5, .size = UINT64_MAX};
	uint8_t *bytes = mem_new(PIECE_BYTES_MAX);
	struct piece_message out;
	struct buffer body = {0};

	piece.bytes = slice_of(bytes, PIECE_BYTES_MAX);
	piece_message_encode(&piece, &body);
	CU_ASSERT_EQUAL(
	    buffer_size(&body), envelope_body_bytes_max(ENVELOPE_PIECE));
	CU_ASSERT_TRUE_FATAL(piece_message_decode(buffer_slice(&body), &out));
	buffer_append_byte(&body, 0);
	CU_ASSERT_FALSE(piece_message_decode(buffer_slice(&body), &out));
	buffer_deinit(&body);
	mem_free(bytes);
}

int
main(int argc, char **argv)
{
	static const struct suite_case cases[] = {
	    SUITE_CASE(fetches_are_as_agreed),
	    SUITE_CASE(fetches_with_fields_of_another_part_are_refused),
	    SUITE_CASE(pieces_are_as_agreed),
	    SUITE_CASE(pieces_must_lie_in_their_part),
	    SUITE_CASE(pieces_have_a_largest_size),
	};

	return suite_run(
	    "piece_message", cases, SUITE_COUNT(cases), argc, argv);
}
