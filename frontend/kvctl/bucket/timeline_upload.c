/*
 * A request that timed out may still be applied later. So a key always gets the
 * same bytes: a failed chunk is retried with the same range, and a segment gets
 * a new generation whenever its file is opened. The file stays open, so that
 * its inode number cannot be reused by a replacement.
 */
#include "frontend/kvctl/bucket/timeline_upload.h"

#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/journal/journal.h"
#include "common/journal/journal_format.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/owner.h"
#include "common/os/small_file.h"
#include "common/os/time_note.h"
#include "common/store/store_files.h"
#include "frontend/kvctl/bucket/timeline_state.h"
#include "frontend/kvctl/cli/kvctl.h"
#include "replicator/log/entry_record.h"
#include "storaged/archive/spool_limit.h"
#include "storaged/archive/timeline_gaps.h"
#include "storaged/archive/timeline_writer.h"
#include "storaged/backup/backup_folder.h"
#include "storaged/inspect/data_folder.h"

/* A time note in the local timeline: its name in the bucket, if changed. */
#define RENAMED_NAME "uploaded-as"
#define SEGMENTS_PER_STEP 4
/* The state of an idle node is stored after this many intervals or seconds. */
#define IDLE_INTERVALS 6
#define IDLE_S_MAX 60
#define SMALL_FILE_BYTES_MAX ((size_t)1 << 20)

/* The local file of the last uploaded segment, or of the next one. */
struct open_segment {
	struct file *file; /* owned; NULL: none is open */
	uint64_t number;
	uint64_t generation;
	uint64_t uploaded_bytes; /* in this generation */
	uint64_t checked_bytes; /* the state has all records up to here */
	uint64_t chunk_end; /* of the last chunk that was sent */
};

struct timeline_upload {
	char path[PATH_BYTES_MAX];
	char data_directory[PATH_BYTES_MAX];
	uint8_t store_id[STORE_ID_BYTES];
	char name[BACKUP_NAME_BYTES]; /* in the bucket */
	bool is_loaded;
	struct timeline_state state;
	bool is_dirty; /* the bucket lacks a change of `state` */
	/* The state object as last read or written; empty: there is none. */
	struct buffer stored;
	uint64_t complete_s; /* up to when the bucket has every write */
	bool is_idle; /* the last stored state changed only the time */
	struct open_segment open;
};

struct timeline_upload *
timeline_upload_create(
    const char *timeline, const char *data_directory, const uint8_t *store_id)
{
	struct timeline_upload *upload = mem_new(sizeof(*upload));
	uint64_t renamed_s = time_note_read(timeline, RENAMED_NAME);

	snprintf(upload->path, PATH_BYTES_MAX, "%s", timeline);
	snprintf(upload->data_directory, PATH_BYTES_MAX, "%s", data_directory);
	memcpy(upload->store_id, store_id, STORE_ID_BYTES);
	if (renamed_s > 0)
		backup_name(renamed_s * 1000, upload->name);
	else
		snprintf(upload->name, BACKUP_NAME_BYTES, "%s",
		    strrchr(timeline, '/') + 1);
	return upload;
}

static void
close_segment(struct timeline_upload *upload)
{
	file_close(upload->open.file);
	upload->open = (struct open_segment){0};
}

void
timeline_upload_reload(struct timeline_upload *upload)
{
	upload->is_loaded = false;
}

void
timeline_upload_close(struct timeline_upload *upload)
{
	if (upload == NULL)
		return;
	close_segment(upload);
	timeline_state_deinit(&upload->state);
	buffer_deinit(&upload->stored);
	mem_free(upload);
}

uint64_t
timeline_upload_archived_s(const struct timeline_upload *upload)
{
	return upload->complete_s;
}

/* Returns NULL if nothing is uploaded. */
static struct uploaded_segment *
last_segment(const struct timeline_upload *upload)
{
	const struct timeline_state *state = &upload->state;

	return state->count > 0 ? &state->segments[state->count - 1] : NULL;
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
	(void)kvctl_say(EXIT_DONE,
	    "note: timeline %s in the bucket %s; continuing in timeline %s",
	    upload->name, reason, name);
	memcpy(upload->name, name, BACKUP_NAME_BYTES);
	upload->is_loaded = false;
	return STATUS_OK;
}

/* Leaves `out` empty if the bucket has no state. */
static enum status
get_state(const struct timeline_upload *upload, struct s3_client *client,
    struct buffer *out, struct error *err)
{
	char key[S3_KEY_BYTES_MAX];
	enum status status;

