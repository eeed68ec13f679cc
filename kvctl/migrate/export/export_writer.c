#include "kvctl/migrate/export/export_writer.h"

#include "common/base/text.h"
#include "common/os/file.h"
#include "common/engine/types/value_module.h"
#include "kvctl/migrate/export/export_libraries.h"
#include "kvctl/migrate/loader/import_run.h"
#include "kvctl/migrate/target/function_libraries.h"
#include "common/protocols/rdb/crc64.h"
#include "common/protocols/search/index_list.h"

#define KEY_SHOWN_BYTES 60

void
export_writer_deinit(struct export_writer *writer)
{
	export_target_deinit(&writer->target);
	export_rdb_deinit(&writer->rdb);
	export_json_deinit(&writer->json);
	buffer_deinit(&writer->output);
	buffer_deinit(&writer->large_key);
}

/* Passes on the result of an operation on the target. */
static enum status
check_target(struct export_writer *writer, enum status status)
{
	writer->is_unwritable = status != STATUS_OK;
	return status;
}

enum status
export_writer_rewind(
    struct export_writer *writer, uint64_t size_bytes, struct error *err)
{
	export_rdb_deinit(&writer->rdb);
	export_json_deinit(&writer->json);
	buffer_deinit(&writer->output);
	writer->has_elements = false;
	writer->progress.keys = writer->progress.bytes = 0;
	return check_target(
	    writer, export_target_truncate(&writer->target, size_bytes, err));
}

/* Without --for, the file may be meant for Valkey. */
static enum status
add_rdb_library(struct export_writer *writer,
    const struct function_library *library, struct error *err)
{
	enum rdb_dialect dialect = writer->rdb.dialect;

	export_rdb_add_library(&writer->rdb, library->code, &writer->output);
	if (dialect == RDB_FOR_VALKEY ||
	    !export_library_needs_valkey(library->code))
		return STATUS_OK;
	error_set(err, STATUS_INVALID,
	    "the function library %.*s uses Lua's global 'server', which "
	    "Redis lacks; load it with 'redis' in its place, or use --for "
	    "valkey or --skip FUNCTION",
	    TEXT_SHOWN(library->name, KEY_SHOWN_BYTES));
	if (dialect == RDB_FOR_REDIS)
		return err->code;
	kvctl_warn("%s", err->text);
	return STATUS_OK;
}

