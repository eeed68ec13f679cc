#include "storaged/inspect/db_salvage.h"

#include <inttypes.h>

#include "common/engine/command/batch.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/store/store_layout.h"
#include "storaged/inspect/affected_writes.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/replay.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"

#define DIRECTORY_MODE 0750
#define SEGMENT_BYTES ((uint64_t)16 << 20)

struct listing {
	struct affected_writes *affected;
	struct number_list found; /* the skipped batches that exist */
};

struct journal_output {
	struct journal *journal;
	struct buffer record;
};

static enum status
list_batch(void *context, const struct replay_batch *next, struct error *err)
{
	struct listing *listing = context;

	if (next->skipped != NULL)
		number_list_add(&listing->found, next->position.sequence);
	affected_writes_add(listing->affected, next);
	return STATUS_OK;
}

enum status
db_salvage_list(const struct data_folder *folder,
    struct affected_writes *affected, struct error *err)
{
	const struct number_list *skipped = &folder->skipped;
	struct listing listing = {.affected = affected};
	struct catalog catalog = {0};
	struct replay replay = {.folder = folder,
	    .point = &catalog.recovery,
	    .on_batch = list_batch,
	    .context = &listing};
	enum status status =
	    manifest_read_store(folder->path, folder->store_id, &catalog, err);

	if (status == STATUS_OK)
		status = replay_run(&replay, err);
	for (size_t i = 0; i < skipped->count && status == STATUS_OK; i++)
		if (!number_list_has(&listing.found, skipped->numbers[i]))
			status = error_set(err, STATUS_INVALID,
			    "batch %" PRIu64
			    " does not exist, or is already in the tables",
			    skipped->numbers[i]);
	number_list_deinit(&listing.found);
	catalog_deinit(&catalog);
	return status;
}

static enum status
append_batch(void *context, const struct replay_batch *next, struct error *err)
{
	struct journal_output *output = context;

	/* Unlike in a replicated log, an earlier stamp sets the clock back. */
	buffer_replace(&output->record, next->batch->bytes);
	batch_set_stamp(output->record.data, next->batch->stamp_ms);
	return journal_append(output->journal, next->position.sequence,
	    next->sequence_count, buffer_slice(&output->record), err);
}

static enum status
write_journal(const struct data_folder *folder,
    const struct recovery_point *point, const char *shard, struct error *err)
{
	struct journal_options options = folder->journal;
	struct journal_output output = {0};
	struct replay replay = {.folder = folder,
	    .point = point,
	    .on_batch = append_batch,
	    .context = &output};
	struct journal_recovery recovery;
	char directory[PATH_BYTES_MAX];
	enum status status;

	path_join(directory, shard, STORE_JOURNAL);
	options.directory = directory;
	options.segment_bytes = SEGMENT_BYTES;
	if (directory_create(options.fs, directory, DIRECTORY_MODE, err) !=
		STATUS_OK ||
	    journal_open(&options, point->sequence, NULL, NULL, &recovery,
		&output.journal, err) != STATUS_OK)
		return err->code;
	status = replay_run(&replay, err);
	if (status == STATUS_OK)
		status = journal_commit(output.journal, true, err);
	journal_close(output.journal);
	buffer_deinit(&output.record);
	return status;
}

static enum status
link_tables(const struct data_folder *folder, const struct catalog *catalog,
    const char *shard, struct error *err)
{
	struct file_system *fs = file_system_real();
	struct catalog_cursor cursor = {0};
	const struct table_file *table;
	char directory[PATH_BYTES_MAX];
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];

	path_join(directory, shard, STORE_TABLES);
	if (directory_create(fs, directory, DIRECTORY_MODE, err) != STATUS_OK)
		return err->code;
	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		store_table_path(
		    from, folder->shard_directory, table->summary.number);
		store_table_path(to, shard, table->summary.number);
		if (file_link(fs, from, to, err) != STATUS_OK)
			return err->code;
	}
	return directory_sync(fs, directory, err);
}

static enum status
give_to_owner(void *context, const char *name, struct error *err)
{
	char path[PATH_BYTES_MAX];

	path_join(path, context, name);
	return owner_give(path, NULL, err);
}

static enum status
write_store(const struct data_folder *folder, const struct catalog *catalog,
    const char *target, struct error *err)
{
	struct file_tree_visitor owner = {
	    give_to_owner, give_to_owner, NULL, (void *)target};
	struct file_system *fs = file_system_real();
	char shard[PATH_BYTES_MAX];

	store_path(shard, target, STORE_ONLY_SHARD, "");
	if (owner_give(target, folder->path, err) != STATUS_OK ||
	    directory_create(fs, shard, DIRECTORY_MODE, err) != STATUS_OK ||
	    link_tables(folder, catalog, shard, err) != STATUS_OK ||
	    write_journal(folder, &catalog->recovery, shard, err) !=
		STATUS_OK ||
	    manifest_create(fs, shard, folder->store_id, STORE_FIRST_MANIFEST,
		catalog, err) != STATUS_OK ||
	    store_identity_write(fs, target, folder->store_id, err) !=
		STATUS_OK)
		return err->code;
	return file_tree_walk(target, &owner, err);
}

enum status
db_salvage_copy(
    const struct data_folder *folder, const char *target, struct error *err)
{
	struct catalog catalog = {0};
	enum status status =
	    manifest_read_store(folder->path, folder->store_id, &catalog, err);

	if (status == STATUS_OK)
		status = write_store(folder, &catalog, target, err);
	catalog_deinit(&catalog);
	return status;
}
