/*
 * A piece of the archive in a bucket: a line with its name, and then its
 * content, which gets the right hash. A piece that decodes is encoded to bytes
 * that decode again.
 */
#include <string.h>

#include "common/base/text.h"
#include "common/engine/shard/slot_table.h"
#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/backup/bucket/record_summary.h"
#include "tests/fuzz/fuzz.h"

static void
decode_piece(const char *name, enum piece_kind kind, struct slice rest)
{
	struct piece_content content = {0};
	struct piece_content again = {0};
	struct provenance first = {0};
	struct provenance second = {0};
	struct archive_piece piece;
	struct error err;

	if (!archive_piece_parse_name(name, kind, &piece))
		return;
	archive_object_seal(rest, SLICE_EMPTY, &content.bytes);
	if (archive_piece_decode(&piece, &content, &err) == STATUS_OK) {
		(void)record_find_last_write(content.segment, piece.is_log);
		archive_piece_provenance(&content, &first);
		content.provenance = &first;
		archive_piece_encode(&piece, &content, &again.bytes);
		CHECK(archive_piece_decode(&piece, &again, &err) == STATUS_OK);
		CHECK(slice_equal(again.segment, content.segment));
		archive_piece_provenance(&again, &second);
		CHECK(again.is_stopped == content.is_stopped &&
		    second.is_recorded == first.is_recorded &&
		    slot_table_equal(second.table, first.table));
	}
	provenance_deinit(&first);
	provenance_deinit(&second);
	buffer_deinit(&content.bytes);
	buffer_deinit(&again.bytes);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *end = size > 0 ? memchr(data, '\n', size) : NULL;
	char name[2 * ARCHIVE_PIECE_NAME_BYTES];
	size_t name_bytes;
	struct slice rest;

	if (end == NULL)
		return 0;
	name_bytes = (size_t)(end - data);
	text_copy(name, sizeof(name), slice_of(data, name_bytes));
	rest = slice_of(end + 1, size - name_bytes - 1);
	decode_piece(name, PIECE_RECORDS, rest);
	decode_piece(name, PIECE_MARK, rest);
	return 0;
}