enum status
export_writer_begin(struct export_writer *writer, struct slice store_id,
    const struct function_libraries *libraries, struct error *err)
{
	struct slice rest = buffer_slice(&libraries->bytes);
	struct function_library library;

	writer->json.has_closed_line = writer->target.size_bytes > 0;
	if (writer->is_rdb)
		export_rdb_begin(&writer->rdb, store_id, &writer->output);
	while (function_library_next(&rest, &library)) {
		if (!writer->is_rdb)
			export_json_add_library(
			    &writer->json, &library, &writer->output);
		else if (add_rdb_library(writer, &library, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

void
export_writer_add_indexes(
    struct export_writer *writer, const struct index_list *indexes)
{
	struct slice rest = buffer_slice(&indexes->bytes);
	struct listed_index index;

	writer->has_indexes = indexes->count > 0;
	while (index_list_next(&rest, &index)) {
		if (writer->is_rdb)
			rdb_file_append_index(
			    &writer->output, index.database, index.script);
		else
			export_json_add_index(
			    &writer->json, &index, &writer->output);
	}
}

static enum status
refuse_type(const struct frame_export_item *item, struct error *err)
{
	return error_set(err, STATUS_INVALID,
	    "the key %.*s of database %u has a type that this release of kvctl "
	    "does not know",
	    TEXT_SHOWN(item->key, KEY_SHOWN_BYTES), item->database);
}

static enum status
add_value(struct export_writer *writer, const struct frame_export_item *item,
    struct error *err)
{
	if (!value_is_known((enum value_type)item->type, item->value))
		return refuse_type(item, err);
	writer->progress.keys++;
	writer->has_documents |= item->type == VALUE_JSON;
	if (writer->is_rdb)
		return export_rdb_add_value(
		    &writer->rdb, item, &writer->output, err);
	export_json_add_value(&writer->json, item, &writer->output);
	return STATUS_OK;
}

static enum status
begin_large(struct export_writer *writer, const struct frame_export_item *item,
    struct error *err)
{
	if (!value_type_is_collection((enum value_type)item->type))
		return refuse_type(item, err);
	buffer_replace(&writer->large_key, item->key);
	writer->large = *item;
	writer->large.key = buffer_slice(&writer->large_key);
	writer->pass = 0;
	writer->has_elements = false;
	return STATUS_OK;
}

/* Only a hash with deadlines has a third pass, which RDB does not need. */
static bool
needs_pass(const struct export_writer *writer)
{
	bool has_third =
	    !writer->is_rdb && writer->large.type == VALUE_TIMED_HASH;

	return buffer_size(&writer->large_key) > 0 &&
	    writer->pass < 2u + has_third;
}

static void
add_part(struct export_writer *writer, struct slice elements)
{
	const struct packed part = {
	    (enum value_type)writer->large.type, UINT32_MAX, elements};

	if (elements.size == 0 || !needs_pass(writer))
		return;
	writer->has_elements = true;
	if (!writer->is_rdb)
		export_json_add_part(
		    &writer->json, writer->pass, part, &writer->output);
	else if (writer->pass == 0)
		export_rdb_survey(&writer->rdb, part);
	else
		export_rdb_add(&writer->rdb, part, &writer->output);
}

/* A hash whose fields have all expired has no elements, and is left out. */
static enum status
end_pass(struct export_writer *writer, struct error *err)
{
	const struct frame_export_item *large = &writer->large;
	unsigned pass = writer->pass;

	if (!writer->has_elements || !needs_pass(writer))
		return STATUS_OK;
	writer->pass++;
	writer->progress.keys += pass == 0;
	if (!writer->is_rdb)
		export_json_end_pass(
		    &writer->json, pass, large, &writer->output);
	else if (pass == 0)
		return export_rdb_begin_key(
		    &writer->rdb, large, &writer->output, err);
	else
		export_rdb_end_key(&writer->rdb, (enum value_type)large->type,
		    &writer->output);
	return STATUS_OK;
}

enum status
export_writer_add(struct export_writer *writer,
    const struct frame_export_item *item, struct error *err)
{
	switch (item->kind) {
	case FRAME_EXPORT_VALUE:
		return add_value(writer, item, err);
	case FRAME_EXPORT_LARGE:
		return begin_large(writer, item, err);
	case FRAME_EXPORT_PART:
		add_part(writer, item->value);
		return STATUS_OK;
	case FRAME_EXPORT_PASS_END:
		return end_pass(writer, err);
	default:
		return STATUS_OK;
	}
}

enum status
export_writer_flush(struct export_writer *writer, struct error *err)
{
	struct slice bytes = buffer_slice(&writer->output);
	enum status status = export_target_write(&writer->target, bytes, err);

	if (writer->is_rdb)
		writer->rdb.checksum = crc64_add(writer->rdb.checksum, bytes);
	writer->progress.bytes += bytes.size;
	buffer_clear(&writer->output, SIZE_MAX);
	progress_show(&writer->progress);
	return check_target(writer, status);
}

/* Lets older releases of Redis load a file that has nothing newer. */
static enum status
lower_version(struct export_writer *writer, struct error *err)
{
	char magic[RDB_MAGIC_BYTES + 1];

	if (writer->target.file == NULL)
		return STATUS_OK;
	export_rdb_lower_version(
	    &writer->rdb, writer->target.size_bytes, magic);
	return check_target(writer,
	    file_write_at(
		writer->target.file, 0, slice_of(magic, RDB_MAGIC_BYTES), err));
}

enum status
export_writer_finish(struct export_writer *writer, struct error *err)
{
	if (export_writer_flush(writer, err) != STATUS_OK ||
	    (writer->is_rdb && lower_version(writer, err) != STATUS_OK))
		return err->code;
	if (writer->is_rdb && !writer->is_whole_store)
		rdb_file_append_part(&writer->output);
	if (writer->is_rdb)
		export_rdb_end(&writer->rdb, &writer->output);
	else
		export_json_finish(
		    &writer->json, writer->is_whole_store, &writer->output);
	if (export_writer_flush(writer, err) != STATUS_OK)
		return err->code;
	return check_target(
	    writer, export_target_complete(&writer->target, err));
}
