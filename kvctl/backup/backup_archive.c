#include "kvctl/backup/backup_archive.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/clock.h"
#include "common/store/store_identity.h"
#include "kvctl/backup/deletion_log.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/cli/time_text.h"
#include "replicator/log/entry_record.h"
#include "storaged/archive/archive_clock.h"
#include "storaged/archive/archive_folder.h"
#include "storaged/archive/archive_list.h"
#include "storaged/archive/archive_restore.h"
#include "storaged/archive/timeline.h"
#include "storaged/backup/backup_folder.h"

/* An audit entry writes nothing. */
enum status
backup_archive_decode_entry(
    struct slice record, struct archive_entry *out, struct error *err)
{
	struct log_entry entry;

	if (entry_record_decode(record, &out->index, &entry, err) != STATUS_OK)
		return err->code;
	out->term = entry.term;
	out->bundle = log_entry_has_bundle(&entry) ? entry.data : SLICE_EMPTY;
	return STATUS_OK;
}

/* Where the archive is: as said, or among the backups. */
static enum status
find_archive(const char *folder, const char *said, char out[PATH_BYTES_MAX],
    struct error *err)
{
	if (said == NULL)
		path_join(out, folder, ARCHIVE_NAME);
	else if (strlen(said) > ARCHIVE_PATH_BYTES_MAX)
		return error_set(
		    err, STATUS_INVALID, "the path of --archive is too long");
	else
		snprintf(out, PATH_BYTES_MAX, "%s", said);
	return path_exists(out)
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND,
		  "archive %s does not exist; set --archive to the node's "
		  "backup.archive directory",
		  out);
}

enum status
backup_archive_roll(const char *backup, const char *timeline,
    struct archive_restore *restore, struct error *err)
{
	enum status status;

	restore->backup = backup;
	restore->source = (struct archive_source){
	    .timeline = timeline, .decode_entry = backup_archive_decode_entry};
	status = archive_restore_run(restore, err);
	restore->backup = restore->source.timeline = NULL;
	return status;
}

static enum status
note_time(void *context, uint64_t first_sequence, const struct batch *batch,
    struct error *err)
{
	uint64_t *time_ms = context;

	*time_ms = batch->stamp_ms;
	return STATUS_OK;
}

enum status
backup_archive_read_end(const char *backup, const uint8_t *store_id,
    const char *timeline, uint64_t *out_ms, struct error *err)
{
	const struct archive_source source = {.timeline = timeline,
	    .store_id = store_id,
	    .decode_entry = backup_archive_decode_entry};

	*out_ms = 0;
	return archive_read_on(backup, &source, note_time, out_ms, err);
}

/* Of one store: by its first backup, and the earliest time of all. */
static enum status
prune_store(const char *folder, const char *archive,
    const struct backup_list *list, const struct backup *first, size_t *count,
    struct error *err)
{
	struct archive_backup oldest;
	/* Also if the clock was ahead when all of them were made. */
	uint64_t oldest_s = clock_wall_ms(&clock_system) / 1000;

	for (const struct backup *backup = first;
	     backup < list->backups + list->count; backup++)
		if (memcmp(backup->store_id, first->store_id, STORE_ID_BYTES) ==
			0 &&
		    backup->made_s < oldest_s)
			oldest_s = backup->made_s;
	return archive_backup_read(folder, first->name, &oldest, err) ==
		STATUS_OK
	    ? archive_prune(archive, &oldest, oldest_s * 1000, count, err)
	    : err->code;
}

