/*
 * The journal's directory holds the token that this node last wrote with, and
 * the previous one, since a crash may occur between writing the two files. A
 * node with the right token that runs on another host than before may still be
 * a clone of a machine that is still writing. The timeline is then watched
 * first.
 */
#include "storaged/archive/timeline.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/engine/journal/journal_copy.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/random.h"
#include "common/os/small_file.h"
#include "common/os/time_note.h"
#include "storaged/archive/timeline_gaps.h"
#include "storaged/backup/backup_folder.h"
#include "common/os/file_tree.h"
#include "common/store/store_files.h"
#include "storaged/manifest/shard_files.h"

#define FOLDER_MODE 0750

/*
 * The data directory's ARCHIVE_SYNCED_NAME is synced before the timeline's note
 * `archived` gets more than this ahead of it.
 */
#define NOTE_LAG_S_MAX 60

/* Of the note in the journal's folder: FORMAT.md. */
#define HOLD_NAME "copied-as"
#define HOLD_BYTES_MAX 160
#define BOOT_BYTES 36
#define PLACE_BYTES (BOOT_BYTES + 40)

struct hold {
	uint64_t token; /* 0: nothing is noted */
	uint64_t token_before;
	uint64_t device; /* of the timeline */
	char place[PLACE_BYTES]; /* where the node ran */
};

/* This start of the machine, and the journal's folder. */
static void
find_place(const char *journal, char out[PLACE_BYTES])
{
	char boot[BOOT_BYTES + 1];
	struct stat info = {0};

	small_file_text(
	    "/proc/sys/kernel/random", "boot_id", boot, sizeof(boot));
	(void)!stat(journal, &info);
	snprintf(out, PLACE_BYTES, "%-36s %" PRIx64 ":%" PRIx64, boot,
	    (uint64_t)info.st_dev, (uint64_t)info.st_ino);
}

static void
hold_read(const char *journal, struct hold *out)
{
	struct buffer text = {0};
	struct error ignored;

	*out = (struct hold){0};
	if (small_file_read(file_system_real(), journal, HOLD_NAME,
		HOLD_BYTES_MAX, &text, &ignored) == STATUS_OK) {
		buffer_append_byte(&text, '\0');
		(void)sscanf((char *)text.data + text.start,
		    "%" SCNx64 " %" SCNx64 " %" SCNx64 "%*c%75[^\n]",
		    &out->token, &out->token_before, &out->device, out->place);
	}
	buffer_deinit(&text);
}

static enum status
hold_write(const struct timeline_options *options, const struct hold *hold,
    struct error *err)
{
	struct buffer text = {0};

	buffer_printf(&text,
	    "%016" PRIx64 " %016" PRIx64 " %016" PRIx64 " %s\n", hold->token,
	    hold->token_before, hold->device, hold->place);
	return small_file_replace(
	    options->fs, options->journal, HOLD_NAME, &text, err);
}

static bool
is_held(const struct hold *hold, const struct timeline_writer *writer)
{
	return writer->token == hold->token ||
	    writer->token == hold->token_before;
}

/* Whether `path` is that of a timeline in the archive. */
static bool
is_in(const char *archive, const char *path)
{
	size_t size = strlen(archive);

	return strncmp(path, archive, size) == 0 && path[size] == '/' &&
	    backup_is_name(path + size + 1);
}

/* Claims the timeline with a new token, which no clone of this node has. */
static enum status
take(struct timeline *timeline, uint64_t token_before, struct error *err)
{
	const struct timeline_options *options = &timeline->options;
	struct timeline_writer *writer = &timeline->writer;
	struct hold hold = {.token_before = token_before};
	struct stat info;

	if (stat(timeline->path, &info) != 0)
		return error_set_errno(err, errno, "%s", timeline->path);
	timeline->device = info.st_dev;
	timeline->inode = info.st_ino;
	timeline->watched_since_ms = 0;
	random_fill(&writer->round, sizeof(writer->round));
	random_fill(&writer->token, sizeof(writer->token));
	memcpy(writer->store_id, options->store_id, STORE_ID_BYTES);
	snprintf(writer->node, sizeof(writer->node), "%s", options->node);
	hold.token = writer->token;
	hold.device = info.st_dev;
	find_place(options->journal, hold.place);
	return hold_write(options, &hold, err) == STATUS_OK
	    ? timeline_writer_write(options->fs, timeline->path, writer, err)
	    : err->code;
}

