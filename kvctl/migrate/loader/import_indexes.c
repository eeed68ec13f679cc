#include "kvctl/migrate/loader/import_indexes.h"

#include <stdio.h>

#include "common/base/text.h"
#include "kvctl/cli/arguments.h"
#include "kvctl/migrate/indexes/index_copy.h"
#include "common/client/redis/redis_server.h"
#include "kvctl/migrate/target/target_set.h"

#define NAME_SHOWN_BYTES 80

struct index_import {
	const struct import_options *options;
	struct import_counts *counts;
	int database; /* the file's only one, for --db; -1: not known yet */
	struct listed_index index; /* being written, with the node's database */
};

/* Turns a database of the file into that of the node. */
static enum status
map_database(struct index_import *import, uint8_t *database, struct error *err)
{
	const struct kvctl *kvctl = import->options->kvctl;

	if (!arguments_has(kvctl->arguments, OPTION_DB))
		return STATUS_OK;
	if (import->database < 0)
		import->database = *database;
	if (import->database != *database)
		return error_set(err, STATUS_INVALID,
		    "--db imports only database %d", import->database);
	*database = kvctl->database;
	return STATUS_OK;
}

static struct node_link *
find_link(const struct index_import *import, uint8_t database)
{
	return &target_set_find(import->options->targets, database, SLICE_EMPTY)
		    ->writer.link;
}

/* --if-absent asks to keep an index that has another definition. */
static enum status
report_failure(const struct index_import *import,
    const struct listed_index *index, const struct error *err)
{
	const struct import_options *options = import->options;
	char text[2 * ERROR_TEXT_BYTES_MAX];

	if (failover_is_passing(err->code))
		return err->code;
	/* The run that writes will report it. */
	if (options->is_dry_run && !import_is_check(options->kvctl))
		return STATUS_OK;
	snprintf(text, sizeof(text),
	    "the search index %.*s of database %u is not imported: %s",
	    TEXT_SHOWN(index->name, NAME_SHOWN_BYTES), index->database,
	    err->text);
	if (err->code == STATUS_CONFLICT && options->only_absent) {
		kvctl_note("%s", text);
	} else if (err->code == STATUS_CONFLICT ||
	    err->code == STATUS_CORRUPT || index->is_module_data) {
		import->counts->lost_indexes++;
		import_print("%s", text);
	} else {
		/* The node can have no such index, but takes all keys. */
		kvctl_shortfall("%s; --skip MODULE imports no index", text);
	}
	return STATUS_OK;
}

static enum status
write_index(void *context, struct redis_client *client, struct error *err)
{
	const struct index_import *import = context;

	if (redis_server_select(client, import->index.database, err) !=
	    STATUS_OK)
		return err->code;
	return index_copy_write(client, import->index.script,
	    import->options->replaces_indexes ? INDEX_CONFLICT_REPLACES
					      : INDEX_CONFLICT_FAILS,
	    err);
}

static enum status
import_index(struct index_import *import, const struct listed_index *index,
    struct error *err)
{
	const struct import_scope *scope = import->options->scope;
	struct listed_index *copy = &import->index;

	if (scope != NULL && scope->database >= 0 &&
	    scope->database != index->database)
		return STATUS_OK;
	*copy = *index;
	if (map_database(import, &copy->database, err) != STATUS_OK ||
	    (!import->options->is_dry_run &&
		node_link_run(find_link(import, copy->database), write_index,
		    import, err) != STATUS_OK))
		return report_failure(import, index, err);
	import->counts->indexes++;
	import->counts->module_indexes += index->is_module_data;
	return STATUS_OK;
}

enum status
import_indexes_write(const struct import_options *options,
    const struct index_list *indexes, int database,
    struct import_counts *counts, struct error *err)
{
	struct index_import import = {
	    .options = options, .counts = counts, .database = database};
	struct slice listed = buffer_slice(&indexes->bytes);
	enum status status = STATUS_OK;
	struct listed_index index;

	if (listed.size == 0 || options->has_only_keys)
		return STATUS_OK;
	if (!import_takes_indexes(options->kvctl)) {
		if (!options->is_dry_run)
			kvctl_note("search indexes are not imported, "
				   "because of the key range or --skip");
		return STATUS_OK;
	}
	while (status == STATUS_OK && index_list_next(&listed, &index))
		status = import_index(&import, &index, err);
	return status;
}

enum status
import_indexes_check(const struct import_counts *counts, struct error *err)
{
	if (counts->lost_indexes == 0)
		return STATUS_OK;
	return error_set(err, STATUS_INVALID,
	    "the import lacks search indexes; remove the cause and run it "
	    "again, or import no index with --skip MODULE");
}
