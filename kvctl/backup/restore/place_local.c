#include "kvctl/backup/restore/place_local.h"

#include <stdio.h>
#include <string.h>

#include "common/base/arithmetic.h"
#include "common/os/file.h"
#include "common/store/store_files.h"
#include "kvctl/backup/backup_archive.h"
#include "kvctl/backup/bucket/segment_cursor.h"
#include "storaged/archive/archive_folder.h"
#include "storaged/archive/archive_restore.h"
#include "storaged/archive/timeline_gaps.h"

/* The last segment may have only just begun. */
#define LAST_WRITE_SEGMENTS 2

void
place_local_path(const struct survey_backup *backup, char out[PATH_BYTES_MAX])
{
	if (backup->place->is_store)
		memcpy(out, backup->place->url, PATH_BYTES_MAX);
	else
		path_join(out, backup->place->url, backup->entry.name);
}

static void
take_end(struct branch *branch, const struct archive_timeline *timeline)
{
	branch->archived_ms = timeline->complete_ms;
	branch->end_ms = u64_max(branch->end_ms, branch->archived_ms);
	branch->is_stopped = timeline->is_stopped;
}

void
place_local_refresh(struct branch *branch)
{
	struct archive_list list;
	struct error ignored;

	if (archive_list_read(branch->local->path, &list, &ignored) !=
	    STATUS_OK)
		return;
	if (list.count == 1)
		take_end(branch, list.timelines);
	archive_list_deinit(&list);
}

static struct branch *
find_or_add(struct survey *survey, struct place *place,
    const struct archive_timeline *timeline, const uint8_t *store_id)
{
	struct branch *branch;

	for (size_t i = 0; i < survey->branches.count; i++) {
		branch = survey->branches.branches[i];
		if (branch->local == timeline &&
		    memcmp(branch->store_id, store_id, STORE_ID_BYTES) == 0)
			return branch;
	}
	branch = survey_add_timeline(survey, place, store_id, timeline->name);
	branch->local = timeline;
	memcpy(branch->node, timeline->writer.node, sizeof(branch->node));
	take_end(branch, timeline);
	return branch;
}

/* An archive may also have the timelines of stores with backups elsewhere. */
static void
add_timelines(struct survey *survey, struct place *place)
{
	const struct archive_list *list = &place->archive;

	for (size_t i = 0; i < list->count; i++)
		for (size_t k = 0; k < place->backup_count; k++)
			if (archive_list_is_of(list, &list->timelines[i],
				place->backups[k].entry.store_id))
				(void)find_or_add(survey, place,
				    &list->timelines[i],
				    place->backups[k].entry.store_id);
}

static bool
was_archiving(
    const struct archive_list *list, const struct archive_backup *backup)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct archive_timeline *timeline = &list->timelines[i];

		if (archive_list_is_of(list, timeline, backup->store_id) &&
		    strcmp(timeline->name, backup->name) <= 0 &&
		    archive_backup_is_due(backup, timeline->complete_ms))
			return true;
	}
	return false;
}

enum status
place_local_attach(struct survey *survey, struct place *place,
    const char *archive, struct error *err)
{
	if (!path_exists(archive))
		error_set(&place->archive_problem, STATUS_NOT_FOUND,
		    "archive %s does not exist; set --archive to the node's "
		    "backup.archive directory",
		    archive);
	else if (archive_list_read(archive, &place->archive, err) != STATUS_OK)
		(void)error_copy(&place->archive_problem, err);
	else
		place->archive_problem = place->archive.problem;
	place->archive.decode_entry = backup_archive_decode_entry;
	add_timelines(survey, place);
	for (size_t i = 0; i < place->backup_count; i++) {
		struct survey_backup *backup = &place->backups[i];
		const struct archive_timeline *timeline;

		if (backup->problem.code != STATUS_OK)
			continue;
		timeline =
		    archive_list_find(&place->archive, &backup->position);
		/* A copy of a volume has the instance's id too. */
		if (timeline == NULL &&
		    was_archiving(&place->archive, &backup->position))
			backup->provenance.instance_id = 0;
		if (survey_attach(survey, backup,
			timeline != NULL ? find_or_add(survey, place, timeline,
					       backup->entry.store_id)
					 : NULL,
			err) != STATUS_OK)
			return err->code;
	}
	return survey_finish_place(survey, place, err);
}