	timeline_state_key(
	    key, upload->store_id, upload->name, TIMELINE_STATE_NAME);
	status = s3_get(client, key, TIMELINE_STATE_BYTES_MAX, out, err);
	if (status != STATUS_NOT_FOUND)
		return status;
	buffer_clear(out, 0);
	return STATUS_OK;
}

/* A prune deletes the oldest segments, and leaves the state to its writer. */
static enum status
forget_pruned(
    struct timeline_upload *upload, struct s3_client *client, struct error *err)
{
	struct timeline_state *state = &upload->state;
	char prefix[S3_KEY_BYTES_MAX];
	struct s3_listing listing;
	size_t pruned = 0;

	timeline_state_key(prefix, upload->store_id, upload->name, "");
	if (s3_list(client, prefix, S3_RECURSIVE, &listing, err) != STATUS_OK)
		return err->code;
	for (; pruned + 1 < state->count; pruned++) {
		char name[CHUNK_NAME_BYTES];

		timeline_state_chunk_name(&state->segments[pruned], 0, name);
		if (s3_listing_find(&listing, name) != NULL)
			break;
	}
	s3_listing_deinit(&listing);
	state->count -= pruned;
	memmove(state->segments, state->segments + pruned,
	    state->count * sizeof(*state->segments));
	return STATUS_OK;
}

static enum status
load_state(
    struct timeline_upload *upload, struct s3_client *client, struct error *err)
{
	close_segment(upload);
	timeline_state_deinit(&upload->state);
	upload->is_dirty = false;
	upload->is_idle = false;
	upload->complete_s = 0;
	if (get_state(upload, client, &upload->stored, err) != STATUS_OK)
		return err->code;
	if (buffer_size(&upload->stored) > 0) {
		if (timeline_state_decode(buffer_slice(&upload->stored),
			&upload->state, err) != STATUS_OK)
			return rename_timeline(
			    upload, "has a state that cannot be decoded", err);
		if (forget_pruned(upload, client, err) != STATUS_OK)
			return err->code;
	}
	upload->is_loaded = true;
	return STATUS_OK;
}

/* If another process has changed the stored state, it is loaded instead. */
static enum status
store_state(
    struct timeline_upload *upload, struct s3_client *client, struct error *err)
{
	char key[S3_KEY_BYTES_MAX];
	struct buffer bytes = {0};
	struct s3_payload payload;
	enum status status = get_state(upload, client, &bytes, err);

	if (status == STATUS_OK &&
	    !slice_equal(buffer_slice(&bytes), buffer_slice(&upload->stored)))
		upload->is_loaded = false;
	buffer_deinit(&bytes);
	if (status != STATUS_OK || !upload->is_loaded)
		return status;
	if (timeline_state_encode(&upload->state, &bytes, err) != STATUS_OK)
		return error_wrap(err, "%s", upload->path);
	timeline_state_key(
	    key, upload->store_id, upload->name, TIMELINE_STATE_NAME);
	s3_payload_of_bytes(buffer_slice(&bytes), &payload);
	if (s3_put(client, key, &payload, err) != STATUS_OK) {
		buffer_deinit(&bytes);
		return err->code;
	}
	buffer_deinit(&upload->stored);
	upload->stored = bytes;
	upload->is_dirty = false;
	return STATUS_OK;
}

/*
 * CONFLICT: the file lacks the last uploaded record. The bytes cannot be
 * compared, because the node's recovery encodes its last segment again.
 */
static enum status
check_continues(struct file *file, const struct uploaded_segment *segment,
    struct error *err)
{
	struct journal_mark mark;

	if (journal_copy_mark(file, UINT64_MAX, segment->last.sequence, &mark,
		err) != STATUS_OK)
		return err->code;
	return mark.sequence == segment->last.sequence &&
		mark.checksum == segment->last.checksum
	    ? STATUS_OK
	    : error_set(err, STATUS_CONFLICT, "%s differs from its upload",
		  file_path(file));
}

static enum status
open_segment(struct timeline_upload *upload, uint64_t number, struct error *err)
{
	const struct uploaded_segment *last = last_segment(upload);
	struct open_segment *open = &upload->open;
	uint64_t generation = clock_wall_ms(&clock_system);
	char path[PATH_BYTES_MAX];

	store_file_path(path, upload->path, STORE_SEGMENT, number);
	if (open->file != NULL &&
	    path_leads_to(path, file_descriptor(open->file)))
		return STATUS_OK;
	if (generation <= open->generation)
		generation = open->generation + 1;
	if (last != NULL && generation <= last->generation)
		generation = last->generation + 1;
	close_segment(upload);
	if (file_open(file_system_real(), path, &open->file, err) != STATUS_OK)
		return err->code;
	open->number = number;
	open->generation = generation;
	if (last == NULL || last->number != number ||
	    check_continues(open->file, last, err) == STATUS_OK)
		return STATUS_OK;
	close_segment(upload);
	return err->code;
}

