#include "storaged/manifest/shard_files.h"

#include <string.h>
#include <sys/stat.h>

#include "common/engine/journal/journal.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_files.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/manifest/manifest.h"

static enum status
refuse(const struct shard_files_options *options, const char *what,
    const char *path, struct error *err)
{
	const char *directory = options->data_directory;

	return error_set(err, STATUS_CORRUPT,
	    "%.60s lacks %s%.50s: restore it from a copy, or see 'kvctl db "
	    "repair %.60s'",
	    directory, what, path + strlen(directory) + 1, directory);
}

/* A first start that was cut short leaves a manifest without any table. */
static bool
tells_of_tables(const struct shard_files_options *options, uint64_t manifest)
{
	struct catalog catalog = {0};
	struct error ignored;
	bool has_tables = manifest != 1 ||
	    (manifest_read_numbered(options->fs, options->shard_directory,
		 options->store_id, 1, &catalog, &ignored) == STATUS_OK &&
		catalog_table_count(&catalog) > 0);

	catalog_deinit(&catalog);
	return has_tables;
}

static enum status
find_traces(
    const struct shard_files_options *options, bool *found, struct error *err)
{
	static const struct {
		const char *folder;
		enum store_file kind;
	} places[] = {
	    {STORE_TABLES, STORE_TABLE},
	    {STORE_JOURNAL, STORE_SEGMENT},
	    {STORE_JOURNAL, STORE_SEGMENT_NEXT},
	    {".", STORE_MANIFEST},
	};

	*found = false;
	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		char folder[PATH_BYTES_MAX];
		struct number_list files;

		path_join(folder, options->shard_directory, places[i].folder);
		if (store_files_read(folder, places[i].kind, &files, err) !=
		    STATUS_OK)
			return err->code;
		for (size_t k = 0; k < files.count && !*found; k++)
			*found = places[i].kind != STORE_MANIFEST ||
			    tells_of_tables(options, files.numbers[k]);
		number_list_deinit(&files);
	}
	return STATUS_OK;
}

/* A member of a cluster gets from the others what it lacks. */
static bool
had_a_store(const char *data_directory)
{
	return store_has(data_directory, STORE_IDENTITY_NAME) &&
	    !store_has(data_directory, STORE_UNUSED_NAME) &&
	    !store_is_member(data_directory);
}

enum status
shard_files_check_new(const struct shard_files_options *options, bool *has_data,
    struct error *err)
{
	char path[PATH_BYTES_MAX];

	if (find_traces(options, has_data, err) != STATUS_OK)
		return err->code;
	path_join(path, options->shard_directory, STORE_CURRENT);
	if (*has_data)
		return refuse(options, "", path, err);
	if (!had_a_store(options->data_directory))
		return STATUS_OK;
	return error_set(err, STATUS_CORRUPT,
	    "%.100s lacks shard-%u, which held its data: restore it from a "
	    "copy; for a new store, choose an empty directory with -data-dir",
	    options->data_directory, options->shard);
}

bool
shard_files_has_journal(const struct catalog *catalog)
{
	return catalog->was_open && catalog->recovery.applied_index == 0;
}

static enum status
check_tables(const struct shard_files_options *options,
    const struct catalog *catalog, struct error *err)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *table;

	while ((table = catalog_next(catalog, &cursor)) != NULL) {
		char path[PATH_BYTES_MAX];
		struct stat info;

		store_table_path(
		    path, options->shard_directory, table->summary.number);
		if (stat(path, &info) != 0)
			return refuse(options, "", path, err);
		if ((uint64_t)info.st_size < table->summary.size_bytes)
			return refuse(options, "the end of ", path, err);
	}
	return STATUS_OK;
}

/*
 * A node that was to be one of several, was in no cluster when it stopped, and
 * is to stand alone now: nobody has written to it, and it had no journal.
 */
static bool
has_only_waited(
    const struct shard_files_options *options, const struct catalog *catalog)
{
	return catalog->recovery.sequence == 0 &&
	    store_has(options->data_directory, REPLICA_FILE_NAME) &&
	    store_has(options->shard_directory, STORE_JOURNAL);
}

static enum status
check_journal(const struct shard_files_options *options,
    const struct catalog *catalog, struct shard_files *out, struct error *err)
{
	char directory[PATH_BYTES_MAX];
	char missing[PATH_BYTES_MAX];
	struct journal_options journal = {
	    .fs = options->fs,
	    .directory = directory,
	    .store_id = options->store_id,
	    .shard = options->shard,
	};
	size_t count;

	path_join(directory, options->shard_directory, STORE_JOURNAL);
	if (journal_check(&journal, out->sequence, &count, missing, err) !=
	    STATUS_OK)
		return err->code;
	if (missing[0] != '\0')
		return refuse(options, "", missing, err);
	out->begins_journal = count == 0;
	return count == 0 && shard_files_has_journal(catalog) &&
		!has_only_waited(options, catalog)
	    ? refuse(options, "", directory, err)
	    : STATUS_OK;
}

enum status
shard_files_check(const struct shard_files_options *options,
    struct shard_files *out, struct error *err)
{
	struct catalog catalog = {0};
	uint64_t number = 0;
	bool has_data;
	enum status status =
	    manifest_read(options->fs, options->shard_directory,
		options->store_id, &catalog, &number, err);

	*out = (struct shard_files){
	    .is_new = status == STATUS_NOT_FOUND,
	    .begins_journal = !options->replicated,
	    .manifest_number = status == STATUS_NOT_FOUND ? 1 : number,
	    .sequence = catalog.recovery.sequence,
	};
	if (status == STATUS_NOT_FOUND)
		status = shard_files_check_new(options, &has_data, err);
	else if (status == STATUS_OK)
		status = check_tables(options, &catalog, err);
	if (status == STATUS_OK && !out->is_new && !options->replicated)
		status = check_journal(options, &catalog, out, err);
	catalog_deinit(&catalog);
	return status;
}
