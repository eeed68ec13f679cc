#include "storaged/backup/backup_check.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/engine/lsm/table/table_reader.h"
#include "common/os/bus_guard.h"
#include "common/store/store_files.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/backup/backup_damage.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"

static enum status
read_table(const struct data_folder *folder, uint64_t number,
    const struct table_summary *known, struct error *err)
{
	struct table_reader *reader;

	bus_guard_install();
	if (data_folder_open_table(folder, number, known, &reader, err) !=
	    STATUS_OK)
		return err->code;
	table_reader_close(reader);
	return STATUS_OK;
}

static enum status
check_tables(const struct data_folder *folder, const struct catalog *catalog,
    enum backup_check_scope scope, struct error *err)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *table;

	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		const struct table_summary *summary = &table->summary;
		char path[PATH_BYTES_MAX];
		struct stat info;

		store_file_path(path, folder->tables_directory, STORE_TABLE,
		    summary->number);
		if (stat(path, &info) != 0)
			return error_set_errno(err, errno, "%s", path);
		if ((scope == BACKUP_CHECK_ALL ||
			(scope == BACKUP_CHECK_COPIED && info.st_nlink == 1)) &&
		    read_table(folder, summary->number, summary, err) !=
			STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
backup_check(const char *path, enum backup_check_scope scope, struct error *err)
{
	struct catalog catalog = {0};
	struct data_folder *folder;
	uint64_t number;
	enum status status = data_folder_open(path, &folder, err);

	if (status != STATUS_OK)
		return status;
	status = folder->identity.code != STATUS_OK
	    ? error_copy(err, &folder->identity)
	    : manifest_read(file_system_real(), folder->shard_directory,
		  folder->store_id, &catalog, &number, err);
	if (status == STATUS_OK)
		status = check_tables(folder, &catalog, scope, err);
	catalog_deinit(&catalog);
	data_folder_close(folder);
	return status;
}

enum status
backup_check_present(const char *path, struct error *err)
{
	uint8_t store_id[STORE_ID_BYTES];
	struct catalog_cursor cursor = {0};
	struct catalog catalog = {0};
	const struct table_file *table;
	char tables[PATH_BYTES_MAX];
	enum status status = store_identity_read(path, store_id, err);

	if (status == STATUS_OK)
		status = manifest_read_store(path, store_id, &catalog, err);
	store_path(tables, path, STORE_ONLY_SHARD, STORE_TABLES);
	while (status == STATUS_OK &&
	    (table = catalog_next(&catalog, &cursor)) != NULL) {
		char file[PATH_BYTES_MAX];
		struct stat info;

		store_file_path(
		    file, tables, STORE_TABLE, table->summary.number);
		if (stat(file, &info) != 0)
			status = error_set_errno(err, errno, "%s", file);
		else if ((uint64_t)info.st_size != table->summary.size_bytes)
			status = error_set(
			    err, STATUS_CORRUPT, "%s has the wrong size", file);
	}
	catalog_deinit(&catalog);
	if (status == STATUS_OK && store_has(path, BACKUP_DAMAGED_NAME))
		return error_set(err, STATUS_CORRUPT,
		    "%.180s was found damaged by kvctl backup verify", path);
	return status;
}

enum status
backup_check_table(const char *path, const char *name, struct error *err)
{
	const char *slash = strrchr(name, '/');
	struct data_folder *folder;
	enum status status;
	uint64_t number;

	if (slash == NULL || !store_file_is(slash + 1, STORE_TABLE, &number))
		return error_set(
		    err, STATUS_INVALID, "%s is not the name of a table", name);
	if (data_folder_open(path, &folder, err) != STATUS_OK)
		return err->code;
	status = read_table(folder, number, NULL, err);
	data_folder_close(folder);
	return status;
}