/* Two within a second: the later one is called by the next. */
static enum status
make_folder(struct timeline *timeline, struct error *err)
{
	const struct timeline_options *options = &timeline->options;
	uint64_t now_ms = clock_wall_ms(options->clock);

	if (directory_create(options->fs, options->archive, FOLDER_MODE, err) !=
	    STATUS_OK)
		return err->code;
	do {
		char name[BACKUP_NAME_BYTES];

		backup_name(now_ms, name);
		path_join(timeline->path, options->archive, name);
		now_ms += 1000;
		if (mkdir(timeline->path, FOLDER_MODE) == 0)
			return directory_sync(
			    options->fs, options->archive, err);
	} while (errno == EEXIST);
	return error_set_errno(err, errno, "%s", timeline->path);
}

static enum status
begin(struct timeline *timeline, const char *reason, struct error *err)
{
	const struct timeline_options *options = &timeline->options;
	struct error ignored;

	snprintf(timeline->former, PATH_BYTES_MAX, "%s", timeline->path);
	if (make_folder(timeline, err) != STATUS_OK)
		return err->code;
	if (take(timeline, 0, err) != STATUS_OK ||
	    journal_copy_set_target(options->fs, options->journal,
		timeline->path, false, err) != STATUS_OK) {
		(void)!file_tree_remove(timeline->path, &ignored);
		return err->code;
	}
	timeline->reason = reason;
	return STATUS_OK;
}

/*
 * The archive was moved, and its setting with it: the timeline is in the new
 * one. False: it is not.
 */
static bool
follow(struct timeline *timeline, const struct hold *hold)
{
	const struct timeline_options *options = &timeline->options;
	const char *slash = strrchr(timeline->path, '/');
	struct timeline_writer writer;
	char path[PATH_BYTES_MAX];
	struct error ignored;

	if (slash == NULL || !backup_is_name(slash + 1))
		return false;
	path_join(path, options->archive, slash + 1);
	if (timeline_writer_read(path, &writer, &ignored) != STATUS_OK ||
	    !is_held(hold, &writer) ||
	    journal_copy_set_target(options->fs, options->journal, path, true,
		&ignored) != STATUS_OK)
		return false;
	memcpy(timeline->path, path, PATH_BYTES_MAX);
	return true;
}

/* The device on which the folder's disk is mounted; on that of "/" its own. */
static dev_t
device_below(const char *folder)
{
	char path[PATH_BYTES_MAX];
	struct stat info = {0};
	struct stat above;
	size_t size = strlen(folder);

	memcpy(path, folder, size + 1);
	(void)!stat(path, &info);
	while (size + sizeof("/..") <= sizeof(path)) {
		memcpy(path + size, "/..", sizeof("/.."));
		size += sizeof("/..") - 1;
		if (stat(path, &above) != 0)
			break;
		if (above.st_dev != info.st_dev)
			return above.st_dev;
		if (above.st_ino == info.st_ino)
			break;
		info = above;
	}
	return info.st_dev;
}

/*
 * Returns why a timeline is missing although its disk is present, or NULL if
 * the disk is gone too. After a reboot the device may have another number, and
 * then the reason is unknown.
 */
static const char *
find_reason(const struct timeline_options *options, const struct hold *hold)
{
	char place[PLACE_BYTES];
	char folder[PATH_BYTES_MAX];
	struct stat info;

	find_place(options->journal, place);
	snprintf(folder, sizeof(folder), "%s", options->archive);
	if (stat(folder, &info) != 0)
		path_around(folder, options->archive);
	if (strncmp(place, hold->place, BOOT_BYTES) != 0 ||
	    stat(folder, &info) != 0)
		return NULL;
	if (info.st_dev == hold->device)
		return "the timeline was moved or removed";
	return device_below(folder) == hold->device
	    ? "another disk is mounted over the timeline"
	    : NULL;
}

