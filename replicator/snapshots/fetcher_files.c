#include "replicator/snapshots/fetcher_files.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/arithmetic.h"
#include "common/base/check.h"
#include "common/base/mem.h"
#include "common/codec/checksum.h"
#include "common/ipc/adopt_message.h"
#include "common/engine/lsm/table/table_renumber.h"
#include "common/os/archive_state.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "common/os/file_tree.h"
#include "common/os/time_note.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "replicator/snapshots/adopted_file.h"
#include "common/store/store_mark.h"

void
fetcher_files_init(struct fetcher_files *work, struct file_system *fs,
    const char *data_directory, const uint8_t store_id[STORE_ID_BYTES])
{
	*work = (struct fetcher_files){.fs = fs};
	CHECK(strlen(data_directory) < sizeof(work->data_directory));
	memcpy(
	    work->data_directory, data_directory, strlen(data_directory) + 1);
	path_join(work->folder, data_directory, STORE_INCOMING);
	memcpy(work->store_id, store_id, STORE_ID_BYTES);
}

void
fetcher_files_deinit(struct fetcher_files *work)
{
	inventory_deinit(&work->inventory);
	listing_deinit(&work->listing);
	buffer_deinit(&work->bytes);
}

uint64_t
fetcher_files_find_source(const struct fetcher_files *work)
{
	struct number_list sources;
	struct error ignored;
	uint64_t source;

	(void)!store_files_read(
	    work->folder, STORE_COPY_SOURCE, &sources, &ignored);
	source = sources.count == 0 ? 0 : sources.numbers[0];
	number_list_deinit(&sources);
	return source;
}

/* What went well may have left a word of something on the way that did not. */
static void
note_status(struct fetcher_files *work, enum status status)
{
	if (status == STATUS_OK)
		work->error = (struct error){0};
}

static void
part_path(const struct fetcher_files *work, char out[PATH_BYTES_MAX])
{
	store_file_path(out, work->folder, STORE_COPY_PART,
	    work->listing.tables[work->place].seal);
}

static void
copy_path(const struct fetcher_files *work, char out[PATH_BYTES_MAX],
    uint64_t seal, uint64_t number)
{
	char name[TABLE_COPY_NAME_BYTES];

	table_copy_name(name, seal, number);
	path_join(out, work->folder, name);
}

/* What is here */

/*
 * The source stands in the folder as a name, since only with its checkpoints
 * what is here has tables in common.
 */
static enum status
note_source(struct fetcher_files *work, struct error *err)
{
	char path[PATH_BYTES_MAX];

	store_file_path(path, work->folder, STORE_COPY_SOURCE, work->source);
	return file_put(work->fs, path, SLICE_EMPTY, err);
}

static enum status
note_file(void *context, const char *name, struct error *err)
{
	struct fetcher_files *work = context;
	char path[PATH_BYTES_MAX];
	struct stat stats;
	uint64_t source;

	path_join(path, work->folder, name);
	if (store_file_is(name, STORE_COPY_SOURCE, &source) &&
	    source == work->source)
		return STATUS_OK;
	if (stat(path, &stats) == 0 &&
	    inventory_note(&work->inventory, name, (uint64_t)stats.st_size))
		return STATUS_OK;
	return path_remove(work->fs, path, err);
}

/*
 * A table that the store took over earlier, if it still has it. It may replace
 * it at any time, so it is linked.
 */
static void
reuse_table(struct fetcher_files *work, const struct copied_table *table)
{
	char shard[PATH_BYTES_MAX];
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];
	struct error ignored;
	uint64_t seal;

	if (!inventory_lacks(&work->inventory, table->seal))
		return;
	store_path(shard, work->data_directory, STORE_ONLY_SHARD, "");
	store_table_path(from, shard, table->number);
	copy_path(work, to, table->seal, table->number);
	if (path_link(work->fs, from, to, &ignored) != STATUS_OK)
		return;
	if (table_read_seal(work->fs, to, &seal, &ignored) == STATUS_OK &&
	    seal == table->own_seal)
		(void)inventory_note_copy(
		    &work->inventory, table->seal, table->number);
	else
		(void)!path_remove(work->fs, to, &ignored);
}

