#include "kvctl/backup/bucket/archive_piece.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kvctl/backup/bucket/segment_image.h"
#include "kvctl/cli/field.h"
#include "kvctl/backup/s3/s3_payload.h"
#include "kvctl/backup/s3/s3_text.h"

#define VERSION 2
#define HASH_LINE_BYTES S3_SHA256_TEXT_BYTES
#define NAME_NUMBERS 9

/* Marks are listed newest first. */
static uint64_t
sort_mask(enum piece_kind kind)
{
	return kind == PIECE_MARK ? UINT64_MAX : 0;
}

void
archive_piece_name_start(enum piece_kind kind, uint64_t last_position,
    uint64_t last_sequence, char out[ARCHIVE_PIECE_NAME_BYTES])
{
	snprintf(out, ARCHIVE_PIECE_NAME_BYTES, "%016" PRIx64 ".%016" PRIx64,
	    last_position ^ sort_mask(kind), last_sequence ^ sort_mask(kind));
}

void
archive_piece_name(
    const struct archive_piece *piece, char out[ARCHIVE_PIECE_NAME_BYTES])
{
	size_t size;

	archive_piece_name_start(
	    piece->kind, piece->last_position, piece->last_sequence, out);
	size = strlen(out);
	snprintf(out + size, ARCHIVE_PIECE_NAME_BYTES - size,
	    ".%016" PRIx64 ".%" PRIx64 ".%" PRIx64 ".%" PRIx64 ".%" PRIx64
	    ".%" PRIx64 ".%" PRIx64 ".%c",
	    piece->archived_s ^ sort_mask(piece->kind), piece->first_position,
	    piece->first_sequence, piece->last_write_ms,
	    piece->rewound_position, piece->previous_id, piece->id,
	    piece->is_log ? 'l' : 'j');
}

bool
archive_piece_parse_name(
    const char *name, enum piece_kind kind, struct archive_piece *out)
{
	char again[ARCHIVE_PIECE_NAME_BYTES];
	uint64_t numbers[NAME_NUMBERS];
	const char *rest = name;

	for (size_t i = 0; i < NAME_NUMBERS; i++) {
		char *end;

		numbers[i] = strtoull(rest, &end, 16);
		if (*end != '.')
			return false;
		rest = end + 1;
	}
	*out = (struct archive_piece){
	    .kind = kind,
	    .last_position = numbers[0] ^ sort_mask(kind),
	    .last_sequence = numbers[1] ^ sort_mask(kind),
	    .archived_s = numbers[2] ^ sort_mask(kind),
	    .first_position = numbers[3],
	    .first_sequence = numbers[4],
	    .last_write_ms = numbers[5],
	    .rewound_position = numbers[6],
	    .previous_id = numbers[7],
	    .id = numbers[8],
	    .is_log = *rest == 'l',
	};
	archive_piece_name(out, again);
	return strcmp(name, again) == 0 && out->first_sequence > 0 &&
	    out->first_sequence - 1 <= out->last_sequence;
}

static int
compare_numbers(uint64_t one, uint64_t other)
{
	return (one > other) - (one < other);
}

int
archive_piece_compare(
    const struct archive_piece *one, const struct archive_piece *other)
{
	if (one->last_sequence != other->last_sequence)
		return compare_numbers(
		    one->last_sequence, other->last_sequence);
	if (one->archived_s != other->archived_s)
		return compare_numbers(one->archived_s, other->archived_s);
	return one->kind != other->kind
	    ? compare_numbers(one->kind, other->kind)
	    : compare_numbers(one->id, other->id);
}

void
archive_object_seal(struct slice first, struct slice rest, struct buffer *out)
{
	size_t size = first.size + rest.size;
	uint8_t *line = buffer_reserve(out, HASH_LINE_BYTES + size);

	buffer_commit(out, HASH_LINE_BYTES);
	buffer_append_slice(out, first);
	buffer_append_slice(out, rest);
	s3_sha256_of_bytes(
	    slice_of(line + HASH_LINE_BYTES, size), (char *)line);
	line[HASH_LINE_BYTES - 1] = '\n';
}

