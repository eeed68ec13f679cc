/*
 * Every object gets a new key, so nothing is ever replaced. A request that
 * timed out may still be applied later. So after any failure the uploader asks
 * the bucket where the timeline ends, as it does when it starts.
 */
#include "kvctl/backup/bucket/timeline_upload.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/base/mem.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/owner.h"
#include "common/os/random.h"
#include "common/os/time_note.h"
#include "common/engine/shard/slot_table.h"
#include "common/store/store_files.h"
#include "kvctl/backup/bucket/piece_builder.h"
#include "kvctl/backup/bucket/segment_cursor.h"
#include "kvctl/backup/bucket/timeline_segments.h"
#include "kvctl/cli/kvctl.h"
#include "storaged/archive/spool_limit.h"
#include "storaged/archive/timeline_stop.h"

/* A time note in the local timeline: its name in the bucket, if changed. */
#define RENAMED_NAME "uploaded-as"
#define PIECES_PER_STEP 4
/* A reader finds the last piece by listing those after the newest mark. */
#define PIECES_PER_MARK 16
#define ID_BITS 48

struct timeline_upload {
	char path[PATH_BYTES_MAX];
	char data_directory[PATH_BYTES_MAX];
	struct timeline_place place;
	char node[TIMELINE_NODE_BYTES_MAX + 1];
	struct segment_cursor cursor; /* after the last uploaded record */
	struct piece_builder builder;
	bool is_loaded; /* cursor and builder agree with the bucket */
	bool is_checked; /* this step has seen where the bucket ends */
	size_t unmarked_count;
	/* Writes missing before this sequence need no further backup. */
	uint64_t covered_sequence;
	uint64_t stored_s; /* the time in the newest piece or mark */
	uint64_t complete_s; /* up to when the bucket has every write */
	bool is_idle; /* the last object has changed only the time */
	struct provenance provenance;
	bool is_stopped; /* the local timeline, when this step began */
	/* Of the newest piece or mark: */
	struct provenance stored_provenance;
	bool has_stored_stop;
	uint64_t mark_id; /* 0: it is no mark */
};

struct timeline_upload *
timeline_upload_create(const char *timeline, const char *data_directory,
    const struct timeline_writer *writer)
{
	struct timeline_upload *upload = mem_new(sizeof(*upload));
	uint64_t renamed_s = time_note_read(timeline, RENAMED_NAME);

	snprintf(upload->path, PATH_BYTES_MAX, "%s", timeline);
	snprintf(upload->data_directory, PATH_BYTES_MAX, "%s", data_directory);
	memcpy(upload->place.store_id, writer->store_id, STORE_ID_BYTES);
	memcpy(upload->node, writer->node, sizeof(upload->node));
	upload->cursor.directory = upload->path;
	if (renamed_s > 0)
		backup_name(renamed_s * 1000, upload->place.name);
	else
		snprintf(upload->place.name, BACKUP_NAME_BYTES, "%s",
		    strrchr(timeline, '/') + 1);
	return upload;
}

void
timeline_upload_close(struct timeline_upload *upload)
{
	if (upload == NULL)
		return;
	segment_cursor_deinit(&upload->cursor);
	piece_builder_deinit(&upload->builder);
	provenance_deinit(&upload->provenance);
	provenance_deinit(&upload->stored_provenance);
	mem_free(upload);
}

void
timeline_upload_describe(
    struct timeline_upload *upload, const struct provenance *provenance)
{
	provenance_copy(&upload->provenance, provenance);
}

uint64_t
timeline_upload_archived_s(const struct timeline_upload *upload)
{
	return upload->complete_s;
}

static enum status
replace_note(
    const char *directory, const char *name, uint64_t time_s, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, directory, name);
	return time_note_replace(file_system_real(), directory, name, time_s,
		   err) == STATUS_OK
	    ? owner_give(path, NULL, err)
	    : err->code;
}

/* Requests a new backup. One of this second may be older than the gap. */
static enum status
note_gap(const struct timeline_upload *upload, struct error *err)
{
	return replace_note(upload->data_directory, ARCHIVE_GAP_NAME,
	    clock_wall_ms(&clock_system) / 1000 + 1, err);
}

static enum status
rename_timeline(
    struct timeline_upload *upload, const char *reason, struct error *err)
{
	uint64_t now_s = clock_wall_ms(&clock_system) / 1000;
	char name[BACKUP_NAME_BYTES];

	if (note_gap(upload, err) != STATUS_OK ||
	    replace_note(upload->path, RENAMED_NAME, now_s, err) != STATUS_OK)
		return err->code;
	backup_name(now_s * 1000, name);
	kvctl_note("timeline %s in the bucket %s; continuing in timeline %s",
	    upload->place.name, reason, name);
	memcpy(upload->place.name, name, BACKUP_NAME_BYTES);
	upload->is_loaded = false;
	return STATUS_OK;
}

