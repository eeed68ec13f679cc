#include "storaged/inspect/data_folder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/command/batch.h"
#include "common/engine/journal/journal_format.h"
#include "common/engine/lsm/table/table_footer.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/bus_guard.h"
#include "common/os/file.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "common/store/store_lock.h"
#include "common/store/store_mark.h"
#include "common/engine/apply/apply.h"
#include "storaged/manifest/manifest.h"

/* Room for the names of files within. */
#define FOLDER_BYTES_MAX (PATH_BYTES_MAX - 200)

static enum status
lock(struct data_folder *folder, struct error *err)
{
	char path[PATH_BYTES_MAX];
	enum status status;
	pid_t owner;

	path_join(path, folder->path, STORE_LOCK_NAME);
	status = file_open(file_system_real(), path, &folder->lock, err);
	if (status != STATUS_OK)
		return status == STATUS_NOT_FOUND ? STATUS_OK : status;
	status = store_lock_take(folder->lock, 0, &owner, err);
	return status != STATUS_BUSY
	    ? status
	    : error_set(err, STATUS_BUSY,
		  "%.150s is in use by a server (process %d): stop the server "
		  "first, or make a checkpoint and use that",
		  folder->path, (int)owner);
}

static bool
id_of_table(const char *path, uint8_t id[STORE_ID_BYTES])
{
	uint8_t bytes[TABLE_FOOTER_BYTES];
	struct table_footer footer;
	struct error ignored;
	uint64_t size;

	if (!store_file_edge(path, true, bytes, sizeof(bytes), &size) ||
	    table_footer_decode(bytes, size, &footer, &ignored) != STATUS_OK)
		return false;
	memcpy(id, footer.store_id, STORE_ID_BYTES);
	return true;
}

bool
data_folder_read_segment(const char *path, struct journal_segment_header *out)
{
	uint8_t bytes[JOURNAL_SEGMENT_HEADER_BYTES];
	uint64_t size;
	uint64_t seed;

	return store_file_edge(path, false, bytes, sizeof(bytes), &size) &&
	    journal_segment_header_decode(bytes, out, &seed);
}

static bool
id_of_segment(const char *path, uint8_t id[STORE_ID_BYTES])
{
	struct journal_segment_header header;

	if (!data_folder_read_segment(path, &header))
		return false;
	memcpy(id, header.store_id, STORE_ID_BYTES);
	return true;
}

/* Tables, segments and manifests carry the id in bytes with a checksum. */
static void
search_id(struct data_folder *folder)
{
	const struct {
		const char *path;
		enum store_file kind;
		bool (*id_of)(const char *path, uint8_t id[STORE_ID_BYTES]);
	} places[] = {
	    {folder->tables_directory, STORE_TABLE, id_of_table},
	    {folder->journal_directory, STORE_SEGMENT, id_of_segment},
	    {folder->shard_directory, STORE_MANIFEST, manifest_read_id},
	};
	bool found = false;

	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		struct number_list files;
		struct error ignored;

		(void)!store_files_read(
		    places[i].path, places[i].kind, &files, &ignored);
		for (size_t k = 0; k < files.count && !found; k++) {
			char path[PATH_BYTES_MAX];

			store_file_path(path, places[i].path, places[i].kind,
			    files.numbers[k]);
			found = places[i].id_of(path, folder->store_id);
		}
		number_list_deinit(&files);
	}
}

static enum status
read_identity(struct data_folder *folder, struct error *err)
{
	enum status status =
	    store_identity_read(folder->path, folder->store_id, err);

	if (status == STATUS_OK)
		return STATUS_OK;
	if (status == STATUS_VERSION || status == STATUS_BUSY)
		return error_wrap(err, "%.100s", folder->path);
	/* A folder with a shard in it was a store's. */
	if (!path_exists(folder->shard_directory))
		return error_set(err, STATUS_NOT_FOUND,
		    "%.150s is not a data directory: it has no file \"store\"; "
		    "for a directory of backups, specify one backup",
		    folder->path);
	error_copy(&folder->identity, err);
	search_id(folder);
	return STATUS_OK;
}

enum status
data_folder_open(const char *path, struct data_folder **out, struct error *err)
{
	struct data_folder *folder;
	char *real = realpath(path, NULL);

	*out = NULL;
	if (real == NULL || strlen(real) > FOLDER_BYTES_MAX) {
		free(real);
		return error_set(
		    err, STATUS_NOT_FOUND, "%.150s: no such directory", path);
	}
	folder = mem_new(sizeof(*folder));
	snprintf(folder->path, sizeof(folder->path), "%s", real);
	free(real);
	store_path(folder->shard_directory, folder->path, STORE_ONLY_SHARD, "");
	store_path(folder->tables_directory, folder->path, STORE_ONLY_SHARD,
	    STORE_TABLES);
	store_path(folder->journal_directory, folder->path, STORE_ONLY_SHARD,
	    STORE_JOURNAL);
	if (store_check_restored(folder->path, err) != STATUS_OK ||
	    lock(folder, err) != STATUS_OK ||
	    read_identity(folder, err) != STATUS_OK) {
		data_folder_close(folder);
		return err->code;
	}
	folder->files = (struct shard_files_options){
	    .fs = file_system_real(),
	    .data_directory = folder->path,
	    .shard_directory = folder->shard_directory,
	    .store_id = folder->store_id,
	    .replicated = store_is_member(folder->path),
	};
	folder->journal = (struct journal_options){
	    .fs = file_system_real(),
	    .directory = folder->journal_directory,
	    .store_id = folder->store_id,
	};
	*out = folder;
	return STATUS_OK;
}

bool
data_folder_is_obstacle(const struct error *found, struct error *err)
{
	if (found->code != STATUS_VERSION && found->code != STATUS_NO_SPACE &&
	    found->code != STATUS_BUSY)
		return false;
	error_copy(err, found);
	error_wrap(err, "%s",
	    found->code == STATUS_VERSION
		? "the data is not damaged, but is from another release: use "
		  "that release's kvctl"
		: "too little space, memory or open files to read the data");
	return true;
}

static enum status
verify_guarded(void *context, struct error *err)
{
	return table_reader_verify(context, err);
}

enum status
data_folder_open_table(const struct data_folder *folder, uint64_t number,
    const struct table_summary *known, struct table_reader **out,
    struct error *err)
{
	char path[PATH_BYTES_MAX];

	*out = NULL;
	store_table_path(path, folder->shard_directory, number);
	if (table_reader_open(path, number, folder->store_id,
		known == NULL ? 0 : known->size_bytes, NULL, out,
		err) != STATUS_OK)
		return err->code;
	if (bus_guard_run(verify_guarded, *out, err) == STATUS_OK)
		return STATUS_OK;
	table_reader_close(*out);
	*out = NULL;
	return err->code;
}

void
data_folder_close(struct data_folder *folder)
{
	if (folder == NULL)
		return;
	file_close(folder->lock);
	number_list_deinit(&folder->skipped);
	mem_free(folder);
}

enum status
data_folder_on_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct records_read *read = context;
	struct batch batch;

	if (apply_decode_record(first_sequence, count, payload,
		read->last_sequence, &batch, err) != STATUS_OK)
		return err->code;
	read->last_sequence += count;
	read->bytes += payload.size;
	read->features |= batch.features;
	return STATUS_OK;
}

const char *
data_folder_short(const struct data_folder *folder, const char *path)
{
	size_t size = strlen(folder->path);

	return strncmp(path, folder->path, size) == 0 && path[size] == '/'
	    ? path + size + 1
	    : path;
}
