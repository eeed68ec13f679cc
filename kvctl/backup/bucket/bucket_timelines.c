#include "kvctl/backup/bucket/bucket_timelines.h"

#include <string.h>

#include "common/base/mem.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/record_summary.h"
#include "kvctl/backup/bucket/segment_image.h"
#include "storaged/archive/archive_list.h"
#include "storaged/backup/backup_order.h"

static void
raise_head(struct bucket_timeline *timeline, const struct archive_piece *piece)
{
	if (piece->kind != PIECE_NONE &&
	    (timeline->head.kind == PIECE_NONE ||
		archive_piece_compare(piece, &timeline->head) > 0))
		timeline->head = *piece;
}

static enum status
read_timeline(struct bucket_timeline *timeline, struct error *err)
{
	struct timeline_segments *segments = &timeline->segments;
	struct timeline_end end;

	if (timeline_read_end(&timeline->place, &end, err) != STATUS_OK ||
	    timeline_segments_read(&timeline->place, segments, err) !=
		STATUS_OK)
		return err->code;
	raise_head(timeline, &end.piece);
	raise_head(timeline, &end.mark);
	if (segments->state.count > 0) {
		struct archive_piece last = timeline_segments_piece(
		    segments, segments->state.count - 1);

		raise_head(timeline, &last);
	}
	return timeline->head.kind == PIECE_NONE
	    ? timeline_segments_list(&timeline->place, segments, err)
	    : STATUS_OK;
}

enum status
bucket_timeline_refresh(struct bucket_timeline *timeline, struct error *err)
{
	timeline_segments_deinit(&timeline->segments);
	*timeline = (struct bucket_timeline){.place = timeline->place};
	return read_timeline(timeline, err);
}

enum status
bucket_timelines_read(struct s3_client *client, const uint8_t *store_id,
    struct bucket_timelines *out, struct error *err)
{
	struct timeline_place place = {.client = client};
	char prefix[S3_KEY_BYTES_MAX];
	struct s3_listing listing;
	enum status status = STATUS_OK;

	*out = (struct bucket_timelines){0};
	memcpy(place.store_id, store_id, STORE_ID_BYTES);
	bucket_key(prefix, store_id, BUCKET_ARCHIVE, "");
	if (s3_list(client, prefix, S3_ONE_LEVEL, &listing, err) != STATUS_OK)
		return err->code;
	out->timelines =
	    mem_new_array(listing.count + 1, sizeof(*out->timelines));
	for (size_t i = 0; i < listing.count && status == STATUS_OK; i++) {
		struct bucket_timeline *timeline = &out->timelines[out->count];
		const char *key = listing.objects[i].key;

		if (strlen(key) != BACKUP_NAME_BYTES)
			continue;
		memcpy(place.name, key, BACKUP_NAME_BYTES - 1);
		if (!backup_is_name(place.name) ||
		    strcmp(place.name, TIMELINE_FENCE_NAME) == 0)
			continue;
		*timeline = (struct bucket_timeline){.place = place};
		status = read_timeline(timeline, err);
		/* Some servers list a directory whose objects are deleted. */
		if (timeline->head.kind == PIECE_NONE &&
		    timeline->segments.damage.code == STATUS_OK)
			timeline_segments_deinit(&timeline->segments);
		else
			out->count++;
	}
	s3_listing_deinit(&listing);
	if (status != STATUS_OK)
		bucket_timelines_deinit(out);
	return status;
}

void
bucket_timelines_deinit(struct bucket_timelines *list)
{
	for (size_t i = 0; i < list->count; i++)
		timeline_segments_deinit(&list->timelines[i].segments);
	mem_free(list->timelines);
	*list = (struct bucket_timelines){0};
}

enum status
bucket_timelines_find_named(const struct bucket_timelines *list,
    const char *path, struct bucket_timeline **out, struct error *err)
{
	const char *slash = strrchr(path, '/');

	for (size_t i = 0; i < list->count; i++) {
		*out = &list->timelines[i];
		if (strcmp(slash != NULL ? slash + 1 : path,
			(*out)->place.name) == 0)
			return STATUS_OK;
	}
	*out = NULL;
	return error_set(err, STATUS_NOT_FOUND,
	    "--archive: the bucket has no timeline %.60s", path);
}

uint64_t
bucket_timeline_begin_s(const struct bucket_timeline *timeline)
{
	return backup_order_name_time(timeline->place.name);
}

uint64_t
bucket_timeline_position(
    const struct bucket_timeline *timeline, const struct archive_backup *backup)
{
	return timeline->head.is_log ? backup->applied_index : backup->sequence;
}

enum status
bucket_timeline_get(struct bucket_timeline *timeline,
    const struct archive_piece *piece, struct piece_content *out,
    struct error *err)
{
	return piece->kind == PIECE_SEGMENT
	    ? timeline_segments_get(
		  &timeline->place, &timeline->segments, piece, out, err)
	    : timeline_get_piece(&timeline->place, piece, out, err);
}

/* The first layout does not record it, so its last segments are searched. */
enum status
bucket_timeline_last_write(
    struct bucket_timeline *timeline, uint64_t *out_ms, struct error *err)
{
	struct piece_content content = {0};
	enum status status = STATUS_OK;

	*out_ms = timeline->head.last_write_ms;
	for (size_t i = timeline->segments.state.count;
	     i-- > 0 && *out_ms == 0 && status == STATUS_OK;) {
		struct archive_piece piece =
		    timeline_segments_piece(&timeline->segments, i);

		status = bucket_timeline_get(timeline, &piece, &content, err);
		*out_ms = record_find_last_write(content.segment, piece.is_log)
			      .stamp_ms;
	}
	buffer_deinit(&content.bytes);
	return status == STATUS_CORRUPT ? STATUS_OK : status;
}

void
bucket_timeline_header(
    struct bucket_timeline *timeline, struct journal_segment_header *out)
{
	struct piece_pages pages = {.kind = PIECE_RECORDS};
	const struct archive_piece *piece = &timeline->head;
	struct piece_content content = {0};
	struct piece_list pieces = {0};
	struct segment_reader reader;
	struct error ignored;

	*out = (struct journal_segment_header){0};
	if (piece->kind == PIECE_MARK &&
	    timeline_list_page(&timeline->place, &pages, &pieces, &ignored) ==
		STATUS_OK &&
	    pieces.count > 0)
		piece = pieces.pieces;
	if ((piece->kind == PIECE_RECORDS || piece->kind == PIECE_SEGMENT) &&
	    bucket_timeline_get(timeline, piece, &content, &ignored) ==
		STATUS_OK &&
	    segment_reader_init(&reader, content.segment))
		*out = reader.header;
	buffer_deinit(&content.bytes);
	piece_list_deinit(&pieces);
}

enum status
bucket_timeline_provenance(struct bucket_timeline *timeline,
    struct provenance *out, bool *is_stopped, struct error *err)
{
	if (timeline->head.kind == PIECE_RECORDS ||
	    timeline->head.kind == PIECE_MARK)
		return timeline_get_provenance(
		    &timeline->place, &timeline->head, out, is_stopped, err);
	*out = (struct provenance){0};
	*is_stopped = false;
	if (timeline->head.kind == PIECE_SEGMENT)
		timeline_segments_node(&timeline->segments, out->node);
	return STATUS_OK;
}
