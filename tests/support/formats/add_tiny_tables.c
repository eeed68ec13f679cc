/*
 * add_tiny_tables - gives a stopped, flushed node many tables of one key each.
 *
 *	add_tiny_tables DATA_DIRECTORY COUNT
 *
 * Release 0.7.0 left such tables in level 1 after weeks of rising keys. The
 * keys are event:00000000 and so on, and each is its own value.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/base/check.h"
#include "common/engine/lsm/record/entry.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "storaged/manifest/manifest.h"

static int
skip_sync(struct file_system *fs, int fd)
{
	return 0;
}

static enum status
add_table(struct file_system *fs, const char *shard, const uint8_t *store_id,
    unsigned long index, struct catalog *catalog, struct error *err)
{
	const struct table_options options = {
	    .number = catalog->number_ceiling++, .store_id = store_id};
	struct entry entry = {.sequence = 1, .kind = ENTRY_PUT};
	struct table_summary summary = {0};
	struct table_builder *builder;
	char path[PATH_BYTES_MAX];
	enum status status;
	char key[32];

	snprintf(key, sizeof(key), "event:%08lu", index);
	entry.key = entry.value = slice_of_string(key);
	store_table_path(path, shard, options.number);
	status = table_builder_create(fs, path, &options, &builder, err);
	if (status == STATUS_OK)
		status = table_builder_add(builder, &entry, err);
	if (status == STATUS_OK)
		status = table_builder_finish(builder, &summary, err);
	if (status == STATUS_OK)
		catalog_add(
		    catalog, table_file_create(&summary, COMPRESSION_NONE, 1));
	table_builder_close(builder);
	return status;
}

int
main(int argc, char **argv)
{
	struct file_system fs = *file_system_real();
	struct catalog catalog = {0};
	uint8_t store_id[STORE_ID_BYTES];
	char shard[PATH_BYTES_MAX];
	enum status status;
	uint64_t manifest = 0;
	struct error err;

	CHECK(argc == 3);
	fs.fdatasync = fs.fsync = skip_sync;
	store_path(shard, argv[1], STORE_ONLY_SHARD, "");
	status = store_identity_read(argv[1], store_id, &err);
	if (status == STATUS_OK)
		status = manifest_read(
		    &fs, shard, store_id, &catalog, &manifest, &err);
	CHECK(catalog.levels[1].count == 0);
	for (unsigned long i = 0;
	     status == STATUS_OK && i < strtoul(argv[2], NULL, 10); i++)
		status = add_table(&fs, shard, store_id, i, &catalog, &err);
	if (status == STATUS_OK)
		status = manifest_create(
		    &fs, shard, store_id, manifest + 1, &catalog, &err);
	catalog_deinit(&catalog);
	if (status != STATUS_OK)
		(void)fprintf(stderr, "add_tiny_tables: %s\n", err.text);
	return status == STATUS_OK ? 0 : 1;
}