static enum status
on_first_entry(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct log_entry entry;
	uint64_t index;

	if (entry_record_decode(payload, &index, &entry, err) != STATUS_OK)
		return err->code;
	*(uint64_t *)context = index;
	return error_set(err, STATUS_SHUTDOWN, "the first entry was read");
}

/* Leaves `first` at 0 while a segment of a log has no entry. */
static void
read_first(struct timeline_upload *upload, struct uploaded_segment *segment)
{
	struct journal_segment_header header;
	struct journal_options journal = {
	    .fs = file_system_real(),
	    .directory = upload->path,
	    .store_id = header.store_id,
	};
	struct journal_recovery report;
	struct error ignored;

	if (!data_folder_read_segment(file_path(upload->open.file), &header))
		return;
	upload->state.is_log =
	    memcmp(header.store_id, upload->store_id, STORE_ID_BYTES) != 0;
	journal.shard = header.shard;
	if (upload->state.is_log)
		(void)!journal_read(&journal, header.first_sequence - 1,
		    on_first_entry, &segment->first, &report, &ignored);
	else
		segment->first = header.first_sequence;
}

/* Uploads the open segment up to `size`, or retries the chunk that failed. */
static enum status
upload_chunk(struct timeline_upload *upload, struct s3_client *client,
    uint64_t size, struct error *err)
{
	struct open_segment *open = &upload->open;
	const struct uploaded_segment segment = {
	    .number = open->number, .generation = open->generation};
	char name[CHUNK_NAME_BYTES];
	char key[S3_KEY_BYTES_MAX];
	struct s3_payload payload;

	if (open->chunk_end == open->uploaded_bytes)
		open->chunk_end = size;
	timeline_state_chunk_name(&segment, open->uploaded_bytes, name);
	timeline_state_key(key, upload->store_id, upload->name, name);
	if (s3_payload_of_file(open->file, open->uploaded_bytes,
		open->chunk_end - open->uploaded_bytes, &payload,
		err) != STATUS_OK ||
	    s3_put(client, key, &payload, err) != STATUS_OK)
		return err->code;
	open->uploaded_bytes = open->chunk_end;
	return STATUS_OK;
}

/*
 * Uploads the new bytes of the last uploaded segment, or of a later one.
 * `has_previous`: the segment before it is still in the local timeline.
 */
static enum status
upload_segment(struct timeline_upload *upload, struct s3_client *client,
    uint64_t number, bool has_previous, struct error *err)
{
	struct timeline_state *state = &upload->state;
	const struct uploaded_segment *last = last_segment(upload);
	bool is_new = last == NULL || last->number != number;
	struct uploaded_segment segment = {
	    .number = number,
	    .archived_s = timeline_state_archived_s(state),
	    .is_after_gap = number > 1 && !has_previous,
	};
	struct journal_mark mark;
	uint64_t size;

	if (!is_new)
		segment = *last;
	if (open_segment(upload, number, err) != STATUS_OK ||
	    file_size(upload->open.file, &size, err) != STATUS_OK)
		return err->code;
	if (size == upload->open.checked_bytes)
		return STATUS_OK;
	if (journal_copy_mark(
		upload->open.file, size, UINT64_MAX, &mark, err) != STATUS_OK)
		return err->code;
	if (!is_new && mark.sequence == segment.last.sequence) {
		upload->open.checked_bytes = size;
		return STATUS_OK;
	}
	while (upload->open.uploaded_bytes < size)
		if (upload_chunk(upload, client, size, err) != STATUS_OK)
			return err->code;
	if (s3_sha256_of_file(upload->open.file, size, segment.sha256, err) !=
		STATUS_OK ||
	    (is_new && segment.is_after_gap &&
		note_gap(upload, err) != STATUS_OK))
		return err->code;
	segment.generation = upload->open.generation;
	segment.bytes = upload->open.checked_bytes = size;
	segment.last = mark;
	if (segment.first == 0)
		read_first(upload, &segment);
	if (is_new)
		state->segments = mem_resize(
		    state->segments, ++state->count * sizeof(segment));
	*last_segment(upload) = segment;
	upload->is_dirty = true;
	return STATUS_OK;
}

