/*
 * rewrite_tables - rewrites the tables of a stopped node in another form.
 *
 *	rewrite_tables DATA_DIRECTORY none|lz4|zstd old|new
 *
 * A node compresses only levels that a small store never reaches, and never
 * writes the old table format. Tests get both from here.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/check.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/file.h"
#include "common/store/store_identity.h"
#include "common/store/store_layout.h"
#include "storaged/compaction/compaction.h"
#include "storaged/compaction/pick.h"
#include "storaged/manifest/manifest.h"
#include "tests/support/formats/old_table.h"

static void
must(enum status status, const struct error *err)
{
	if (status == STATUS_OK)
		return;
	fprintf(stderr, "rewrite_tables: %s\n", err->text);
	exit(1);
}

/* Adds the rewritten table to `into`, and removes the old file. */
static void
rewrite_table(struct rewrite_options *options, struct table_file *table,
    bool is_old, struct catalog *into)
{
	struct older_tables older = {.any_key = true};
	struct rewrite_result result;
	char path[PATH_BYTES_MAX];
	struct error err;

	options->level = table->level;
	must(compaction_run(options,
		 &(struct pick){.inputs = &table, .input_count = 1}, &older,
		 NULL, &result, &err),
	    &err);
	for (size_t i = 0; i < result.count; i++) {
		struct table_summary *summary = &result.tables[i]->summary;
		const struct table_options built = {.number = summary->number,
		    .store_id = options->store_id,
		    .compression = options->compression};

		store_table_path(path, options->shard_directory, built.number);
		if (is_old)
			old_table_convert(path, &built, summary);
		catalog_add(into, result.tables[i]);
	}
	result.count = 0;
	rewrite_result_deinit(&result);
	store_table_path(path, options->shard_directory, table->summary.number);
	must(path_remove(options->fs, path, &err), &err);
}

int
main(int argc, char **argv)
{
	struct catalog_cursor cursor = {0};
	struct catalog old = {0};
	struct catalog next;
	struct table_file *table;
	uint8_t store_id[STORE_ID_BYTES];
	char shard[PATH_BYTES_MAX];
	_Atomic uint64_t next_number;
	uint64_t manifest;
	struct rewrite_options options = {.fs = file_system_real(),
	    .shard_directory = shard,
	    .store_id = store_id,
	    .next_number = &next_number,
	    .table_bytes_max = UINT64_MAX};
	struct error err;

	CHECK(argc == 4);
	CHECK(compression_find(argv[2], &options.compression));
	store_path(shard, argv[1], STORE_ONLY_SHARD, "");
	must(store_identity_read(argv[1], store_id, &err), &err);
	must(manifest_read(options.fs, shard, store_id, &old, &manifest, &err),
	    &err);
	atomic_init(&next_number, old.number_ceiling);
	next = (struct catalog){.recovery = old.recovery};
	while ((table = catalog_next(&old, &cursor)) != NULL)
		rewrite_table(
		    &options, table, strcmp(argv[3], "old") == 0, &next);
	next.number_ceiling = atomic_load(&next_number);
	must(manifest_create(
		 options.fs, shard, store_id, manifest + 1, &next, &err),
	    &err);
	old.recovery.writers = (struct buffer){0};
	catalog_deinit(&old);
	catalog_deinit(&next);
	return 0;
}
