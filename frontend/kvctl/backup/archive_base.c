#include "frontend/kvctl/backup/archive_base.h"

#include <stdio.h>
#include <string.h>

#include "frontend/kvctl/backup/backup_report.h"
#include "storaged/archive/archive_restore.h"
#include "storaged/backup/backup_check.h"
#include "storaged/backup/backup_folder.h"

/*
 * Finds the newest backup that holds only data from before `until_ms`, or the
 * backup that `path` names. The oldest may date from when the clock was ahead;
 * the records that follow it reveal that (archive_restore.h).
 */
static enum status
find_backup(const char *path, const char *folder, uint64_t until_ms,
    uint64_t now_ms, struct archive_backup *out, struct error *err)
{
	bool is_folder = strcmp(path, folder) == 0;
	struct backup_list list;

	if (backup_list_read(folder, &list, err) != STATUS_OK)
		return err->code;
	error_set(err, STATUS_NOT_FOUND,
	    "%s has no backup from before that time", path);
	for (size_t i = list.count; i-- > 0;) {
		const char *next = list.backups[i].name;

		if ((!is_folder && strstr(path, next) == NULL) ||
		    archive_backup_read(folder, next, out, err) != STATUS_OK)
			continue;
		if (out->clock_ms < until_ms ||
		    (i == 0 && out->clock_ms > now_ms)) {
			err->code = STATUS_OK;
			break;
		}
		error_set(err, STATUS_NOT_FOUND,
		    "%s has no backup from before that time: the oldest is %s",
		    path, next);
	}
	backup_list_deinit(&list);
	return err->code;
}

/* Returns true if the timeline was written after the time `name`. */
static bool
is_written_after(const struct archive_timeline *timeline, const char *name)
{
	char complete[BACKUP_NAME_BYTES];

	backup_name(timeline->complete_ms, complete);
	return strcmp(complete, name) > 0;
}

/* A clone of the machine continues from the same backups. */
static void
note_others(const struct archive_list *list,
    const struct archive_timeline *timeline,
    const struct archive_backup *backup, uint64_t until_ms)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct archive_timeline *other = &list->timelines[i];
		/* No timeline is complete up to "now". */
		bool is_concurrent = is_written_after(other, backup->name) &&
		    is_written_after(other, timeline->name) &&
		    is_written_after(timeline, other->name);

		if (other != timeline &&
		    (other->complete_ms >= until_ms || is_concurrent) &&
		    archive_list_is_of(list, other, backup->store_id))
			fprintf(stderr,
			    "kvctl: note: another node, %s, has also written "
			    "to the archive; to restore its writes, use "
			    "--archive %s\n",
			    other->writer.node, other->path);
	}
}

/* Finds the timeline that continues the backup up to `until_ms`. */
static enum status
find_timeline(const char *archive, const struct archive_backup *backup,
    uint64_t until_ms, struct archive_timeline *out, struct error *err)
{
	const struct archive_timeline *successor;
	const struct archive_timeline *found;
	struct archive_list list;

	if (archive_list_read(archive, &list, err) != STATUS_OK)
		return err->code;
	err->code = STATUS_OK;
	found = archive_list_find(&list, backup);
	if (found == NULL) {
		error_set(err, STATUS_NOT_FOUND,
		    "backup %s is older than the start of archive %s, or is "
		    "from another node",
		    backup->name, archive);
	} else {
		*out = *found;
		successor =
		    archive_list_successor(&list, found, backup, until_ms);
		if (successor != NULL)
			error_set(err, STATUS_NOT_FOUND,
			    "a new journal was started at %s, as happens after "
			    "a restore, and no backup was made between then "
			    "and the requested time",
			    successor->name);
		else
			note_others(&list, found, backup, until_ms);
	}
	archive_list_deinit(&list);
	return err->code;
}

static bool
begins_after(const struct archive_timeline *timeline, uint64_t until_ms)
{
	char until[BACKUP_NAME_BYTES];

	backup_name(until_ms, until);
	return strcmp(timeline->name, until) > 0;
}

/*
 * If a disk was rolled back after the moment, its next backup may have no write
 * after the moment, and yet lack earlier ones. The previous timeline has those.
 */
static enum status
pass_later_timeline(const char *folder, const struct archive_list *archive,
    uint64_t until_ms, struct archive_backup *later, struct error *err)
{
	const struct archive_timeline *timeline =
	    archive_list_find(archive, later);
	struct archive_backup backup;
	struct backup_list list;
	struct error ignored;

	if (timeline == NULL || !begins_after(timeline, until_ms))
		return STATUS_OK;
	if (backup_list_read(folder, &list, err) != STATUS_OK)
		return err->code;
	for (size_t i = list.count; i-- > 0;) {
		if (archive_backup_read(folder, list.backups[i].name, &backup,
			&ignored) != STATUS_OK ||
		    backup.clock_ms >= until_ms ||
		    memcmp(backup.store_id, later->store_id, STORE_ID_BYTES) !=
			0)
			continue;
		timeline = archive_list_find(archive, &backup);
		if (timeline == NULL || begins_after(timeline, until_ms))
			continue;
		if (timeline->complete_ms > later->clock_ms)
			*later = backup;
		break;
	}
	backup_list_deinit(&list);
	return STATUS_OK;
}

/*
 * If the backup is incomplete, moves to the last complete one before it,
 * provided that its timeline goes past the incomplete one.
 */
static void
pass_incomplete(const char *folder, const char *archive, uint64_t until_ms,
    struct archive_backup *backup)
{
	struct archive_backup earlier = *backup;
	struct archive_timeline timeline;
	char path[PATH_BYTES_MAX];
	struct error loss, ignored;

	path_join(path, folder, backup->name);
	if (backup_check_present(path, &loss) == STATUS_OK)
		return;
	do {
		if (find_backup(folder, folder, earlier.clock_ms, UINT64_MAX,
			&earlier, &ignored) != STATUS_OK)
			return;
		path_join(path, folder, earlier.name);
	} while (
	    memcmp(earlier.store_id, backup->store_id, STORE_ID_BYTES) != 0 ||
	    backup_check_present(path, &ignored) != STATUS_OK);
	if (find_timeline(archive, &earlier, until_ms, &timeline, &ignored) !=
		STATUS_OK ||
	    !is_written_after(&timeline, backup->name))
		return;
	backup_report_earlier(earlier.name, backup->name, &loss);
	*backup = earlier;
}

enum status
archive_base_find(const char *path, const char *folder, const char *archive,
    uint64_t until_ms, uint64_t now_ms, struct archive_base *out,
    struct error *err)
{
	if (find_backup(path, folder, until_ms, now_ms, &out->backup, err) !=
	    STATUS_OK)
		return err->code;
	if (strcmp(path, folder) == 0) {
		struct archive_list list;
		enum status status;

		if (archive_list_read(archive, &list, err) != STATUS_OK)
			return err->code;
		status = pass_later_timeline(
		    folder, &list, until_ms, &out->backup, err);
		archive_list_deinit(&list);
		if (status != STATUS_OK)
			return status;
		pass_incomplete(folder, archive, until_ms, &out->backup);
	}
	return find_timeline(
	    archive, &out->backup, until_ms, &out->timeline, err);
}