enum status
place_local_add(struct survey *survey, const char *folder, const char *archive,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct backup_list list;
	struct place *place;

	if (backup_list_read(folder, &list, err) != STATUS_OK)
		return err->code;
	place = list.count > 0 ? survey_add_place(survey, folder, list.count)
			       : NULL;
	for (size_t i = 0; i < list.count; i++) {
		struct survey_backup *backup = &place->backups[i];

		backup->entry = list.backups[i];
		place_local_path(backup, path);
		if (backup->entry.is_closed)
			(void)backup_refuse_closed(
			    folder, &backup->entry, &backup->problem);
		else if (archive_backup_read(folder, backup->entry.name,
			     &backup->position, err) != STATUS_OK)
			(void)error_copy(&backup->problem, err);
		provenance_read(path, &backup->provenance);
	}
	backup_list_deinit(&list);
	path_join(path, folder, ARCHIVE_NAME);
	return place != NULL ? place_local_attach(survey, place,
				   archive != NULL ? archive : path, err)
			     : STATUS_OK;
}

enum status
place_local_add_store(
    struct survey *survey, const char *path, struct error *err)
{
	struct place *place = survey_add_place(survey, path, 1);
	struct survey_backup *backup = place->backups;

	place->is_store = true;
	error_set(&place->archive_problem, STATUS_NOT_FOUND,
	    "%.150s is not in a directory of backups, so no archive continues "
	    "it; omit --until",
	    path);
	if (archive_backup_read(path, ".", &backup->position, err) != STATUS_OK)
		(void)error_copy(&backup->problem, err);
	memcpy(
	    backup->entry.store_id, backup->position.store_id, STORE_ID_BYTES);
	backup_name(backup->position.clock_ms, backup->entry.name);
	provenance_read(path, &backup->provenance);
	return survey_attach(survey, backup, NULL, err);
}

struct record_summary
place_local_last_write(const struct branch *branch)
{
	const struct archive_timeline *timeline = branch->local;
	bool is_log = memcmp(timeline->origin.owner, branch->store_id,
			  STORE_ID_BYTES) != 0;
	struct number_list numbers;
	struct error ignored;
	struct record_summary last = {0};

	if (store_files_read(
		timeline->path, STORE_SEGMENT, &numbers, &ignored) != STATUS_OK)
		return last;
	for (size_t i = numbers.count; !last.is_write &&
	     i-- > u64_excess(numbers.count, LAST_WRITE_SEGMENTS);) {
		char path[PATH_BYTES_MAX];
		struct buffer segment = {0};

		store_file_path(
		    path, timeline->path, STORE_SEGMENT, numbers.numbers[i]);
		if (file_read_whole(file_system_real(), path, SIZE_MAX,
			&segment, &ignored) == STATUS_OK)
			last = record_find_last_write(
			    buffer_slice(&segment), is_log);
		buffer_deinit(&segment);
	}
	number_list_deinit(&numbers);
	return last;
}

/* Returns the index of the first entry in a member's timeline; 0: unknown. */
static uint64_t
read_first_index(const struct archive_timeline *timeline)
{
	struct segment_cursor cursor = {.directory = timeline->path};
	struct segment_record record;
	struct error ignored;
	uint64_t index = 0;

	if (segment_cursor_refresh(&cursor, &ignored) == STATUS_OK &&
	    cursor.numbers.count > 0 &&
	    segment_cursor_rewind(&cursor, &ignored) == STATUS_OK &&
	    segment_cursor_peek(&cursor, &record, &ignored) == STATUS_OK &&
	    record.payload.size > 0)
		index = record_summarize(&record, true).first_position;
	segment_cursor_deinit(&cursor);
	return index;
}

/* A segment may be missing without a recorded gap, if someone removed it. */
static bool
lacks_segments(const struct archive_timeline *timeline,
    const struct archive_backup *backup)
{
	const struct archive_origin *origin = &timeline->origin;

	if (timeline_gaps_count_missing(timeline->path) > 0)
		return true;
	return memcmp(origin->owner, backup->store_id, STORE_ID_BYTES) == 0
	    ? origin->first_sequence > backup->sequence + 1
	    : read_first_index(timeline) > backup->applied_index + 1;
}

/* Reads the timeline only if it may have a gap. That needs a local manifest. */
void
place_local_reach(const struct branch *branch,
    const struct survey_backup *backup, struct bucket_reach *out)
{
	const struct archive_timeline *timeline = branch->local;
	char path[PATH_BYTES_MAX];
	uint64_t end_ms = 0;
	struct error gap;

	*out = (struct bucket_reach){.end_ms = branch->archived_ms};
	if (backup->place->bucket != NULL ||
	    (timeline_gaps_find(timeline->path, backup->entry.made_s) ==
		    UINT64_MAX &&
		!lacks_segments(timeline, &backup->position)))
		return;
	place_local_path(backup, path);
	if (backup_archive_read_end(path, branch->store_id, timeline->path,
		&end_ms, &gap) != STATUS_OK)
		*out = (struct bucket_reach){.end_ms = end_ms, .problem = gap};
}