/*
 * Continues after a piece or mark. Sets *reason if the timeline in the bucket
 * cannot be continued.
 */
static enum status
resume_after(struct timeline_upload *upload, const struct archive_piece *piece,
    const char **reason, struct error *err)
{
	struct piece_content content = {0};
	enum status status =
	    timeline_get_piece(&upload->place, piece, &content, err);

	provenance_deinit(&upload->stored_provenance);
	if (status == STATUS_OK)
		archive_piece_provenance(&content, &upload->stored_provenance);
	buffer_deinit(&content.bytes);
	if (status == STATUS_CORRUPT)
		*reason = "ends with a damaged object";
	if (status != STATUS_OK)
		return status;
	piece_builder_resume(&upload->builder, piece, &content);
	status = segment_cursor_seek(&upload->cursor,
	    (struct journal_mark){piece->last_sequence, content.last_checksum},
	    err);
	if (status == STATUS_CONFLICT)
		*reason = "has writes that this node lacks, as after cloning "
			  "or a rollback of its disk";
	return status;
}

static enum status upload_mark(struct timeline_upload *upload,
    uint64_t archived_s, bool is_stopped, struct error *err);

/*
 * Sets *reason if the last piece lacks the requested server-side encryption. A
 * mark, which has no records, first shows that the server encrypts by now.
 * Otherwise each retry would leave another timeline with an unencrypted piece.
 */
static enum status
check_encryption(struct timeline_upload *upload,
    const struct archive_piece *piece, const char **reason, struct error *err)
{
	char key[S3_KEY_BYTES_MAX];
	bool is_confirmed;

	timeline_piece_key(&upload->place, piece, key);
	if (s3_confirm_sse(upload->place.client, key, piece->stored_bytes,
		&is_confirmed, err) != STATUS_OK)
		return err->code;
	if (is_confirmed)
		return STATUS_OK;
	if (upload_mark(upload, upload->stored_s, false, err) != STATUS_OK)
		return err->code;
	*reason =
	    "ends with an object that lacks the encryption of KVCTL_BACKUP_SSE";
	return error_set(err, STATUS_CONFLICT, "%s is not encrypted", key);
}

/* Reads what the last piece's newest mark says about the node. */
static enum status
resume_mark(struct timeline_upload *upload, const struct archive_piece *mark,
    struct error *err)
{
	upload->stored_s = mark->archived_s;
	upload->mark_id = mark->id;
	provenance_deinit(&upload->stored_provenance);
	return timeline_get_provenance(&upload->place, mark,
	    &upload->stored_provenance, &upload->has_stored_stop, err);
}

/* Continues after the last piece, or else at the start of the spool. */
static enum status
resume_pieces(
    struct timeline_upload *upload, const char **reason, struct error *err)
{
	struct timeline_end end;

	if (timeline_read_end(&upload->place, &end, err) != STATUS_OK)
		return err->code;
	upload->unmarked_count =
	    end.mark.kind == PIECE_NONE ? PIECES_PER_MARK : end.unmarked_count;
	/* The last pieces are lost; the spool may still have their records. */
	if (end.piece.kind == PIECE_NONE && end.mark.kind != PIECE_NONE &&
	    (resume_after(upload, &end.mark, reason, err) != STATUS_OK ||
		timeline_search_last(&upload->place, &end.piece, err) !=
		    STATUS_OK))
		return err->code;
	upload->stored_s = end.piece.archived_s;
	upload->has_stored_stop = false;
	upload->mark_id = 0;
	if (end.piece.kind == PIECE_NONE) {
		piece_builder_deinit(&upload->builder);
		return segment_cursor_rewind(&upload->cursor, err);
	}
	if (resume_after(upload, &end.piece, reason, err) != STATUS_OK ||
	    (end.mark.kind != PIECE_NONE &&
		end.mark.previous_id == end.piece.id &&
		resume_mark(upload, &end.mark, err) != STATUS_OK))
		return err->code;
	if (!upload->provenance.is_recorded)
		timeline_upload_describe(upload, &upload->stored_provenance);
	return check_encryption(upload, &end.piece, reason, err);
}

/* Returns true if records are missing before the cursor. */
static bool
is_at_gap(const struct timeline_upload *upload)
{
	const struct archive_piece *last = &upload->builder.last;

	return last->kind == PIECE_NONE
	    ? upload->cursor.header.number > 1
	    : upload->cursor.next_sequence != last->last_sequence + 1;
}