static enum status
open_missing(
    struct timeline *timeline, const struct hold *hold, struct error *err)
{
	const char *reason = find_reason(&timeline->options, hold);

	/* Starting over there would fill the disk under the mount point. */
	return reason == NULL
	    ? error_set(err, STATUS_NOT_FOUND,
		  "%s is gone: mount its disk, or create the directory again",
		  timeline->path)
	    : begin(timeline, reason, err);
}

static bool
is_empty(const char *path)
{
	struct name_list names = {0};
	struct error ignored;
	bool is_empty = name_list_read(path, &names, &ignored) == STATUS_OK &&
	    names.count == 0;

	name_list_deinit(&names);
	return is_empty;
}

/* Returns OK once the timeline has stayed unwritten for long enough. */
static enum status
watch(struct timeline *timeline, const struct timeline_writer *writer,
    struct error *err)
{
	uint64_t now_ms = clock_monotonic_ms(timeline->options.clock);

	if (timeline->watched_since_ms == 0) {
		timeline->watched_since_ms = now_ms;
		timeline->watched_round = writer->round;
	}
	if (writer->round != timeline->watched_round)
		return error_set(err, STATUS_CONFLICT,
		    "another node is writing to the archive");
	if (now_ms - timeline->watched_since_ms < timeline->options.patience_ms)
		return error_set(err, STATUS_BUSY,
		    "%s is being checked for another writer first: this "
		    "machine has rebooted, or is a clone of one that still "
		    "writes there",
		    timeline->path);
	return STATUS_OK;
}

/*
 * An older release did not note the gaps that it left. No name is missing
 * between those of segments without one.
 */
static enum status
find_old_gap(const struct timeline *timeline, struct error *err)
{
	struct number_list segments;
	bool has_gap;

	if (store_files_read(timeline->path, STORE_SEGMENT, &segments, err) !=
	    STATUS_OK)
		return err->code;
	has_gap = segments.count > 0 &&
	    segments.numbers[segments.count - 1] - segments.numbers[0] >=
		segments.count;
	number_list_deinit(&segments);
	return has_gap ? timeline_gaps_add(timeline->options.fs, timeline->path,
			     clock_wall_ms(timeline->options.clock) / 1000, err)
		       : STATUS_OK;
}

/*
 * Whether it was written to after these data were, by the times that are noted
 * in both: they are an older copy, as from a snapshot of the disk. After a loss
 * of power only the synced note is recent. Releases before 0.5.0 write only the
 * other one.
 */
static bool
is_later(const char *path, const char *data_directory)
{
	uint64_t known_s = time_note_read(data_directory, ARCHIVE_SYNCED_NAME);
	struct archive_state state;

	archive_state_read(data_directory, &state);
	if (state.archived_s > known_s)
		known_s = state.archived_s;
	return known_s > 0 &&
	    time_note_read(path, ARCHIVED_NAME) >
	    known_s + state.interval_s + NOTE_LAG_S_MAX;
}

static enum status
open_found(
    struct timeline *timeline, const struct hold *hold, struct error *err)
{
	static const char another[] = "another node writes to the timeline";
	struct timeline_writer writer;
	char place[PLACE_BYTES];
	enum status status = timeline_writer_read(timeline->path, &writer, err);

	if (status == STATUS_NOT_FOUND)
		return is_empty(timeline->path)
		    ? begin(timeline, "the timeline was emptied", err)
		    : find_old_gap(timeline, err) == STATUS_OK
		    ? take(timeline, hold->token, err)
		    : err->code;
	if (status != STATUS_OK)
		return status;
	if (!is_held(hold, &writer))
		return begin(timeline, another, err);
	if (is_later(timeline->path, timeline->options.data_directory))
		return begin(timeline,
		    "the timeline has newer writes than this node", err);
	find_place(timeline->options.journal, place);
	if (strcmp(place, hold->place) != 0)
		status = watch(timeline, &writer, err);
	if (status == STATUS_CONFLICT)
		return begin(timeline, another, err);
	return status == STATUS_OK ? take(timeline, writer.token, err) : status;
}