/* CONFLICT: the local timeline does not continue the uploaded one. */
static enum status
upload_segments(struct timeline_upload *upload, struct s3_client *client,
    const struct number_list *local, bool *has_more, struct error *err)
{
	const struct uploaded_segment *last = last_segment(upload);
	uint64_t from = last != NULL ? last->number : 0;
	size_t count = 0;

	if (local->numbers[local->count - 1] < from)
		return error_set(err, STATUS_CONFLICT,
		    "%s ends before its upload", upload->path);
	for (size_t i = 0; i < local->count && !*has_more; i++) {
		uint64_t number = local->numbers[i];

		if (number < from)
			continue;
		if (upload_segment(upload, client, number,
			i > 0 && local->numbers[i - 1] == number - 1,
			err) != STATUS_OK)
			return err->code;
		*has_more =
		    ++count == SEGMENTS_PER_STEP && i + 1 < local->count;
	}
	return STATUS_OK;
}

static enum status
read_small_file(const struct timeline_upload *upload, const char *name,
    struct buffer *out, struct error *err)
{
	enum status status;

	buffer_clear(out, 0);
	status = small_file_read(file_system_real(), upload->path, name,
	    SMALL_FILE_BYTES_MAX, out, err);
	return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status
remove_uploaded(const struct timeline_upload *upload,
    const struct number_list *local, struct error *err)
{
	uint64_t last = last_segment(upload)->number;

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

/* Returns true if storing a later time is not worth a request yet. */
static bool
may_defer(const struct timeline_upload *upload, uint64_t archived_s)
{
	uint64_t stored_s = timeline_state_archived_s(&upload->state);
	uint64_t interval_s =
	    time_note_read(upload->data_directory, ARCHIVE_INTERVAL_NAME);

	/* `backup list` prints a range only if it reaches the backup. */
	if (stored_s < time_note_read(upload->data_directory, BACKUP_NOTE_NAME))
		return false;
	return upload->is_idle && !upload->is_dirty && archived_s > stored_s &&
	    archived_s < stored_s + IDLE_INTERVALS * interval_s &&
	    archived_s < stored_s + IDLE_S_MAX;
}

/* `archived_s` was read before the segments were listed. */
static enum status
upload_listed(struct timeline_upload *upload, struct s3_client *client,
    const struct number_list *local, uint64_t archived_s, bool *has_more,
    struct error *err)
{
	struct timeline_state *state = &upload->state;
	enum status status =
	    upload_segments(upload, client, local, has_more, err);

	if (status == STATUS_CONFLICT)
		return rename_timeline(upload,
		    "has writes that this node lacks, as after cloning or a "
		    "rollback of its disk",
		    err);
	if (status != STATUS_OK || state->count == 0)
		return status;
	if (!*has_more && may_defer(upload, archived_s)) {
		upload->complete_s = archived_s;
		return STATUS_OK;
	}
	if (upload->is_dirty)
		upload->is_idle = false;
	if (!*has_more && archived_s > 0 &&
	    archived_s != timeline_state_archived_s(state)) {
		upload->is_idle = !upload->is_dirty;
		last_segment(upload)->archived_s = archived_s;
		upload->is_dirty = true;
	}
	if (upload->is_dirty &&
	    (read_small_file(upload, TIMELINE_WRITER_NAME, &state->writer,
		 err) != STATUS_OK ||
		read_small_file(upload, TIMELINE_GAPS_NAME, &state->gaps,
		    err) != STATUS_OK ||
		store_state(upload, client, err) != STATUS_OK))
		return err->code;
	if (!upload->is_loaded)
		return STATUS_OK;
	upload->complete_s = timeline_state_archived_s(state);
	return remove_uploaded(upload, local, err);
}

enum status
timeline_upload_step(struct timeline_upload *upload, struct s3_client *client,
    bool *has_more, struct error *err)
{
	struct number_list local;
	uint64_t archived_s;
	enum status status = STATUS_OK;

	*has_more = false;
	if (!upload->is_loaded && load_state(upload, client, err) != STATUS_OK)
		return err->code;
	archived_s = time_note_read(upload->path, ARCHIVED_NAME);
	if (store_files_read(upload->path, STORE_SEGMENT, &local, err) !=
	    STATUS_OK)
		return err->code;
	if (upload->is_loaded && local.count > 0)
		status = upload_listed(
		    upload, client, &local, archived_s, has_more, err);
	number_list_deinit(&local);
	return status;
}