/* Sets *reason if the timeline has segments, which release 0.5.0 uploaded. */
static enum status
check_layout(const struct timeline_upload *upload, const char **reason,
    struct error *err)
{
	struct timeline_segments segments;
	bool has_segments;

	if (timeline_segments_read(&upload->place, &segments, err) != STATUS_OK)
		return err->code;
	has_segments = segments.state.count > 0;
	timeline_segments_deinit(&segments);
	if (!has_segments)
		return STATUS_OK;
	*reason = "has an earlier layout";
	return error_set(err, STATUS_CONFLICT, "the timeline %s", *reason);
}

static enum status
load(struct timeline_upload *upload, struct error *err)
{
	const char *reason = NULL;
	enum status status;

	upload->is_idle = false;
	upload->complete_s = 0;
	status = resume_pieces(upload, &reason, err);
	if (status == STATUS_OK &&
	    (upload->builder.last.kind == PIECE_NONE || is_at_gap(upload)))
		status = check_layout(upload, &reason, err);
	upload->is_loaded = upload->is_checked = status == STATUS_OK;
	return reason != NULL ? rename_timeline(upload, reason, err) : status;
}

/* Unloads if a clone has added a piece, or the bucket has lost the last. */
static enum status
check_end(struct timeline_upload *upload, struct error *err)
{
	if (upload->is_checked)
		return STATUS_OK;
	upload->is_checked = true;
	return timeline_ends_with(
	    &upload->place, &upload->builder.last, &upload->is_loaded, err);
}

static uint64_t
new_id(void)
{
	uint64_t id;

	random_fill(&id, sizeof(id));
	return id >> (64 - ID_BITS) | UINT64_C(1) << (ID_BITS - 1);
}

static enum status
put(struct timeline_upload *upload, const struct archive_piece *piece,
    struct piece_content *content, struct error *err)
{
	memcpy(content->node, upload->node, sizeof(content->node));
	content->provenance = &upload->provenance;
	if (timeline_put_piece(&upload->place, piece, content, err) !=
	    STATUS_OK)
		return err->code;
	upload->stored_s = piece->archived_s;
	provenance_copy(&upload->stored_provenance, &upload->provenance);
	upload->has_stored_stop = content->is_stopped;
	upload->mark_id = piece->kind == PIECE_MARK ? piece->id : 0;
	return STATUS_OK;
}

static enum status
upload_mark(struct timeline_upload *upload, uint64_t archived_s,
    bool is_stopped, struct error *err)
{
	struct piece_content content;
	struct archive_piece mark;

	piece_builder_mark(
	    &upload->builder, &upload->cursor.header, &mark, &content);
	mark.archived_s = archived_s;
	/* Of two marks with one time, the lower id is listed as the newer. */
	mark.id = upload->mark_id != 0 && archived_s == upload->stored_s
	    ? upload->mark_id - 1
	    : new_id();
	content.is_stopped = is_stopped;
	upload->unmarked_count = 0;
	return put(upload, &mark, &content, err);
}

/* Uploads from `record` on, and leaves there the first one that is left. */
static enum status
upload_piece(struct timeline_upload *upload, struct segment_record *record,
    uint64_t archived_s, struct error *err)
{
	struct segment_cursor *cursor = &upload->cursor;
	struct journal_segment_header header = cursor->header;
	struct piece_builder *builder = &upload->builder;
	struct piece_content content;

	header.first_sequence = cursor->next_sequence;
	if (is_at_gap(upload) &&
	    upload->covered_sequence != cursor->next_sequence) {
		if (note_gap(upload, err) != STATUS_OK)
			return err->code;
		upload->covered_sequence = cursor->next_sequence;
	}
	piece_builder_begin(builder, &header,
	    memcmp(header.store_id, upload->place.store_id, STORE_ID_BYTES) !=
		0);
	while (record->payload.size > 0 && piece_builder_add(builder, record)) {
		segment_cursor_advance(cursor, record);
		if (segment_cursor_peek(cursor, record, err) != STATUS_OK)
			return err->code;
	}
	if (archived_s == 0 || record->payload.size > 0 ||
	    cursor->next_sequence != builder->next.piece.last_sequence + 1)
		archived_s = upload->stored_s;
	piece_builder_finish(builder, archived_s, new_id(), &content);
	upload->is_idle = false;
	if (put(upload, &builder->last, &content, err) != STATUS_OK)
		return err->code;
	return ++upload->unmarked_count < PIECES_PER_MARK
	    ? STATUS_OK
	    : upload_mark(upload, archived_s, false, err);
}

