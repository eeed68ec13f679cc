#include "storaged/backup/backup_check.h"

#include <sys/stat.h>

#include "common/lsm/table/table_reader.h"
#include "common/store/store_files.h"
#include "storaged/inspect/data_folder.h"

static enum status
check_table(
    const struct data_folder *folder, uint64_t number, struct error *err)
{
	struct table_reader *reader;
	char path[PATH_BYTES_MAX];
	struct stat info;

	store_file_path(path, folder->tables_directory, STORE_TABLE, number);
	if (stat(path, &info) != 0 || info.st_nlink > 1)
		return STATUS_OK;
	if (data_folder_open_table(folder, number, NULL, &reader, err) !=
	    STATUS_OK)
		return err->code;
	table_reader_close(reader);
	return STATUS_OK;
}

enum status
backup_check(const char *path, struct error *err)
{
	struct data_folder *folder;
	struct number_list tables;
	enum status status = data_folder_open(path, &folder, err);

	if (status != STATUS_OK)
		return status;
	status = store_files_read(
	    folder->tables_directory, STORE_TABLE, &tables, err);
	for (size_t i = 0; i < tables.count && status == STATUS_OK; i++)
		status = check_table(folder, tables.numbers[i], err);
	number_list_deinit(&tables);
	data_folder_close(folder);
	return status;
}
