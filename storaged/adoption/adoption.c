#include "storaged/adoption/adoption.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_renumber.h"
#include "common/os/file.h"
#include "common/os/path.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "storaged/manifest/manifest.h"
#include "storaged/options/shard_config.h"

struct taking {
	const struct shard_config *config;
	const struct adoption *adoption;
	struct catalog old;
	uint64_t old_manifest;
	struct catalog next;
};

static int
compare_sources(const void *a, const void *b)
{
	uint64_t x = ((const struct adopted_table *)a)->source_number;
	uint64_t y = ((const struct adopted_table *)b)->source_number;

	return (x > y) - (x < y);
}

/* Opens what is linked: a store whose tables cannot be opened cannot be. */
static enum status
check_table(struct taking *taking, const char *path,
    const struct table_summary *summary, struct error *err)
{
	struct table_reader *reader;

	if (table_reader_open(path, summary->number,
		taking->config->options.store_id, summary->size_bytes, NULL,
		&reader, err) != STATUS_OK)
		return err->code;
	table_reader_close(reader);
	return STATUS_OK;
}

/* One that the store has already stays as it is. */
static enum status
link_table(
    struct taking *taking, const struct adopted_table *table, struct error *err)
{
	char name[TABLE_COPY_NAME_BYTES];
	char from[PATH_BYTES_MAX];
	char to[PATH_BYTES_MAX];

	if (catalog_find(&taking->old, table->number) != NULL)
		return STATUS_OK;
	table_copy_name(name, table->seal, table->number);
	path_join(from, taking->adoption->folder, name);
	store_table_path(to, taking->config->directory, table->number);
	/*
	 * An earlier attempt may have left the name, perhaps behind a failed
	 * sync of the folder: then no later sync would put it on disk.
	 */
	if (path_remove(taking->config->options.fs, to, err) != STATUS_OK)
		return err->code;
	return file_link(taking->config->options.fs, from, to, err);
}

static enum status
take_table(struct taking *taking, struct table_file *file, struct error *err)
{
	const struct adoption *adoption = taking->adoption;
	const struct adopted_table source = {file->summary.number, 0, 0};
	const struct adopted_table *table = bsearch(&source, adoption->tables,
	    adoption->table_count, sizeof(source), compare_sources);
	char path[PATH_BYTES_MAX];

	if (table == NULL)
		return error_set(err, STATUS_INVALID,
		    "table %016" PRIx64 " was not copied",
		    source.source_number);
	if (table->number == 0 || table->number >= taking->old.number_ceiling)
		return error_set(err, STATUS_INVALID,
		    "table %016" PRIx64 " has the number %016" PRIx64
		    ", which this store has not allocated",
		    source.source_number, table->number);
	if (link_table(taking, table, err) != STATUS_OK)
		return err->code;
	file->summary.number = table->number;
	store_table_path(path, taking->config->directory, table->number);
	return check_table(taking, path, &file->summary, err);
}

static enum status
take_tables(struct taking *taking, struct error *err)
{
	struct catalog_cursor cursor = {0};
	struct table_file *table;
	char tables[PATH_BYTES_MAX];

	while ((table = catalog_next(&taking->next, &cursor)) != NULL) {
		if (take_table(taking, table, err) != STATUS_OK)
			return err->code;
	}
	path_join(tables, taking->config->directory, STORE_TABLES);
	return directory_sync(taking->config->options.fs, tables, err);
}

/* It must be what it is said to be, and not older than what is here. */
static enum status
check_point(const struct taking *taking, struct error *err)
{
	const struct adoption *adoption = taking->adoption;
	const struct recovery_point *point = &taking->next.recovery;

	if (point->applied_index != adoption->applied_index ||
	    point->applied_term != adoption->applied_term)
		return error_set(err, STATUS_INVALID,
		    "the snapshot holds entry %" PRIu64 " of term %" PRIu64
		    ", not %" PRIu64 " of term %" PRIu64,
		    point->applied_index, point->applied_term,
		    adoption->applied_index, adoption->applied_term);
	if (point->applied_index < taking->old.recovery.applied_index ||
	    point->sequence < taking->old.recovery.sequence ||
	    point->sequence < adoption->sequence_min)
		return error_set(err, STATUS_CONFLICT,
		    "the snapshot at entry %" PRIu64
		    " is older than the store's data",
		    point->applied_index);
	return STATUS_OK;
}

