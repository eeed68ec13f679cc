#include "kvctl/backup/bucket/timeline_objects.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/array.h"
#include "common/base/mem.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/timeline_state.h"
#include "kvctl/backup/s3/s3_object.h"

#define PAGE_COUNT_MIN 4
#define PAGE_COUNT_MAX 1000
#define PAGE_GROWTH 8

void
timeline_key(const struct timeline_place *place, const char *name,
    char out[S3_KEY_BYTES_MAX])
{
	char path[S3_KEY_BYTES_MAX];

	snprintf(path, sizeof(path), "%s/%.200s", place->name, name);
	bucket_key(out, place->store_id, BUCKET_ARCHIVE, path);
}

static const char *
directory_of(enum piece_kind kind)
{
	return kind == PIECE_MARK ? "marks/" : "pieces/";
}

void
timeline_piece_key(const struct timeline_place *place,
    const struct archive_piece *piece, char out[S3_KEY_BYTES_MAX])
{
	char name[ARCHIVE_PIECE_NAME_BYTES];
	char path[S3_KEY_BYTES_MAX];

	archive_piece_name(piece, name);
	snprintf(path, sizeof(path), "%s%s", directory_of(piece->kind), name);
	timeline_key(place, path, out);
}

void
timeline_flag_key(const struct timeline_place *place,
    const struct archive_piece *piece, char out[S3_KEY_BYTES_MAX])
{
	char name[ARCHIVE_PIECE_NAME_BYTES];
	char path[S3_KEY_BYTES_MAX];

	archive_piece_name(piece, name);
	*strrchr(name, '.') = '\0';
	snprintf(path, sizeof(path), "%s%s" BUCKET_DAMAGED,
	    directory_of(piece->kind), name);
	timeline_key(place, path, out);
}

static bool
is_flag_of(const char *key, const char *piece_name)
{
	size_t length = bucket_flagged_length(key);

	return length > 0 && strncmp(key, piece_name, length + 1) == 0;
}

void
piece_list_add(struct piece_list *list, const struct archive_piece *piece)
{
	list->pieces = array_grow(list->pieces, list->count, sizeof(*piece));
	list->pieces[list->count++] = *piece;
}

void
piece_list_deinit(struct piece_list *list)
{
	mem_free(list->pieces);
	*list = (struct piece_list){0};
}

enum status
timeline_list_page(const struct timeline_place *place,
    struct piece_pages *pages, struct piece_list *out, struct error *err)
{
	const struct s3_list_range range = {
	    .depth = S3_RECURSIVE,
	    .after = pages->after[0] != '\0' ? pages->after : NULL,
	    .count_max = u64_min(PAGE_COUNT_MAX,
		u64_max(PAGE_COUNT_MIN, pages->page_count * PAGE_GROWTH)),
	};
	char prefix[S3_KEY_BYTES_MAX];
	struct s3_listing listing;

	timeline_key(place, directory_of(pages->kind), prefix);
	if (s3_list_range(place->client, prefix, &range, &listing, err) !=
	    STATUS_OK)
		return err->code;
	for (size_t i = 0; i < listing.count; i++) {
		const struct s3_object *object = &listing.objects[i];
		struct archive_piece piece;

		if (!archive_piece_parse_name(object->key, pages->kind, &piece))
			continue;
		piece.stored_bytes = object->size;
		piece.is_cold = s3_object_is_cold(object);
		piece.is_flagged = is_flag_of(
		    i > 0 ? object[-1].key : pages->after, object->key);
		piece_list_add(out, &piece);
	}
	pages->page_count = range.count_max;
	pages->is_at_end = !listing.has_more || listing.count == 0;
	if (listing.count > 0)
		snprintf(pages->after, sizeof(pages->after), "%s",
		    listing.objects[listing.count - 1].key);
	s3_listing_deinit(&listing);
	return STATUS_OK;
}

enum status
timeline_find_mark(const struct timeline_place *place,
    const struct archive_piece *limit, struct archive_piece *out,
    struct error *err)
{
	struct piece_pages pages = {.kind = PIECE_MARK};
	struct piece_list list = {0};
	enum status status = STATUS_OK;

	if (limit != NULL)
		archive_piece_name_start(PIECE_MARK, limit->last_position,
		    limit->last_sequence, pages.after);
	while (status == STATUS_OK && list.count == 0 && !pages.is_at_end)
		status = timeline_list_page(place, &pages, &list, err);
	*out = list.count > 0 ? list.pieces[0] : (struct archive_piece){0};
	piece_list_deinit(&list);
	return status;
}

