#include "kvctl/backup/bucket/timeline_segments.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/base/number_list.h"
#include "kvctl/backup/s3/s3_text.h"

/* Sorts before the state, and after all chunks, marks and pieces. */
#define BEFORE_STATE "s"

static enum status
has_state(const struct timeline_place *place, bool *out, struct error *err)
{
	const struct s3_list_range range = {
	    .depth = S3_RECURSIVE, .after = BEFORE_STATE};
	char prefix[S3_KEY_BYTES_MAX];
	struct s3_listing listing;

	timeline_key(place, "", prefix);
	if (s3_list_range(place->client, prefix, &range, &listing, err) !=
	    STATUS_OK)
		return err->code;
	*out = s3_listing_find(&listing, TIMELINE_STATE_NAME) != NULL;
	s3_listing_deinit(&listing);
	return STATUS_OK;
}

enum status
timeline_segments_read(const struct timeline_place *place,
    struct timeline_segments *out, struct error *err)
{
	char key[S3_KEY_BYTES_MAX];
	struct buffer bytes = {0};
	bool is_there = false;
	enum status status = has_state(place, &is_there, err);

	*out = (struct timeline_segments){0};
	if (!is_there)
		return status;
	timeline_key(place, TIMELINE_STATE_NAME, key);
	status =
	    s3_get(place->client, key, TIMELINE_STATE_BYTES_MAX, &bytes, err);
	if (status == STATUS_OK &&
	    timeline_state_decode(buffer_slice(&bytes), &out->state, err) !=
		STATUS_OK)
		status = error_wrap(err, "%s", key);
	buffer_deinit(&bytes);
	if (status == STATUS_CORRUPT)
		(void)error_copy(&out->damage, err);
	/* A prune may have deleted the state since the listing. */
	return status == STATUS_CORRUPT || status == STATUS_NOT_FOUND
	    ? STATUS_OK
	    : status;
}

void
timeline_segments_deinit(struct timeline_segments *segments)
{
	timeline_state_deinit(&segments->state);
	s3_listing_deinit(&segments->objects);
	*segments = (struct timeline_segments){0};
}

enum status
timeline_segments_list(const struct timeline_place *place,
    struct timeline_segments *segments, struct error *err)
{
	char prefix[S3_KEY_BYTES_MAX];
	uint64_t number, generation;

	if (segments->is_listed)
		return STATUS_OK;
	timeline_key(place, "", prefix);
	if (s3_list(place->client, prefix, S3_ONE_LEVEL, &segments->objects,
		err) != STATUS_OK)
		return err->code;
	segments->is_listed = true;
	if (segments->state.count == 0 && segments->damage.code == STATUS_OK &&
	    segments->objects.count > 0 &&
	    timeline_state_parse_chunk(
		segments->objects.objects[0].key, &number, &generation))
		error_set(&segments->damage, STATUS_CORRUPT,
		    "%s" TIMELINE_STATE_NAME " is missing", prefix);
	return STATUS_OK;
}

struct archive_piece
timeline_segments_piece(const struct timeline_segments *segments, size_t index)
{
	const struct timeline_state *state = &segments->state;
	const struct uploaded_segment *segment = &state->segments[index];
	struct archive_piece piece = {
	    .kind = PIECE_SEGMENT,
	    .is_log = state->is_log,
	    .last_sequence = segment->last.sequence,
	    .archived_s = segment->archived_s,
	    .first_position = segment->first,
	    .id = segment->number,
	    .stored_bytes = segment->bytes,
	};

	if (index > 0 && !segment->is_after_gap) {
		piece.previous_id = segment[-1].number;
		piece.first_sequence = segment[-1].last.sequence + 1;
	}
	if (!state->is_log) {
		piece.first_sequence = segment->first;
		piece.last_position = piece.last_sequence;
	} else if (segment->first == 0 && index > 0) {
		/* Without an entry it can only follow another segment. */
		piece.first_position = UINT64_MAX;
	}
	return piece;
}