/* Copies of one checkpoint also share tables, under the same numbers. */
static void
reuse_tables(struct fetcher_files *work)
{
	const struct listing *listing = &work->listing;
	bool is_copy =
	    memcmp(listing->store_id, work->store_id, STORE_ID_BYTES) == 0;
	struct adopted adopted;
	struct error ignored;

	for (size_t i = 0; is_copy && i < listing->count; i++) {
		const struct listed_table *table = &listing->tables[i];

		reuse_table(work,
		    &(struct copied_table){
			table->seal, table->number, table->seal});
	}
	(void)!adopted_load(work->fs, work->data_directory, &adopted, &ignored);
	for (size_t i = 0; i < adopted.count; i++)
		reuse_table(work, &adopted.tables[i]);
	adopted_deinit(&adopted);
}

/*
 * The store needs its disk: a copy that does not fit beside it is not begun,
 * and none goes on when others have taken the room.
 */
static enum status
check_space(
    const struct fetcher_files *work, uint64_t missing_bytes, struct error *err)
{
	struct directory_space space;
	uint64_t spare_bytes;

	if (directory_space(work->fs, work->data_directory, &space, err) !=
	    STATUS_OK)
		return err->code;
	spare_bytes = u64_excess(space.free_bytes, work->disk_floor_bytes);
	return missing_bytes < spare_bytes
	    ? STATUS_OK
	    : error_set(err, STATUS_NO_SPACE,
		  "the snapshot needs %" PRIu64 " more bytes, but only %" PRIu64
		  " are available: " FETCHER_SPACE_ADVICE,
		  missing_bytes, spare_bytes);
}

bool
fetcher_files_has_room(const struct fetcher_files *work)
{
	struct error err;

	return check_space(work, 0, &err) != STATUS_NO_SPACE;
}

static uint64_t
missing_bytes(const struct fetcher_files *work)
{
	return listing_bytes(&work->listing) -
	    inventory_bytes_here(&work->inventory);
}

void
fetcher_run_survey(struct executor_job *job)
{
	struct fetcher_files *work = (struct fetcher_files *)job;
	struct error *err = &work->error;
	enum status status;

	inventory_deinit(&work->inventory);
	inventory_init(&work->inventory, &work->listing);
	status = directory_create(work->fs, work->folder, 0750, err);
	if (status == STATUS_OK)
		status = directory_sync(work->fs, work->data_directory, err);
	if (status == STATUS_OK)
		status = directory_list(work->folder, note_file, work, err);
	if (status == STATUS_OK)
		status = note_source(work, err);
	if (status == STATUS_OK) {
		if (!work->is_healing)
			reuse_tables(work);
		status = check_space(work, missing_bytes(work), err);
	}
	note_status(work, status);
}

/* A table */

static enum status
open_part(struct fetcher_files *work, struct file **out, struct error *err)
{
	char path[PATH_BYTES_MAX];

	part_path(work, path);
	return work->inventory.tables[work->place].size == 0
	    ? file_create(work->fs, path, out, err)
	    : file_open_writable(work->fs, path, out, err);
}

void
fetcher_run_write(struct executor_job *job)
{
	struct fetcher_files *work = (struct fetcher_files *)job;
	struct inventory_table *table = &work->inventory.tables[work->place];
	struct slice bytes = buffer_slice(&work->bytes);
	struct error *err = &work->error;
	struct file *file;
	enum status status;

	if (check_space(work, bytes.size, err) != STATUS_OK ||
	    open_part(work, &file, err) != STATUS_OK)
		return;
	status = file_write_at(file, table->size, bytes, err);
	if (status == STATUS_OK) {
		/* The disk works meanwhile: the sync has little left to do. */
		file_write_out(file, table->size, bytes.size);
		table->size += bytes.size;
	}
	file_close(file);
	note_status(work, status);
}

/* By its seal it will be known, here and in the next copy. */
static enum status
check_seal(const struct fetcher_files *work, const char *part, uint64_t listed,
    struct error *err)
{
	uint64_t seal;

	if (table_read_seal(work->fs, part, &seal, err) != STATUS_OK)
		return err->code;
	return seal == listed
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT,
		  "%s: the table does not match the listing", part);
}

void
fetcher_run_finish(struct executor_job *job)
{
	struct fetcher_files *work = (struct fetcher_files *)job;
	const struct listed_table *table = &work->listing.tables[work->place];
	struct table_owner from = {table->number, work->listing.store_id};
	struct table_owner to = {work->number, work->store_id};
	struct error *err = &work->error;
	char part[PATH_BYTES_MAX];
	char copy[PATH_BYTES_MAX];
	struct error ignored;

	part_path(work, part);
	copy_path(work, copy, table->seal, work->number);
	if (check_seal(work, part, table->seal, err) == STATUS_OK &&
	    table_renumber(work->fs, part, &from, &to, err) == STATUS_OK &&
	    path_rename(work->fs, part, copy, err) == STATUS_OK) {
		work->inventory.tables[work->place].number = work->number;
		note_status(work, STATUS_OK);
		return;
	}
	/* It is neither the one nor the other now. */
	work->inventory.tables[work->place].size = 0;
	(void)!path_remove(work->fs, part, &ignored);
}

