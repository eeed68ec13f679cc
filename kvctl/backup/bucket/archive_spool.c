#include "kvctl/backup/bucket/archive_spool.h"

#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/journal/journal_copy.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/os/time_note.h"
#include "common/store/store_layout.h"
#include "kvctl/backup/bucket/node_watch.h"
#include "kvctl/backup/bucket/timeline_upload.h"
#include "storaged/archive/timeline_writer.h"
#include "storaged/backup/backup_folder.h"

/* Twice the longest backup.archive_interval: the timeline has no writer. */
#define ENDED_S ((uint64_t)2 * 3600)

struct spooled_timeline {
	char path[PATH_BYTES_MAX];
	bool is_current; /* the archiver writes to it */
	struct timeline_upload *upload; /* owned */
};

struct archive_spool {
	char data_directory[PATH_BYTES_MAX];
	uint8_t store_id[STORE_ID_BYTES];
	struct file *note; /* owned, and locked */
	uint64_t noted_s;
	struct spooled_timeline *timelines; /* oldest first */
	size_t count;
	struct node_watch watch;
};

static enum status
lock_note(struct archive_spool *spool, struct error *err)
{
	struct file_system *fs = file_system_real();
	char path[PATH_BYTES_MAX];
	enum status status;

	path_join(path, spool->data_directory, ARCHIVE_UPLOADED_NAME);
	status = file_create_new(fs, path, &spool->note, err);
	if (status == STATUS_OK)
		status = owner_give(path, NULL, err);
	else if (status == STATUS_CONFLICT)
		status = file_open_writable(fs, path, &spool->note, err);
	if (status == STATUS_OK)
		status = file_lock(spool->note, err);
	return status == STATUS_BUSY && spool->note != NULL
	    ? error_set(err, STATUS_CONFLICT,
		  "another kvctl backup follow is running for %s",
		  spool->data_directory)
	    : status;
}

enum status
archive_spool_open(
    const char *data_directory, struct archive_spool **out, struct error *err)
{
	struct archive_spool *spool = mem_new(sizeof(*spool));

	snprintf(spool->data_directory, PATH_BYTES_MAX, "%s", data_directory);
	if (store_identity_read(data_directory, spool->store_id, err) !=
		STATUS_OK ||
	    lock_note(spool, err) != STATUS_OK) {
		archive_spool_close(spool);
		return err->code;
	}
	spool->noted_s = time_note_read(data_directory, ARCHIVE_UPLOADED_NAME);
	*out = spool;
	return STATUS_OK;
}

static void
close_timelines(struct archive_spool *spool)
{
	for (size_t i = 0; i < spool->count; i++)
		timeline_upload_close(spool->timelines[i].upload);
	mem_free(spool->timelines);
}

void
archive_spool_close(struct archive_spool *spool)
{
	if (spool == NULL)
		return;
	close_timelines(spool);
	node_watch_deinit(&spool->watch);
	file_close(spool->note);
	mem_free(spool);
}

bool
archive_spool_is_stale(const struct archive_spool *spool)
{
	return !path_leads_to(
	    file_path(spool->note), file_descriptor(spool->note));
}

const uint8_t *
archive_spool_store_id(const struct archive_spool *spool)
{
	return spool->store_id;
}

static void
note_uploaded(struct archive_spool *spool, uint64_t time_s)
{
	if (time_s == 0 || time_s == spool->noted_s)
		return;
	time_note_write(file_system_real(), spool->data_directory,
	    ARCHIVE_UPLOADED_NAME, time_s);
	spool->noted_s = time_s;
}

/* Takes over a timeline's upload, or creates it. NULL: of another store. */
static struct timeline_upload *
take_upload(struct archive_spool *spool, const char *path)
{
	struct timeline_writer writer;
	struct error ignored;

	for (size_t i = 0; i < spool->count; i++) {
		struct timeline_upload *upload = spool->timelines[i].upload;

		if (strcmp(spool->timelines[i].path, path) == 0) {
			spool->timelines[i].upload = NULL;
			return upload;
		}
	}
	if (timeline_writer_read(path, &writer, &ignored) != STATUS_OK ||
	    memcmp(writer.store_id, spool->store_id, STORE_ID_BYTES) != 0)
		return NULL;
	return timeline_upload_create(path, spool->data_directory, &writer);
}