static int
compare_number(const void *key, const void *element)
{
	uint64_t number = *(const uint64_t *)key;
	const struct uploaded_segment *segment = element;

	return (number > segment->number) - (number < segment->number);
}

/* Returns NULL if the state lacks the segment. */
static const struct uploaded_segment *
find_segment(const struct timeline_state *state, uint64_t number)
{
	return state->count == 0
	    ? NULL
	    : bsearch(&number, state->segments, state->count,
		  sizeof(*state->segments), compare_number);
}

struct download {
	const struct timeline_place *place;
	const struct uploaded_segment *segment;
	struct number_list offsets; /* of each listed chunk, and of their end */
	uint8_t *bytes; /* the jobs write disjoint ranges */
};

static void
chunk_key(const struct download *download, uint64_t offset,
    char out[S3_KEY_BYTES_MAX])
{
	char name[CHUNK_NAME_BYTES];

	timeline_state_chunk_name(download->segment, offset, name);
	timeline_key(download->place, name, out);
}

/* Each chunk's size gives the name of the next one. None is encrypted. */
static enum status
find_chunks(struct download *download, const struct s3_listing *objects,
    struct error *err)
{
	uint64_t bytes = download->segment->bytes;

	number_list_add(&download->offsets, 0);
	for (uint64_t offset = 0; offset < bytes;) {
		const struct s3_object *object;
		char key[S3_KEY_BYTES_MAX];

		chunk_key(download, offset, key);
		object = s3_listing_find(objects, strrchr(key, '/') + 1);
		if (object == NULL)
			return error_set(err, STATUS_CORRUPT, "%s is missing%s",
			    key,
			    offset > 0 ? ", or the object before it was altered"
				       : "");
		if (object->size == 0 || object->size > bytes - offset)
			return error_set(
			    err, STATUS_CORRUPT, "%s has the wrong size", key);
		offset += object->size;
		number_list_add(&download->offsets, offset);
	}
	return STATUS_OK;
}

enum status
timeline_segments_check(const struct timeline_place *place,
    const struct timeline_segments *segments, const struct archive_piece *piece,
    struct error *err)
{
	struct download download = {
	    place, find_segment(&segments->state, piece->id), {0}, NULL};
	enum status status = find_chunks(&download, &segments->objects, err);

	number_list_deinit(&download.offsets);
	return status;
}

/* A chunk that has vanished or changed its size stays zeroed. */
static enum status
download_chunk(
    void *context, struct s3_client *client, size_t index, struct error *err)
{
	const struct download *download = context;
	const uint64_t *offsets = download->offsets.numbers + index;
	size_t size = offsets[1] - offsets[0];
	char key[S3_KEY_BYTES_MAX];
	struct buffer chunk = {0};
	enum status status;

	chunk_key(download, offsets[0], key);
	status = s3_get(client, key, size, &chunk, err);
	if (status == STATUS_OK && buffer_size(&chunk) == size)
		memcpy(download->bytes + offsets[0], buffer_slice(&chunk).data,
		    size);
	buffer_deinit(&chunk);
	return status == STATUS_NOT_FOUND || status == STATUS_CORRUPT
	    ? STATUS_OK
	    : status;
}

static enum status
check_hash(
    const struct download *download, struct slice bytes, struct error *err)
{
	char sha256[S3_SHA256_TEXT_BYTES];
	char key[S3_KEY_BYTES_MAX];

	s3_sha256_of_bytes(bytes, sha256);
	if (strcmp(sha256, download->segment->sha256) == 0)
		return STATUS_OK;
	chunk_key(download, 0, key);
	return error_set(err, STATUS_CORRUPT,
	    "%s%s was altered: the SHA-256 is wrong", key,
	    download->offsets.count > 2 ? " or a later object of its segment"
					: "");
}