enum status
timeline_open(struct timeline *timeline, struct error *err)
{
	const struct timeline_options *options = &timeline->options;
	struct hold hold;
	struct stat info;

	timeline->reason = NULL;
	hold_read(options->journal, &hold);
	journal_copy_target(options->fs, options->journal, timeline->path);
	if (!is_in(options->archive, timeline->path) &&
	    !follow(timeline, &hold))
		return begin(timeline, "", err);
	if (stat(timeline->path, &info) == 0)
		return open_found(timeline, &hold, err);
	return errno == ENOENT
	    ? open_missing(timeline, &hold, err)
	    : error_set_errno(err, errno, "%s", timeline->path);
}

enum status
timeline_keep(struct timeline *timeline, struct error *err)
{
	struct timeline_writer *writer = &timeline->writer;
	struct timeline_writer found;
	struct stat info;
	enum status status;

	if (stat(timeline->path, &info) != 0)
		return errno == ENOENT
		    ? error_set(
			  err, STATUS_CONFLICT, "%s is gone", timeline->path)
		    : error_set_errno(err, errno, "%s", timeline->path);
	status = timeline_writer_read(timeline->path, &found, err);
	if (status != STATUS_OK && status != STATUS_NOT_FOUND)
		return status;
	if (status == STATUS_NOT_FOUND || info.st_dev != timeline->device ||
	    info.st_ino != timeline->inode || found.token != writer->token ||
	    found.round != writer->round)
		return error_set(err, STATUS_CONFLICT,
		    "%s was modified by another process", timeline->path);
	random_fill(&writer->round, sizeof(writer->round));
	return timeline_writer_note_round(
	    timeline->options.fs, timeline->path, writer->round, err);
}

/*
 * Syncs the data directory's note. If the clock was set back, the timeline's
 * note goes back first, so that it is not ahead at any moment.
 */
static enum status
sync_notes(const struct timeline *timeline, uint64_t time_s, struct error *err)
{
	const struct timeline_options *options = &timeline->options;

	if (time_s <
		time_note_read(options->data_directory, ARCHIVE_SYNCED_NAME) &&
	    time_note_write_synced(options->fs, timeline->path, ARCHIVED_NAME,
		time_s, err) != STATUS_OK)
		return err->code;
	return time_note_write_synced(options->fs, options->data_directory,
	    ARCHIVE_SYNCED_NAME, time_s, err);
}

enum status
timeline_mark_archived(
    struct timeline *timeline, uint64_t time_s, struct error *err)
{
	const struct timeline_options *options = &timeline->options;

	if (timeline->synced_s == 0 || time_s < timeline->synced_s ||
	    time_s > timeline->synced_s + NOTE_LAG_S_MAX) {
		if (sync_notes(timeline, time_s, err) != STATUS_OK)
			return err->code;
		timeline->synced_s = time_s;
	}
	time_note_write(options->fs, timeline->path, ARCHIVED_NAME, time_s);
	return STATUS_OK;
}

enum status
timeline_check(const char *data_directory, const char *journal,
    const char *path, struct error *err)
{
	struct timeline_writer writer;
	struct hold hold;
	enum status status = timeline_writer_read(path, &writer, err);

	hold_read(journal, &hold);
	if (is_later(path, data_directory))
		return error_set(err, STATUS_CONFLICT,
		    "%s has newer writes than %s, which is an older copy", path,
		    data_directory);
	if (status == STATUS_NOT_FOUND)
		return STATUS_OK;
	return status != STATUS_OK || is_held(&hold, &writer)
	    ? status
	    : error_set(err, STATUS_CONFLICT,
		  "%s: another node, %s, now writes there", path, writer.node);
}
