#include "storaged/archive/archive_restore.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/buffer.h"
#include "common/base/check.h"
#include "common/codec/append.h"
#include "common/engine/command/stamp.h"
#include "common/engine/journal/journal.h"
#include "common/os/owner.h"
#include "common/engine/shard/batch_sequences.h"
#include "common/store/store_layout.h"
#include "storaged/archive/archive_clock.h"
#include "storaged/backup/backup_folder.h"
#include "common/os/file_tree.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"

#define FOLDER_MODE 0750
#define SEGMENT_BYTES ((uint64_t)16 << 20)
#define COMMIT_BYTES ((uint64_t)1 << 20)

struct run {
	struct archive_restore *restore;
	struct archive_clock clock;
	uint64_t passed_ms; /* since the moment, as the clock had it */
	struct journal *journal;
	uint64_t gathered; /* bytes since the last commit */
	uint64_t time_ms; /* of the current batch */
	struct buffer held; /* size-prefixed batches of the target time */
};

/* The first reading: how the clock has leapt. */
static enum status
note_time(void *context, uint64_t first_sequence, const struct batch *batch,
    struct error *err)
{
	struct run *run = context;
	uint64_t step_ms = batch->stamp_ms - run->clock.last_ms;

	if (batch->stamp_ms < run->restore->until_ms)
		run->passed_ms = 0;
	else if (step_ms <= STAMP_LEAP_MS)
		run->passed_ms += step_ms;
	archive_clock_note(&run->clock, first_sequence, batch->stamp_ms);
	return run->passed_ms < ARCHIVE_LOOKAHEAD_MS
	    ? STATUS_OK
	    : error_set(err, STATUS_SHUTDOWN, "that is enough");
}

static enum status
append(struct run *run, uint64_t first_sequence, const struct batch *batch,
    struct error *err)
{
	if (batch->kind == BATCH_WRITES) {
		run->restore->batch_count++;
		run->restore->last_ms = run->time_ms;
	}
	if (journal_append(run->journal, first_sequence,
		batch_sequences(batch, first_sequence), batch->bytes,
		err) != STATUS_OK)
		return err->code;
	run->gathered += batch->bytes.size;
	if (run->gathered < COMMIT_BYTES)
		return STATUS_OK;
	run->gathered = 0;
	return journal_commit(run->journal, false, err);
}

static enum status
append_held(struct run *run, struct error *err)
{
	struct slice rest = buffer_slice(&run->held);
	struct slice bytes;
	struct batch batch;

	while (sized_take(&rest, &bytes)) {
		if (batch_decode(bytes, &batch, err) != STATUS_OK ||
		    append(run, journal_last_sequence(run->journal) + 1, &batch,
			err) != STATUS_OK)
			return err->code;
	}
	buffer_clear(&run->held, SIZE_MAX);
	return STATUS_OK;
}

/* Holds the groups before the first one that deletes a range. */
static void
hold_start(struct run *run, const struct batch *batch)
{
	struct batch_cursor cursor = batch_cursor_at_start(batch);
	struct batch_builder builder = {0};
	struct command command;
	bool group_end;

	while (batch_cursor_next(&cursor, &command, &group_end) &&
	    command.op != COMMAND_DELETE_RANGE) {
		CHECK(batch_builder_add(&builder, &command));
		if (group_end)
			batch_builder_end_group(&builder);
	}
	batch_builder_discard_group(&builder);
	if (builder.end.group_count > 0)
		sized_append(&run->held,
		    batch_builder_finish(
			&builder, &batch->origin, batch->stamp_ms));
	batch_builder_deinit(&builder);
}

/*
 * Only the next batches show whether a range was deleted in the target
 * millisecond itself, and thus whether the batches before the deletion are
 * kept.
 */
static enum status
on_batch(void *context, uint64_t first_sequence, const struct batch *batch,
    struct error *err)
{
	struct run *run = context;
	struct archive_restore *restore = run->restore;
	uint64_t time_ms =
	    archive_clock_time(&run->clock, first_sequence, batch->stamp_ms);

	if (time_ms > run->time_ms)
		run->time_ms = time_ms;
	if (run->time_ms < restore->until_ms)
		return append(run, first_sequence, batch, err);
	if (batch->kind == BATCH_WRITES && restore->next_ms == 0)
		restore->next_ms = run->time_ms;
	if (run->time_ms == restore->until_ms) {
		if (batch->range_count == 0) {
			sized_append(&run->held, batch->bytes);
			return STATUS_OK;
		}
		hold_start(run, batch);
		if (append_held(run, err) != STATUS_OK)
			return err->code;
	}
	return restore->next_ms == 0
	    ? STATUS_OK
	    : error_set(err, STATUS_SHUTDOWN, "that is all");
}

static enum status
read_backup(const char *backup, uint8_t store_id[STORE_ID_BYTES],
    struct catalog *out, struct error *err)
{
	return store_identity_read(backup, store_id, err) == STATUS_OK
	    ? manifest_read_store(backup, store_id, out, err)
	    : err->code;
}