bool
archive_object_open(struct slice object, struct slice *out)
{
	char line[HASH_LINE_BYTES];

	if (object.size <= HASH_LINE_BYTES)
		return false;
	*out = slice_of(
	    object.data + HASH_LINE_BYTES, object.size - HASH_LINE_BYTES);
	s3_sha256_of_bytes(*out, line);
	line[HASH_LINE_BYTES - 1] = '\n';
	return memcmp(object.data, line, HASH_LINE_BYTES) == 0;
}

void
archive_piece_encode(const struct archive_piece *piece,
    const struct piece_content *content, struct buffer *out)
{
	char name[ARCHIVE_PIECE_NAME_BYTES];
	char node[sizeof(content->node)];
	struct buffer line = {0};
	json_t *root;
	char *text;

	archive_piece_name(piece, name);
	s3_copy_printable(node, sizeof(node), slice_of_string(content->node));
	root = json_pack("{s:i, s:s, s:s, s:I, s:I, s:I}", "version", VERSION,
	    "name", name, "node", node, "previous_checksum",
	    (json_int_t)content->previous_checksum, "last_checksum",
	    (json_int_t)content->last_checksum, "last_stamp_ms",
	    (json_int_t)content->last_stamp_ms);
	if (content->is_stopped)
		json_object_set_new(root, "stopped", json_true());
	if (content->provenance != NULL)
		provenance_encode(content->provenance, root);
	text = json_dumps(root, JSON_COMPACT);
	buffer_printf(&line, "%s\n", text);
	archive_object_seal(buffer_slice(&line), content->segment, out);
	buffer_deinit(&line);
	free(text);
	json_decref(root);
}

static bool
has_its_records(const struct archive_piece *piece, struct slice segment)
{
	struct segment_reader reader;
	struct segment_record record;

	if (!segment_reader_init(&reader, segment) ||
	    reader.next_sequence != piece->first_sequence)
		return false;
	while (segment_reader_next(&reader, &record))
		continue;
	return reader.offset == segment.size &&
	    reader.next_sequence - 1 == piece->last_sequence;
}

enum status
archive_piece_decode(const struct archive_piece *piece,
    struct piece_content *content, struct error *err)
{
	char name[ARCHIVE_PIECE_NAME_BYTES];
	enum status status = STATUS_OK;
	struct slice rest;
	const uint8_t *end;
	size_t line_bytes;
	json_t *root;

	if (!archive_object_open(buffer_slice(&content->bytes), &rest))
		return error_set(err, STATUS_CORRUPT,
		    "the object was altered: the SHA-256 is wrong");
	end = memchr(rest.data, '\n', rest.size);
	line_bytes = end != NULL ? (size_t)(end - rest.data) + 1 : rest.size;
	root = field_parse(slice_of(rest.data, line_bytes));
	archive_piece_name(piece, name);
	content->segment =
	    slice_of(rest.data + line_bytes, rest.size - line_bytes);
	s3_copy_printable(content->node, sizeof(content->node),
	    slice_of_string(field_text(root, "node")));
	content->previous_checksum =
	    (uint32_t)field_number(root, "previous_checksum");
	content->last_checksum = (uint32_t)field_number(root, "last_checksum");
	content->last_stamp_ms = (uint64_t)field_number(root, "last_stamp_ms");
	content->is_stopped = field_is_true(root, "stopped");
	if (field_number(root, "version") > VERSION)
		status = error_set(err, STATUS_VERSION,
		    "the object has version %lld; use a newer kvctl",
		    field_number(root, "version"));
	else if (field_number(root, "version") != VERSION ||
	    !field_is(root, "name", name) ||
	    !has_its_records(piece, content->segment))
		status = error_set(err, STATUS_CORRUPT,
		    "the object's content does not match its name");
	json_decref(root);
	if (status != STATUS_OK)
		content->segment = SLICE_EMPTY;
	return status;
}

void
archive_piece_provenance(
    const struct piece_content *content, struct provenance *out)
{
	const uint8_t *line =
	    buffer_slice(&content->bytes).data + HASH_LINE_BYTES;
	json_t *root =
	    field_parse(slice_of(line, (size_t)(content->segment.data - line)));

	provenance_decode(root, out);
	memcpy(out->node, content->node, sizeof(out->node));
	json_decref(root);
}