static enum status
prepare(struct taking *taking, struct error *err)
{
	if (manifest_read(taking->config->options.fs, taking->config->directory,
		taking->config->options.store_id, &taking->old,
		&taking->old_manifest, err) != STATUS_OK ||
	    manifest_read_numbered(taking->config->options.fs,
		taking->adoption->folder, taking->adoption->source_id,
		STORE_FIRST_MANIFEST, &taking->next, err) != STATUS_OK ||
	    check_point(taking, err) != STATUS_OK ||
	    take_tables(taking, err) != STATUS_OK)
		return err->code;
	taking->next.number_ceiling = taking->old.number_ceiling;
	return STATUS_OK;
}

enum status
adoption_perform(const struct shard_config *config,
    const struct adoption *adoption, struct error *refusal, struct error *err)
{
	struct taking taking = {.config = config, .adoption = adoption};
	enum status status = STATUS_OK;

	*refusal = (struct error){0};
	/* The other replica's tables may have leaks. */
	if (store_mark_remove(config->options.fs,
		config->options.data_directory, STORE_NO_LEAKS_NAME,
		refusal) == STATUS_OK &&
	    prepare(&taking, refusal) == STATUS_OK)
		status = manifest_create(config->options.fs, config->directory,
		    config->options.store_id, taking.old_manifest + 1,
		    &taking.next, err);
	/* There was no space for another manifest, and none was begun. */
	if (status == STATUS_NO_SPACE) {
		(void)error_copy(refusal, err);
		status = STATUS_OK;
	}
	catalog_deinit(&taking.old);
	catalog_deinit(&taking.next);
	return status == STATUS_OK ? STATUS_OK : error_wrap(err, "adopt");
}

static enum status
put_aside(struct file_system *fs, const char *data_directory, unsigned shard,
    const char *to, struct error *err)
{
	char from[PATH_BYTES_MAX];

	store_path(from, data_directory, shard, "");
	if (path_rename(fs, from, to, err) != STATUS_OK)
		return err->code;
	return directory_sync(fs, data_directory, err);
}

enum status
adoption_put_aside(struct file_system *fs, const char *data_directory,
    unsigned shard, char out[PATH_BYTES_MAX], struct error *err)
{
	store_damaged_path(out, data_directory, shard);
	if (path_exists(out))
		return error_set(err, STATUS_CONFLICT,
		    "%s is left over from an earlier repair: remove it when it "
		    "is no longer needed",
		    out);
	return put_aside(fs, data_directory, shard, out, err);
}

enum status
adoption_put_diverged_aside(struct file_system *fs, const char *data_directory,
    unsigned shard, char out[PATH_BYTES_MAX], struct error *err)
{
	struct buffer content = {0};
	char to[PATH_BYTES_MAX];
	uint8_t id[STORE_ID_BYTES];
	char name[64];

	path_join(to, data_directory, "diverged");
	if (file_read_whole(fs, to, sizeof(name), &content, err) != STATUS_OK)
		return err->code;
	buffer_append_byte(&content, '\0');
	snprintf(name, sizeof(name), "diverged-%" PRIu64,
	    (uint64_t)strtoull((char *)content.data + content.start, NULL, 10));
	buffer_deinit(&content);
	path_join(out, data_directory, name);
	store_path(to, out, shard, "");
	if (path_exists(to))
		return error_set(err, STATUS_NOT_FOUND,
		    "the store has already been moved aside");
	if (directory_create(fs, out, 0750, err) != STATUS_OK ||
	    store_identity_read(data_directory, id, err) != STATUS_OK ||
	    store_identity_write(fs, out, id, err) != STATUS_OK ||
	    put_aside(fs, data_directory, shard, to, err) != STATUS_OK)
		return err->code;
	return directory_sync(fs, out, err);
}