enum status
archive_backup_read(const char *folder, const char *name,
    struct archive_backup *out, struct error *err)
{
	struct catalog catalog = {0};
	char path[PATH_BYTES_MAX];
	enum status status;

	*out = (struct archive_backup){0};
	path_join(path, folder, name);
	snprintf(out->name, sizeof(out->name), "%s", name);
	status = read_backup(path, out->store_id, &catalog, err);
	out->sequence = catalog.recovery.sequence;
	out->clock_ms = catalog.recovery.clock_ms;
	out->applied_index = catalog.recovery.applied_index;
	catalog_deinit(&catalog);
	return status;
}

enum status
archive_read_on(const char *backup, const struct archive_source *source,
    archive_on_batch *on_each, void *context, struct error *err)
{
	struct archive_source rest = *source;
	uint8_t store_id[STORE_ID_BYTES];
	struct catalog catalog = {0};
	enum status status = read_backup(backup, store_id, &catalog, err);

	rest.after = &catalog.recovery;
	if (status == STATUS_OK)
		status = archive_read(&rest, on_each, context, err);
	catalog_deinit(&catalog);
	return status;
}

static enum status
make_folders(
    const char *target, char journal[PATH_BYTES_MAX], struct error *err)
{
	struct file_system *fs = file_system_real();
	char shard[PATH_BYTES_MAX];

	store_path(shard, target, STORE_ONLY_SHARD, "");
	store_path(journal, target, STORE_ONLY_SHARD, STORE_JOURNAL);
	return directory_create(fs, target, FOLDER_MODE, err) == STATUS_OK &&
		directory_create(fs, shard, FOLDER_MODE, err) == STATUS_OK
	    ? directory_create(fs, journal, FOLDER_MODE, err)
	    : err->code;
}

static enum status
write_journal(struct run *run, struct archive_source *source,
    const char *directory, struct error *err)
{
	struct journal_options options = {
	    .fs = file_system_real(),
	    .directory = directory,
	    .store_id = source->store_id,
	    .segment_bytes = SEGMENT_BYTES,
	};
	struct journal_recovery report;
	enum status status = journal_open(&options, source->after->sequence,
	    NULL, NULL, &report, &run->journal, err);

	if (status == STATUS_OK)
		status = archive_read(source, on_batch, run, err);
	/* Corruption after the target time loses nothing. */
	if ((status == STATUS_SHUTDOWN || status == STATUS_CORRUPT) &&
	    run->restore->next_ms > 0)
		status = STATUS_OK;
	if (status == STATUS_OK)
		status = journal_commit(run->journal, true, err);
	journal_close(run->journal);
	return status;
}

/* Gives a file that root created to the parent directory's owner. */
static enum status
give_away(void *context, const char *name, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, context, name);
	return owner_give(path, NULL, err);
}

/*
 * The backup's store clock may date from when the clock was ahead; later
 * records reveal that. Corruption further on is found again if that part is
 * needed.
 */
static enum status
settle_times(
    struct run *run, const struct recovery_point *point, struct error *err)
{
	struct archive_restore *restore = run->restore;

	archive_clock_note(&run->clock, point->sequence, point->clock_ms);
	if (archive_read(&restore->source, note_time, run, err) != STATUS_OK &&
	    err->code != STATUS_SHUTDOWN && err->code != STATUS_CORRUPT)
		return err->code;
	archive_clock_settle(&run->clock);
	return archive_clock_time(&run->clock, point->sequence,
		   point->clock_ms) < restore->until_ms
	    ? STATUS_OK
	    : error_set(err, STATUS_NOT_FOUND,
		  "%s was made after the requested time, and there is no older "
		  "backup",
		  restore->backup);
}

enum status
archive_restore_run(struct archive_restore *restore, struct error *err)
{
	struct run run = {.restore = restore};
	uint8_t store_id[STORE_ID_BYTES];
	char shard[PATH_BYTES_MAX];
	struct file_tree_visitor owner = {give_away, give_away, NULL, shard};
	char directory[PATH_BYTES_MAX];
	struct catalog catalog = {0};
	enum status status =
	    read_backup(restore->backup, store_id, &catalog, err);

	store_path(shard, restore->target, STORE_ONLY_SHARD, "");
	restore->source.store_id = store_id;
	restore->source.after = &catalog.recovery;
	if (status == STATUS_OK)
		status = settle_times(&run, &catalog.recovery, err);
	if (status == STATUS_OK)
		status = make_folders(restore->target, directory, err);
	if (status == STATUS_OK)
		status = write_journal(&run, &restore->source, directory, err);
	if (status == STATUS_OK)
		status = file_tree_walk(shard, &owner, err);
	restore->source.store_id = NULL;
	restore->source.after = NULL;
	archive_clock_deinit(&run.clock);
	buffer_deinit(&run.held);
	catalog_deinit(&catalog);
	return status;
}