enum status
backup_archive_prune(const struct kvctl *kvctl, struct error *err)
{
	const char *folder = kvctl->words[0];
	char archive[PATH_BYTES_MAX];
	struct backup_list list;
	size_t removed = 0;
	enum status status = STATUS_OK;

	if (find_archive(folder, kvctl->arguments->options[OPTION_ARCHIVE],
		archive, err) != STATUS_OK)
		return arguments_has(kvctl->arguments, OPTION_ARCHIVE)
		    ? err->code
		    : STATUS_OK;
	if (backup_list_read(folder, &list, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < list.count && status == STATUS_OK; i++) {
		const struct backup *backup = &list.backups[i];
		size_t count = 0;
		size_t k = 0;

		/* One of root's is of this store, another user's is not. */
		if (backup->is_closed && backup->owner == 0)
			status = backup_refuse_closed(folder, backup, err);
		if (backup->is_closed)
			continue;
		while (memcmp(list.backups[k].store_id, backup->store_id,
			   STORE_ID_BYTES) != 0)
			k++;
		if (k == i)
			status = prune_store(
			    folder, archive, &list, backup, &count, err);
		removed += count;
	}
	if (removed > 0 && !kvctl->is_json)
		printf("removed %zu archive segments\n", removed);
	backup_list_deinit(&list);
	return status;
}

/* The state of kvctl backup log. */
struct log_run {
	const struct kvctl *kvctl;
	const char *folder;
	const struct backup_list *backups;
	size_t next_backup;
	uint64_t last_ms; /* of what was read */
	struct archive_clock clock;
	bool is_noting; /* the first reading: how the clock has leapt */
};

static enum status
on_batch(void *context, uint64_t first_sequence, const struct batch *batch,
    struct error *err)
{
	struct log_run *run = context;

	run->last_ms = batch->stamp_ms;
	if (run->is_noting) {
		archive_clock_note(
		    &run->clock, first_sequence, batch->stamp_ms);
		return STATUS_OK;
	}
	deletion_log_print(batch,
	    archive_clock_time(&run->clock, first_sequence, batch->stamp_ms),
	    run->kvctl->is_json);
	return STATUS_OK;
}

/* The next backup that is later than all that was read. */
static bool
pass_gap(struct log_run *run, char backup[PATH_BYTES_MAX])
{
	while (run->next_backup < run->backups->count) {
		const struct backup *next =
		    &run->backups->backups[run->next_backup++];
		struct archive_backup point;
		struct error ignored;

		path_join(backup, run->folder, next->name);
		if (archive_backup_read(run->folder, next->name, &point,
			&ignored) == STATUS_OK &&
		    point.clock_ms >= run->last_ms)
			return true;
	}
	return false;
}

/* Of a store's own journal, the store's id; otherwise the log of a cluster. */
static const uint8_t *
find_store(
    const struct backup_list *backups, const struct archive_timeline *timeline)
{
	const struct backup *newest =
	    backup_list_newest(backups, timeline->origin.owner);

	if (newest == NULL)
		newest = backup_list_newest(backups, NULL);
	return newest->store_id;
}

/* No moment between a gap and the next backup can be restored. */
static enum status
read_timeline(struct log_run *run, const struct archive_timeline *timeline,
    struct error *err)
{
	struct archive_source source = {
	    .timeline = timeline->path,
	    .store_id = find_store(run->backups, timeline),
	    .decode_entry = backup_archive_decode_entry,
	};
	char backup[PATH_BYTES_MAX];
	enum status status = archive_read(&source, on_batch, run, err);

	while (status == STATUS_CORRUPT) {
		if (!run->is_noting)
			kvctl_note("the archive has a gap: %s", err->text);
		if (!pass_gap(run, backup))
			return STATUS_OK;
		status = archive_read_on(backup, &source, on_batch, run, err);
	}
	return status;
}

static enum status
print_timeline(struct log_run *run, const struct archive_timeline *timeline,
    struct error *err)
{
	size_t next_backup = run->next_backup;
	enum status status;

	run->is_noting = true;
	status = read_timeline(run, timeline, err);
	archive_clock_settle(&run->clock);
	run->is_noting = false;
	run->next_backup = next_backup;
	if (status == STATUS_OK)
		status = read_timeline(run, timeline, err);
	archive_clock_deinit(&run->clock);
	return status;
}

static enum status
print_log(struct log_run *run, const char *archive, struct error *err)
{
	struct archive_list list;

	if (archive_list_read(archive, &list, err) != STATUS_OK)
		return err->code;
	err->code = STATUS_OK;
	for (size_t i = 0; i < list.count && err->code == STATUS_OK; i++)
		err->code = print_timeline(run, &list.timelines[i], err);
	if (err->code == STATUS_OK)
		*err = list.problem;
	archive_list_deinit(&list);
	return err->code;
}

enum exit_code
backup_archive_log(
    const struct kvctl *kvctl, const char *folder, const char *named_archive)
{
	struct backup_list list;
	struct log_run run = {
	    .kvctl = kvctl,
	    .folder = folder,
	    .backups = &list,
	};
	char archive[PATH_BYTES_MAX];
	struct error err;
	enum status status;

	if (find_archive(folder, named_archive, archive, &err) != STATUS_OK ||
	    backup_list_read(run.folder, &list, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	status = list.count == 0
	    ? error_set(&err, STATUS_NOT_FOUND, "%s has no backup", run.folder)
	    : print_log(&run, archive, &err);
	backup_list_deinit(&list);
	return status == STATUS_OK ? EXIT_DONE : kvctl_refuse(&err);
}