/* The node's name is the last field of the file `writer`. */
void
timeline_segments_node(const struct timeline_segments *segments,
    char out[TIMELINE_NODE_BYTES_MAX + 1])
{
	struct slice writer = buffer_slice(&segments->state.writer);
	size_t end = writer.size > 0 ? writer.size - 1 : 0;
	size_t start = end;

	while (start > 0 && writer.data[start - 1] != ' ')
		start--;
	s3_copy_printable(out, TIMELINE_NODE_BYTES_MAX + 1,
	    end > 0 ? slice_of(writer.data + start, end - start) : SLICE_EMPTY);
}

enum status
timeline_segments_get(const struct timeline_place *place,
    struct timeline_segments *segments, const struct archive_piece *piece,
    struct piece_content *out, struct error *err)
{
	struct download download = {
	    place, find_segment(&segments->state, piece->id), {0}, NULL};
	struct error missing = {0};
	enum status status;
	size_t size;

	buffer_clear(&out->bytes, SIZE_MAX);
	*out = (struct piece_content){.bytes = out->bytes};
	timeline_segments_node(segments, out->node);
	if (timeline_segments_list(place, segments, err) != STATUS_OK)
		return err->code;
	(void)find_chunks(&download, &segments->objects, &missing);
	size = download.offsets.numbers[download.offsets.count - 1];
	download.bytes = buffer_reserve(&out->bytes, size + 1);
	memset(download.bytes, 0, size);
	buffer_commit(&out->bytes, size);
	status = s3_parallel(place->client, download.offsets.count - 1,
	    download_chunk, &download, err);
	if (status == STATUS_OK) {
		out->segment = buffer_slice(&out->bytes);
		status = missing.code != STATUS_OK
		    ? error_copy(err, &missing)
		    : check_hash(&download, out->segment, err);
	}
	number_list_deinit(&download.offsets);
	return status;
}

struct deletion {
	const struct timeline_place *place;
	const char **names; /* owned; the names are the listing's */
};

static enum status
delete_chunk(
    void *context, struct s3_client *client, size_t index, struct error *err)
{
	const struct deletion *deletion = context;
	char key[S3_KEY_BYTES_MAX];

	timeline_key(deletion->place, deletion->names[index], key);
	return s3_delete(client, key, err);
}

/* Returns true if a later generation of the segment has replaced this one. */
static bool
is_superseded(
    const struct timeline_state *state, uint64_t number, uint64_t generation)
{
	const struct uploaded_segment *segment = find_segment(state, number);

	return segment != NULL && segment->generation > generation;
}

enum status
timeline_segments_prune(const struct timeline_place *place,
    struct timeline_segments *segments, size_t first, size_t *count,
    struct error *err)
{
	const struct timeline_state *state = &segments->state;
	const struct s3_listing *objects = &segments->objects;
	struct deletion deletion = {.place = place};
	uint64_t kept =
	    first < state->count ? state->segments[first].number : UINT64_MAX;
	uint64_t counted = 0;
	size_t name_count = 0;
	char key[S3_KEY_BYTES_MAX];
	enum status status;

	timeline_key(place, TIMELINE_STATE_NAME, key);
	if (timeline_segments_list(place, segments, err) != STATUS_OK ||
	    (first == SIZE_MAX &&
		s3_listing_find(objects, TIMELINE_STATE_NAME) != NULL &&
		s3_delete(place->client, key, err) != STATUS_OK))
		return err->code;
	deletion.names =
	    mem_new_array(objects->count + 1, sizeof(*deletion.names));
	for (size_t i = 0; i < objects->count; i++) {
		const char *name = objects->objects[i].key;
		uint64_t number, generation;

		if (!timeline_state_parse_chunk(name, &number, &generation) ||
		    (number >= kept &&
			!is_superseded(state, number, generation)))
			continue;
		deletion.names[name_count++] = name;
		*count += number < kept && number != counted;
		counted = number;
	}
	status = s3_parallel(
	    place->client, name_count, delete_chunk, &deletion, err);
	mem_free(deletion.names);
	return status;
}
