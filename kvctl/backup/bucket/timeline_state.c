#include "kvctl/backup/bucket/timeline_state.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "common/base/mem.h"
#include "kvctl/backup/bucket/archive_piece.h"
#include "kvctl/cli/field.h"

#define VERSION 1

static bool
decode_segment(json_t *row, struct uploaded_segment *out)
{
	json_int_t number, generation, bytes, first, archived_s;
	json_int_t sequence, checksum;
	const char *sha256;
	int is_after_gap;

	if (json_unpack(row, "[IIIIIbsII]", &number, &generation, &bytes,
		&first, &archived_s, &is_after_gap, &sha256, &sequence,
		&checksum) != 0 ||
	    number <= 0 || generation <= 0 || bytes <= 0 || first < 0 ||
	    archived_s < 0 || strlen(sha256) != S3_SHA256_TEXT_BYTES - 1)
		return false;
	*out = (struct uploaded_segment){
	    .number = (uint64_t)number,
	    .generation = (uint64_t)generation,
	    .bytes = (uint64_t)bytes,
	    .first = (uint64_t)first,
	    .archived_s = (uint64_t)archived_s,
	    .is_after_gap = is_after_gap != 0,
	    .last = {(uint64_t)sequence, (uint32_t)checksum},
	};
	memcpy(out->sha256, sha256, S3_SHA256_TEXT_BYTES);
	return true;
}

static bool
decode_fields(const json_t *root, struct timeline_state *out)
{
	const json_t *segments = json_object_get(root, "segments");

	out->is_log = field_is_true(root, "log");
	buffer_append_slice(
	    &out->writer, slice_of_string(field_text(root, "writer")));
	buffer_append_slice(
	    &out->gaps, slice_of_string(field_text(root, "gaps")));
	out->count = json_array_size(segments);
	out->segments = mem_new_array(out->count + 1, sizeof(*out->segments));
	for (size_t i = 0; i < out->count; i++)
		if (!decode_segment(
			json_array_get(segments, i), &out->segments[i]) ||
		    (i > 0 &&
			out->segments[i].number <= out->segments[i - 1].number))
			return false;
	return out->count > 0 && field_number(root, "version") == VERSION;
}

enum status
timeline_state_decode(
    struct slice bytes, struct timeline_state *out, struct error *err)
{
	struct slice text;
	json_t *root =
	    archive_object_open(bytes, &text) ? field_parse(text) : NULL;
	enum status status = STATUS_OK;

	*out = (struct timeline_state){0};
	if (field_number(root, "version") > VERSION)
		status = error_set(err, STATUS_VERSION,
		    "the object has version %lld; use a newer kvctl",
		    field_number(root, "version"));
	else if (!decode_fields(root, out))
		status =
		    error_set(err, STATUS_CORRUPT, "the object is corrupt");
	json_decref(root);
	if (status != STATUS_OK)
		timeline_state_deinit(out);
	return status;
}

void
timeline_state_deinit(struct timeline_state *state)
{
	buffer_deinit(&state->writer);
	buffer_deinit(&state->gaps);
	mem_free(state->segments);
	*state = (struct timeline_state){0};
}

/*
 * The segment with the backup's last record is included, because that record
 * identifies the timeline. A log's indexes can go back; a segment then replaces
 * all earlier entries from its first index on, so the last match is right.
 */
size_t
timeline_state_first_needed(
    const struct timeline_state *state, uint64_t position)
{
	for (size_t i = state->count; i-- > 1;) {
		const struct uploaded_segment *segment = &state->segments[i];

		if (segment->first > 0 &&
		    segment->first - segment->is_after_gap <= position)
			return i;
	}
	return 0;
}

void
timeline_state_chunk_name(const struct uploaded_segment *segment,
    uint64_t offset, char out[CHUNK_NAME_BYTES])
{
	snprintf(out, CHUNK_NAME_BYTES,
	    "%016" PRIx64 ".%016" PRIx64 ".%016" PRIx64, segment->number,
	    segment->generation, offset);
}

bool
timeline_state_parse_chunk(
    const char *name, uint64_t *number, uint64_t *generation)
{
	for (size_t i = 0; i < CHUNK_NAME_BYTES; i += CHUNK_FIELD_BYTES) {
		char end =
		    i + CHUNK_FIELD_BYTES < CHUNK_NAME_BYTES ? '.' : '\0';

		if (strspn(name + i, "0123456789abcdef") !=
			CHUNK_FIELD_BYTES - 1 ||
		    name[i + CHUNK_FIELD_BYTES - 1] != end)
			return false;
	}
	*number = strtoull(name, NULL, 16);
	*generation = strtoull(name + CHUNK_FIELD_BYTES, NULL, 16);
	return true;
}