/* Lists to the end. Sets *count to the number of pieces. */
static enum status
find_last(const struct timeline_place *place, struct piece_pages *pages,
    struct archive_piece *out, size_t *count, struct error *err)
{
	enum status status = STATUS_OK;

	*out = (struct archive_piece){0};
	*count = 0;
	while (status == STATUS_OK && !pages->is_at_end) {
		struct piece_list list = {0};

		status = timeline_list_page(place, pages, &list, err);
		if (list.count > 0)
			*out = list.pieces[list.count - 1];
		*count += list.count;
		piece_list_deinit(&list);
	}
	return status;
}

enum status
timeline_read_end(const struct timeline_place *place, struct timeline_end *out,
    struct error *err)
{
	struct piece_pages pages = {
	    .kind = PIECE_RECORDS, .page_count = PAGE_COUNT_MAX};
	size_t count;

	if (timeline_find_mark(place, NULL, &out->mark, err) != STATUS_OK)
		return err->code;
	archive_piece_name_start(PIECE_RECORDS, out->mark.last_position,
	    out->mark.last_sequence, pages.after);
	if (find_last(place, &pages, &out->piece, &count, err) != STATUS_OK)
		return err->code;
	out->unmarked_count = u64_excess(count, out->mark.kind != PIECE_NONE);
	return STATUS_OK;
}

enum status
timeline_search_last(const struct timeline_place *place,
    struct archive_piece *out, struct error *err)
{
	struct piece_pages pages = {
	    .kind = PIECE_RECORDS, .page_count = PAGE_COUNT_MAX};
	size_t count;

	return find_last(place, &pages, out, &count, err);
}

enum status
timeline_ends_with(const struct timeline_place *place,
    const struct archive_piece *piece, bool *out, struct error *err)
{
	struct piece_pages pages = {.kind = PIECE_RECORDS};
	struct archive_piece last;
	size_t count;

	archive_piece_name_start(PIECE_RECORDS, piece->last_position,
	    piece->last_sequence, pages.after);
	if (find_last(place, &pages, &last, &count, err) != STATUS_OK)
		return err->code;
	*out = last.id == piece->id;
	return STATUS_OK;
}

enum status
timeline_get_piece(const struct timeline_place *place,
    const struct archive_piece *piece, struct piece_content *out,
    struct error *err)
{
	char key[S3_KEY_BYTES_MAX];
	enum status status;

	out->segment = SLICE_EMPTY;
	/* A buffer that grows by doubling needs up to three times the size. */
	if (piece->stored_bytes > out->bytes.capacity &&
	    piece->stored_bytes <= ARCHIVE_PIECE_BYTES_MAX) {
		buffer_deinit(&out->bytes);
		out->bytes = (struct buffer){
		    .data = mem_resize(NULL, piece->stored_bytes),
		    .capacity = piece->stored_bytes};
	}
	timeline_piece_key(place, piece, key);
	status = s3_get(
	    place->client, key, ARCHIVE_PIECE_BYTES_MAX, &out->bytes, err);
	if (status == STATUS_NOT_FOUND)
		return error_set(err, STATUS_CORRUPT, "%s is missing", key);
	if (status != STATUS_OK)
		return status;
	return archive_piece_decode(piece, out, err) == STATUS_OK
	    ? STATUS_OK
	    : error_wrap(err, "%s", key);
}

enum status
timeline_get_provenance(const struct timeline_place *place,
    const struct archive_piece *piece, struct provenance *out, bool *is_stopped,
    struct error *err)
{
	struct piece_content content = {0};
	enum status status = timeline_get_piece(place, piece, &content, err);

	*out = (struct provenance){0};
	*is_stopped = status == STATUS_OK && content.is_stopped;
	if (status == STATUS_OK)
		archive_piece_provenance(&content, out);
	buffer_deinit(&content.bytes);
	return status == STATUS_CORRUPT ? STATUS_OK : status;
}

enum status
timeline_put_piece(const struct timeline_place *place,
    const struct archive_piece *piece, const struct piece_content *content,
    struct error *err)
{
	char key[S3_KEY_BYTES_MAX];
	struct buffer bytes = {0};
	struct s3_payload payload;
	enum status status;

	timeline_piece_key(place, piece, key);
	archive_piece_encode(piece, content, &bytes);
	s3_payload_of_bytes(buffer_slice(&bytes), &payload);
	status = s3_put(place->client, key, &payload, err);
	buffer_deinit(&bytes);
	return status;
}