/* The node's journal names its timeline, and thereby the archive. */
static void
find_current(const struct archive_spool *spool, char out[PATH_BYTES_MAX])
{
	char journal[PATH_BYTES_MAX];

	if (store_is_member(spool->data_directory))
		path_join(journal, spool->data_directory, STORE_LOG_JOURNAL);
	else
		store_path(journal, spool->data_directory, STORE_ONLY_SHARD,
		    STORE_JOURNAL);
	journal_copy_target(file_system_real(), journal, out);
}

/* An answer counts only if its node wrote to the timeline before and after. */
static void
describe_current(struct archive_spool *spool, const struct kvctl *kvctl,
    const char *current, struct timeline_upload *upload)
{
	char again[PATH_BYTES_MAX];

	if (!node_watch_poll(
		&spool->watch, kvctl, spool->data_directory, current))
		return;
	find_current(spool, again);
	if (strcmp(again, current) == 0 && !archive_spool_is_stale(spool))
		timeline_upload_describe(upload, &spool->watch.provenance);
}

enum status
archive_spool_scan(
    struct archive_spool *spool, const struct kvctl *kvctl, struct error *err)
{
	char current[PATH_BYTES_MAX];
	char archive[PATH_BYTES_MAX];
	struct spooled_timeline *found;
	struct name_list names;
	size_t count = 0;

	find_current(spool, current);
	if (current[0] == '\0')
		return STATUS_OK;
	if (spool->noted_s == 0)
		note_uploaded(spool, ARCHIVE_NOTHING_UPLOADED_S);
	path_around(archive, current);
	if (name_list_read(archive, &names, err) != STATUS_OK)
		return err->code;
	found = mem_new_array(names.count + 1, sizeof(*found));
	for (size_t i = 0; i < names.count; i++) {
		if (!backup_is_name(names.names[i]))
			continue;
		path_join(found[count].path, archive, names.names[i]);
		found[count].is_current =
		    path_ends_with(current, names.names[i]);
		found[count].upload = take_upload(spool, found[count].path);
		count += found[count].upload != NULL;
	}
	name_list_deinit(&names);
	close_timelines(spool);
	spool->timelines = found;
	spool->count = count;
	for (size_t i = 0; i < count; i++)
		if (found[i].is_current)
			describe_current(
			    spool, kvctl, current, found[i].upload);
	return STATUS_OK;
}

static enum status
upload_timeline(struct archive_spool *spool,
    const struct spooled_timeline *timeline, struct s3_client *client,
    bool *has_more, struct error *err)
{
	uint64_t archived_s;

	if (timeline_upload_step(timeline->upload, client, has_more, err) !=
	    STATUS_OK)
		return err->code;
	archived_s = timeline_upload_archived_s(timeline->upload);
	if (timeline->is_current)
		note_uploaded(spool, archived_s);
	else if (!*has_more && archived_s > 0 &&
	    archived_s == time_note_read(timeline->path, ARCHIVED_NAME) &&
	    archived_s + ENDED_S < clock_wall_ms(&clock_system) / 1000)
		return file_tree_remove(timeline->path, err);
	return STATUS_OK;
}

/* Newest first, so that a damaged old timeline cannot delay the current one. */
enum status
archive_spool_upload(struct archive_spool *spool, struct s3_client *client,
    bool *has_more, struct error *err)
{
	*has_more = false;
	for (size_t i = spool->count; i-- > 0;) {
		bool has_segments;

		if (upload_timeline(spool, &spool->timelines[i], client,
			&has_segments, err) != STATUS_OK)
			return err->code;
		*has_more |= has_segments;
	}
	return STATUS_OK;
}