void
fetcher_run_manifest(struct executor_job *job)
{
	struct fetcher_files *work = (struct fetcher_files *)job;
	struct slice bytes = buffer_slice(&work->bytes);
	char path[PATH_BYTES_MAX];

	store_file_path(
	    path, work->folder, STORE_MANIFEST, STORE_FIRST_MANIFEST);
	note_status(work,
	    checksum64(bytes, 0) == work->listing.manifest_checksum
		? file_replace(work->fs, path, bytes, &work->error)
		: error_set(&work->error, STATUS_CORRUPT,
		      "the manifest does not match the listing"));
}

/* The end */

static enum status
describe_copies(
    struct fetcher_files *work, struct adopted *adopted, struct error *err)
{
	for (size_t i = 0; i < adopted->count; i++) {
		struct copied_table *table = &adopted->tables[i];
		char path[PATH_BYTES_MAX];

		table->seal = work->listing.tables[i].seal;
		table->number = work->inventory.tables[i].number;
		copy_path(work, path, table->seal, table->number);
		if (table_read_seal(work->fs, path, &table->own_seal, err) !=
		    STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* The archive of this node's log lacks what its store takes from another. */
static enum status
note_archive_gap(const struct fetcher_files *work, struct error *err)
{
	return time_note_replace(work->fs, work->data_directory,
	    ARCHIVE_GAP_NAME, clock_wall_ms(&clock_system) / 1000 + 1, err);
}

void
fetcher_run_seal(struct executor_job *job)
{
	struct fetcher_files *work = (struct fetcher_files *)job;
	struct error *err = &work->error;
	size_t count = work->listing.count;
	struct adopted adopted = {
	    .index = work->listing.applied_index,
	    .tables = mem_new_array(count + 1, sizeof(*adopted.tables)),
	    .count = count,
	};
	char shard[PATH_BYTES_MAX];
	enum status status;

	/* In this order: the file speaks of a copy that is there. */
	status = describe_copies(work, &adopted, err);
	if (status == STATUS_OK)
		status = directory_sync(work->fs, work->folder, err);
	if (status == STATUS_OK)
		status =
		    adopted_save(work->fs, work->data_directory, &adopted, err);
	if (status == STATUS_OK)
		status = note_archive_gap(work, err);
	/* Indexes of a store that is repaired may have wrong contents. */
	store_path(shard, work->data_directory, STORE_ONLY_SHARD, "");
	if (status == STATUS_OK && work->is_healing)
		status = store_mark_remove(work->fs, shard, STORE_LINEAGE, err);
	note_status(work, status);
	adopted_deinit(&adopted);
}

void
fetcher_run_clear(struct executor_job *job)
{
	struct fetcher_files *work = (struct fetcher_files *)job;
	char damaged[PATH_BYTES_MAX];
	struct error ignored;

	if (work->is_taken) {
		/* Backups that were made meanwhile do not go on, either. */
		(void)!note_archive_gap(work, &ignored);
		store_damaged_path(
		    damaged, work->data_directory, STORE_ONLY_SHARD);
		(void)!file_tree_remove(damaged, &ignored);
	}
	(void)!file_tree_remove(work->folder, &ignored);
	note_status(work, STATUS_OK);
}

/* What storaged is asked */

void
fetcher_files_take(const struct fetcher_files *work, struct buffer *out)
{
	const struct listing *listing = &work->listing;
	struct adopt_request request = {
	    .step = ADOPT_TAKE,
	    .table_count = (uint32_t)listing->count,
	    .applied_index = listing->applied_index,
	    .applied_term = listing->applied_term,
	};

	memcpy(request.source_id, listing->store_id, STORE_ID_BYTES);
	adopt_request_start(&request, out);
	for (size_t i = 0; i < work->listing.count; i++) {
		struct adopt_table table = {
		    .source_number = work->listing.tables[i].number,
		    .seal = work->listing.tables[i].seal,
		    .number = work->inventory.tables[i].number,
		};

		adopt_request_add(&table, out);
	}
	adopt_request_finish(slice_of_string(work->folder), out);
}