/* A timeline without records gets an empty piece, which marks can refer to. */
static enum status
upload_pieces(struct timeline_upload *upload, uint64_t archived_s,
    bool *has_more, struct error *err)
{
	struct segment_record record;

	if (segment_cursor_peek(&upload->cursor, &record, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < PIECES_PER_STEP &&
	     (record.payload.size > 0 ||
		 upload->builder.last.kind == PIECE_NONE);
	     i++) {
		if (check_end(upload, err) != STATUS_OK)
			return err->code;
		if (!upload->is_loaded)
			return STATUS_OK;
		if (upload_piece(upload, &record, archived_s, err) != STATUS_OK)
			return err->code;
	}
	*has_more = record.payload.size > 0;
	return STATUS_OK;
}

/* Returns true if storing a later time is not worth a request yet. */
static bool
may_defer(const struct timeline_upload *upload, uint64_t archived_s)
{
	uint64_t stored_s = upload->stored_s;
	uint64_t interval_s =
	    time_note_read(upload->data_directory, ARCHIVE_INTERVAL_NAME);

	/* A deployment is restored to a moment that all its shards reach. */
	if (upload->provenance.table != NULL)
		return false;
	/* `backup list` prints a range only if it reaches the backup. */
	if (stored_s < time_note_read(upload->data_directory, BACKUP_NOTE_NAME))
		return false;
	return upload->is_idle && archived_s > stored_s &&
	    archived_s <
	    stored_s + TIMELINE_UPLOAD_IDLE_INTERVALS * interval_s &&
	    archived_s < stored_s + TIMELINE_UPLOAD_IDLE_S_MAX;
}

/* Returns true if the newest object is wrong about the node. */
static bool
has_news(const struct timeline_upload *upload)
{
	const struct provenance *stored = &upload->stored_provenance;
	const struct provenance *known = &upload->provenance;

	return upload->is_stopped != upload->has_stored_stop ||
	    known->instance_id != stored->instance_id ||
	    !slot_table_equal(known->table, stored->table);
}

/* The bucket has all records that were written before `archived_s`. */
static enum status
upload_time(
    struct timeline_upload *upload, uint64_t archived_s, struct error *err)
{
	if (has_news(upload) ||
	    (archived_s != upload->stored_s &&
		!may_defer(upload, archived_s))) {
		if (check_end(upload, err) != STATUS_OK)
			return err->code;
		if (!upload->is_loaded)
			return STATUS_OK;
		if (upload_mark(upload, archived_s, upload->is_stopped, err) !=
		    STATUS_OK)
			return err->code;
		upload->is_idle = true;
	}
	upload->complete_s = archived_s;
	return STATUS_OK;
}

static enum status
remove_uploaded(const struct timeline_upload *upload, struct error *err)
{
	const struct number_list *local = &upload->cursor.numbers;
	uint64_t last = upload->cursor.header.number;

	for (size_t i = 0; i < local->count &&
	     local->numbers[i] + SPOOL_SEGMENTS_KEPT <= last;
	     i++) {
		char path[PATH_BYTES_MAX];

		store_file_path(
		    path, upload->path, STORE_SEGMENT, local->numbers[i]);
		if (path_remove(file_system_real(), path, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* `archived_s` was read before the segments were listed. */
static enum status
upload_listed(struct timeline_upload *upload, uint64_t archived_s,
    bool *has_more, struct error *err)
{
	if (upload_pieces(upload, archived_s, has_more, err) != STATUS_OK)
		return err->code;
	if (!upload->is_loaded)
		return STATUS_OK;
	if (*has_more || archived_s == 0 || is_at_gap(upload))
		upload->complete_s = upload->stored_s;
	else if (upload_time(upload, archived_s, err) != STATUS_OK)
		return err->code;
	return upload->is_loaded && !is_at_gap(upload)
	    ? remove_uploaded(upload, err)
	    : STATUS_OK;
}

enum status
timeline_upload_step(struct timeline_upload *upload, struct s3_client *client,
    bool *has_more, struct error *err)
{
	uint64_t archived_s;
	enum status status;

	/* The archiver writes these three in the opposite order. */
	upload->is_stopped = timeline_stop_is_recorded(upload->path);
	archived_s = time_note_read(upload->path, ARCHIVED_NAME);
	status = segment_cursor_refresh(&upload->cursor, err);
	*has_more = false;
	upload->place.client = client;
	upload->is_checked = false;
	if (status == STATUS_OK && upload->cursor.numbers.count == 0)
		return STATUS_OK;
	/* The node's recovery replaces its last segment. */
	if (status == STATUS_OK &&
	    (!upload->is_loaded || upload->cursor.file == NULL))
		status = load(upload, err);
	if (status == STATUS_OK && upload->is_loaded)
		status = upload_listed(upload, archived_s, has_more, err);
	if (status != STATUS_OK)
		upload->is_loaded = false;
	return status;
}
