#include "storaged/archive/archive_folder.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/engine/journal/journal_copy.h"
#include "common/engine/journal/journal_format.h"
#include "common/os/file.h"
#include "common/os/owner_files.h"
#include "common/store/store_layout.h"
#include "storaged/archive/archive_list.h"
#include "storaged/archive/timeline.h"
#include "common/os/file_tree.h"
#include "common/store/store_files.h"
#include "storaged/inspect/data_folder.h"

/* The clock of a remote archive's disk may be ahead by this much. */
#define CLOCKS_APART_S 3600

struct pruning {
	const struct archive_timeline *timeline;
	const struct archive_backup *oldest;
	uint64_t time_s; /* when that was made */
};

/*
 * Returns true if a segment has no records after the backup. For the store's
 * own journal, the next segment's header decides, regardless of clocks. A
 * replicated log is numbered differently, but none of a segment's records is
 * newer than its modification time.
 */
static bool
is_passed(const struct pruning *pruning, const char *path, const char *next)
{
	const struct archive_backup *oldest = pruning->oldest;
	struct journal_segment_header header;
	struct stat info;

	if (memcmp(pruning->timeline->origin.owner, oldest->store_id,
		STORE_ID_BYTES) == 0)
		return data_folder_read_segment(next, &header) &&
		    header.first_sequence <= oldest->sequence + 1;
	return stat(path, &info) == 0 &&
	    (uint64_t)info.st_mtime + CLOCKS_APART_S < pruning->time_s;
}

/* Keeps the last segment, which is in use or marks where the next begins. */
static enum status
prune_timeline(const struct pruning *pruning, size_t *count, struct error *err)
{
	const char *timeline = pruning->timeline->path;
	struct number_list segments;

	if (store_files_read(timeline, STORE_SEGMENT, &segments, err) !=
	    STATUS_OK)
		return err->code;
	err->code = STATUS_OK;
	for (size_t i = 1; i < segments.count; i++) {
		char path[PATH_BYTES_MAX];
		char next[PATH_BYTES_MAX];

		store_file_path(
		    path, timeline, STORE_SEGMENT, segments.numbers[i - 1]);
		store_file_path(
		    next, timeline, STORE_SEGMENT, segments.numbers[i]);
		if (!is_passed(pruning, path, next) ||
		    path_remove(file_system_real(), path, err) != STATUS_OK)
			break;
		++*count;
	}
	number_list_deinit(&segments);
	return err->code;
}

enum status
archive_prune_timeline(const struct archive_timeline *timeline,
    const struct archive_backup *oldest, uint64_t time_ms, size_t *count,
    struct error *err)
{
	return prune_timeline(
	    &(struct pruning){timeline, oldest, time_ms / 1000}, count, err);
}

enum status
archive_prune(const char *archive, const struct archive_backup *oldest,
    uint64_t time_ms, size_t *count, struct error *err)
{
	const struct archive_timeline *current;
	struct archive_list list;

	*count = 0;
	if (archive_list_read(archive, &list, err) != STATUS_OK)
		return err->code;
	current = archive_list_find(&list, oldest);
	err->code = STATUS_OK;
	for (size_t i = 0; i < list.count && err->code == STATUS_OK; i++) {
		const struct archive_timeline *timeline = &list.timelines[i];

		if (current == NULL || timeline > current ||
		    !archive_list_is_of(&list, timeline, oldest->store_id))
			continue;
		/* No backup that is left belongs to one that ended before. */
		if (timeline == current)
			(void)!archive_prune_timeline(
			    timeline, oldest, time_ms, count, err);
		else if (timeline->complete_ms < time_ms)
			(void)!file_tree_remove(timeline->path, err);
	}
	archive_list_deinit(&list);
	return err->code;
}

/* Gives files that root has written there to the node's user. */
static void
give_back(const char *folder)
{
	struct stat info;

	if (stat(folder, &info) == 0)
		owner_files_give(folder, info.st_uid, info.st_gid);
}

static enum status
copy_rest(const char *data_directory, const char *journal, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct journal_copied copied = {.has_more = true};
	char target[PATH_BYTES_MAX];
	struct journal_copy *copy;
	mode_t mask;

	journal_copy_target(fs, journal, target);
	if (target[0] == '\0' || !path_exists(target))
		return error_set(err, STATUS_NOT_FOUND,
		    "the archive of %s is not set, or does not exist on this "
		    "host",
		    journal);
	if (timeline_check(data_directory, journal, target, err) != STATUS_OK)
		return err->code;
	/* The files are the node's, and give_back() needs its modes. */
	mask = umask(0027);
	copy = journal_copy_create(fs, journal, target);
	err->code = STATUS_OK;
	while (err->code == STATUS_OK && copied.has_more)
		err->code = journal_copy_step(copy, &copied, err);
	journal_copy_close(copy);
	umask(mask);
	give_back(target);
	give_back(journal);
	return err->code;
}

enum status
archive_complete(const char *data_directory, struct error *err)
{
	char log[PATH_BYTES_MAX];
	struct data_folder *folder;
	enum status status;

	/* It keeps servers out meanwhile. */
	if (data_folder_open(data_directory, &folder, err) != STATUS_OK)
		return err->code;
	path_join(log, data_directory, STORE_LOG_JOURNAL);
	status = copy_rest(data_directory,
	    store_is_member(data_directory) ? log : folder->journal_directory,
	    err);
	data_folder_close(folder);
	return status;
}
