#include "kvctl/backup/bucket/timeline_prune.h"

#include <string.h>

#include "common/base/arithmetic.h"
#include "common/os/clock.h"
#include "kvctl/backup/bucket/bucket_catalog.h"
#include "kvctl/backup/bucket/timeline_match.h"

/*
 * Finds the lowest position that a backup may need. Every backup from before
 * the timeline's end counts, and the newest timeline is always kept.
 */
static enum status
find_kept(const struct bucket_timelines *list,
    const struct bucket_timeline *timeline,
    const struct bucket_catalog *catalog, uint64_t *out, struct error *err)
{
	uint64_t now_s = clock_wall_ms(&clock_system) / 1000;

	*out = TIMELINE_UNNEEDED;
	for (size_t i = 0; i < catalog->list.count; i++) {
		const struct archive_backup *backup =
		    &catalog->indexes[i].position;
		uint64_t position = bucket_timeline_position(timeline, backup);
		uint64_t made_s = catalog->list.backups[i].made_s;
		bool is_concurrent =
		    made_s <= timeline->head.archived_s || made_s > now_s;
		struct bucket_timeline *own = NULL;

		if (position >= *out ||
		    memcmp(backup->store_id, timeline->place.store_id,
			STORE_ID_BYTES) != 0)
			continue;
		if (!is_concurrent &&
		    timeline_match_guess(list, backup, &own, err) != STATUS_OK)
			return err->code;
		if (is_concurrent || own == timeline)
			*out = position;
	}
	if (*out == TIMELINE_UNNEEDED &&
	    timeline == &list->timelines[list->count - 1])
		*out = 0;
	return STATUS_OK;
}

struct deletion {
	const struct timeline_place *place;
	const struct archive_piece *pieces;
};

static enum status
delete_piece(
    void *context, struct s3_client *client, size_t index, struct error *err)
{
	const struct deletion *deletion = context;
	const struct archive_piece *piece = &deletion->pieces[index];
	char key[S3_KEY_BYTES_MAX];

	timeline_flag_key(deletion->place, piece, key);
	if (piece->is_flagged && s3_delete(client, key, err) != STATUS_OK)
		return err->code;
	timeline_piece_key(deletion->place, piece, key);
	return s3_delete(client, key, err);
}

static enum status
delete_pieces(const struct timeline_place *place,
    const struct archive_piece *pieces, size_t count, struct error *err)
{
	struct deletion deletion = {place, pieces};

	return s3_parallel(place->client, count, delete_piece, &deletion, err);
}

/* Sets *first to the first piece that stays, or to PIECE_NONE. */
static enum status
prune_pieces(const struct timeline_place *place, uint64_t kept,
    struct archive_piece *first, size_t *count, struct error *err)
{
	struct piece_pages pages = {.kind = PIECE_RECORDS};
	struct piece_list list = {0};
	enum status status = STATUS_OK;
	size_t old = 0;

	while (status == STATUS_OK && old == list.count && !pages.is_at_end) {
		status = timeline_list_page(place, &pages, &list, err);
		while (
		    old < list.count && list.pieces[old].last_position < kept)
			old++;
	}
	if (old == list.count && old > 0 && kept != TIMELINE_UNNEEDED)
		old--;
	*first =
	    old < list.count ? list.pieces[old] : (struct archive_piece){0};
	if (status == STATUS_OK)
		status = delete_pieces(place, list.pieces, old, err);
	*count += old;
	piece_list_deinit(&list);
	return status;
}

/* Of the marks up to the position, the newest stays. */
static enum status
prune_marks(
    const struct timeline_place *place, uint64_t kept, struct error *err)
{
	struct piece_pages pages = {.kind = PIECE_MARK};
	size_t spared = kept == TIMELINE_UNNEEDED ? 0 : 1;
	struct piece_list list = {0};
	enum status status = STATUS_OK;

	archive_piece_name_start(PIECE_MARK, kept, UINT64_MAX, pages.after);
	while (status == STATUS_OK && !pages.is_at_end)
		status = timeline_list_page(place, &pages, &list, err);
	if (status == STATUS_OK && list.count > spared)
		status = delete_pieces(
		    place, list.pieces + spared, list.count - spared, err);
	piece_list_deinit(&list);
	return status;
}

/* `first` is the first piece that stays; it may replace all segments. */
static enum status
prune_segments(struct bucket_timeline *timeline, uint64_t kept,
    const struct archive_piece *first, size_t *count, struct error *err)
{
	const struct timeline_state *state = &timeline->segments.state;
	size_t index = SIZE_MAX;

	if (kept != TIMELINE_UNNEEDED && state->count == 0)
		return STATUS_OK;
	if (kept != TIMELINE_UNNEEDED &&
	    (first->kind == PIECE_NONE || first->first_position > kept ||
		first->last_sequence <
		    state->segments[state->count - 1].last.sequence))
		index = timeline_state_first_needed(state, kept);
	return timeline_segments_prune(
	    &timeline->place, &timeline->segments, index, count, err);
}

enum status
timeline_prune_before(struct bucket_timeline *timeline, uint64_t kept,
    size_t *count, struct error *err)
{
	struct archive_piece first;

	if (prune_pieces(&timeline->place, kept, &first, count, err) !=
		STATUS_OK ||
	    prune_marks(&timeline->place, kept, err) != STATUS_OK)
		return err->code;
	return prune_segments(timeline, kept, &first, count, err);
}

enum status
timeline_prune_store(struct s3_client *client,
    const struct bucket_catalog *catalog, const uint8_t *store_id,
    size_t *count, struct error *err)
{
	struct bucket_timelines list;
	enum status status =
	    bucket_timelines_read(client, store_id, &list, err);

	*count = 0;
	for (size_t i = 0; i < list.count && status == STATUS_OK; i++) {
		struct bucket_timeline *timeline = &list.timelines[i];
		uint64_t kept;

		status = find_kept(&list, timeline, catalog, &kept, err);
		if (status == STATUS_OK)
			status =
			    timeline_prune_before(timeline, kept, count, err);
	}
	bucket_timelines_deinit(&list);
	return status;
}
