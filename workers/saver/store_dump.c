#include "workers/saver/store_dump.h"

#include "common/engine/command/catalog_flush.h"
#include "common/engine/command/import_keys.h"
#include "common/base/limits.h"
#include "common/os/file.h"
#include "common/engine/reader/tcp_reader.h"
#include "common/engine/reader/value_chunks.h"
#include "common/protocols/rdb/export_rdb.h"
#include "common/protocols/binary/frame_export.h"
#include "frontend/redis/commands/scripts/function_catalog.h"
#include "common/protocols/rdb/crc64.h"
#include "common/protocols/search/index_list.h"
#include "workers/saver/dump_file.h"

#define PAGE_ENTRIES 1024u
#define PAGE_STEPS 4096u
#define PAGE_BYTES ((size_t)256 << 10)

struct store_dump {
	struct tcp_store store;
	struct dump_file *file;
	struct export_rdb rdb;
	unsigned database;
	struct buffer value;
	struct buffer out; /* not written yet */
	struct index_list indexes;
	struct error failure; /* of a visit */
};

static enum status
flush_output(struct store_dump *dump, struct error *err)
{
	struct slice bytes = buffer_slice(&dump->out);
	enum status status = dump_file_append(dump->file, bytes, err);

	dump->rdb.checksum = crc64_add(dump->rdb.checksum, bytes);
	buffer_clear(&dump->out, 2 * PAGE_BYTES);
	return status;
}

/* Call often, so that a stop of the server is noticed. */
static enum status
flush_if_full(struct store_dump *dump, struct error *err)
{
	return buffer_size(&dump->out) < PAGE_BYTES
	    ? dump_file_check_stop(dump->file, err)
	    : flush_output(dump, err);
}

static enum status
write_libraries(struct store_dump *dump, struct error *err)
{
	struct library_record library;
	struct slice catalog;
	struct slice code;

	if (function_catalog_read(&dump->store, &catalog, err) != STATUS_OK)
		return err->code;
	buffer_replace(&dump->value, catalog);
	catalog = buffer_slice(&dump->value);
	while (library_record_next(&catalog, &library)) {
		if (function_code_read(
			&dump->store, library.name, &code, err) != STATUS_OK)
			return err->code;
		export_rdb_add_library(&dump->rdb, code, &dump->out);
		if (flush_if_full(dump, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
pass_over_elements(struct store_dump *dump, const struct value_view *view,
    bool is_survey, struct error *err)
{
	struct collection_cursor cursor = value_chunks_all(view);

	while (!collection_cursor_is_done(cursor)) {
		struct packed part = {.type = view->type, .count = UINT32_MAX};

		if (flush_if_full(dump, err) != STATUS_OK ||
		    value_chunks_read(view, &cursor, CHUNK_ELEMENTS_MAX,
			&dump->value, err) != STATUS_OK)
			return err->code;
		if (view->has_deadlines)
			value_chunks_drop_expired(&dump->store, &dump->value);
		part.elements = buffer_slice(&dump->value);
		if (part.elements.size == 0)
			continue;
		if (is_survey)
			export_rdb_survey(&dump->rdb, part);
		else
			export_rdb_add(&dump->rdb, part, &dump->out);
	}
	return STATUS_OK;
}

static enum status
write_collection(struct store_dump *dump, const struct tcp_entry *entry,
    struct frame_export_item *item, struct error *err)
{
	struct value_view view;

	if (!value_view_open_copy(&dump->store, entry, &view))
		return error_set(err, STATUS_CORRUPT,
		    "a collection in database %u is corrupt", dump->database);
	if (pass_over_elements(dump, &view, true, err) != STATUS_OK)
		return err->code;
	/* All fields of a hash may have expired. */
	if (dump->rdb.count == 0)
		return STATUS_OK;
	item->type = (uint8_t)view.type;
	if (export_rdb_begin_key(&dump->rdb, item, &dump->out, err) !=
		STATUS_OK ||
	    pass_over_elements(dump, &view, false, err) != STATUS_OK)
		return err->code;
	export_rdb_end_key(&dump->rdb, view.type, &dump->out);
	return STATUS_OK;
}

static enum status
write_key(
    struct store_dump *dump, const struct tcp_entry *found, struct error *err)
{
	struct frame_export_item item = {.database = (uint8_t)dump->database,
	    .deadline_ms = found->deadline_ms,
	    .key = found->key};
	struct tcp_entry entry = *found;

	/* A collection may not fit in memory. */
	if (value_type_is_collection(entry.type))
		return write_collection(dump, found, &item, err);
	if (value_complete(&dump->store, &entry, SIZE_MAX, false, &dump->value,
		err) != STATUS_OK)
		return err->code;
	item.type = (uint8_t)entry.type;
	item.value = entry.value;
	if (export_rdb_add_value(&dump->rdb, &item, &dump->out, err) !=
	    STATUS_OK)
		return err->code;
	return flush_if_full(dump, err);
}

static void
visit_key(void *context, const struct tcp_entry *entry)
{
	struct store_dump *dump = context;
	struct error err;

	if (dump->failure.code == STATUS_OK &&
	    !import_entry_is_omitted(entry->key, entry->value,
		dump->store.time(dump->store.context).resolves_held) &&
	    write_key(dump, entry, &err) != STATUS_OK)
		error_copy(&dump->failure, &err);
}

static enum status
visit_range(struct store_dump *dump, struct tcp_range range,
    void (*visit)(void *context, const struct tcp_entry *entry),
    struct error *err)
{
	enum status status = STATUS_OK;
	struct buffer resume = {0};
	struct buffer start = {0};
	bool is_end = false;

	range.steps_max = PAGE_STEPS;
	range.entries_max = PAGE_ENTRIES;
	range.bytes_max = PAGE_BYTES;
	buffer_replace(&resume, range.start);
	while (status == STATUS_OK && !is_end) {
		buffer_replace(&start, buffer_slice(&resume));
		buffer_clear(&resume, SIZE_MAX);
		range.start = buffer_slice(&start);
		status = dump->store.scan(dump->store.context, &range, visit,
		    dump, &resume, &is_end, err);
		if (status == STATUS_OK)
			status = error_copy(err, &dump->failure);
		if (status == STATUS_OK)
			status = flush_if_full(dump, err);
	}
	buffer_deinit(&resume);
	buffer_deinit(&start);
	return status;
}

static void
visit_catalog_entry(void *context, const struct tcp_entry *entry)
{
	struct store_dump *dump = context;
	struct error err;

	if (index_list_add_stored(
		&dump->indexes, entry->key, entry->value, &err) != STATUS_OK)
		error_copy(&dump->failure, &err);
}

static enum status
write_indexes(struct store_dump *dump, struct error *err)
{
	const struct command catalog = catalog_flush_all();
	struct listed_index index;
	struct slice rest;

	if (visit_range(dump,
		(struct tcp_range){.database = catalog.database,
		    .start = catalog.key,
		    .end = catalog.value},
		visit_catalog_entry, err) != STATUS_OK)
		return err->code;
	rest = buffer_slice(&dump->indexes.bytes);
	while (index_list_next(&rest, &index)) {
		rdb_file_append_index(&dump->out, index.database, index.script);
		if (flush_if_full(dump, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
write_file(struct store_dump *dump, struct error *err)
{
	char magic[RDB_MAGIC_BYTES + 1];

	export_rdb_begin(
	    &dump->rdb, slice_of_string(dump->file->store_id), &dump->out);
	rdb_file_append_time(&dump->out, (int64_t)dump->file->created_s);
	if (dump_file_begin(dump->file, err) != STATUS_OK ||
	    write_indexes(dump, err) != STATUS_OK ||
	    write_libraries(dump, err) != STATUS_OK)
		return err->code;
	/* A database above `limits.databases` may still have keys. */
	for (; dump->database <= DATABASE_MAX; dump->database++)
		if (visit_range(dump,
			(struct tcp_range){.database = dump->database},
			visit_key, err) != STATUS_OK)
			return err->code;
	if (flush_output(dump, err) != STATUS_OK)
		return err->code;
	export_rdb_lower_version(&dump->rdb, dump->file->size_bytes, magic);
	if (file_write_at(dump->file->file, 0, slice_of(magic, RDB_MAGIC_BYTES),
		err) != STATUS_OK)
		return err->code;
	export_rdb_end(&dump->rdb, &dump->out);
	return flush_output(dump, err);
}

enum status
store_dump_write(
    struct view_reader *snapshot, struct dump_file *file, struct error *err)
{
	struct key_reader reader = {.view = snapshot};
	struct store_dump dump = {.store = tcp_reader_store(&reader),
	    .file = file,
	    .rdb.dialect =
		file->is_for_valkey ? RDB_FOR_VALKEY : RDB_FOR_REDIS};
	enum status status = write_file(&dump, err);

	export_rdb_deinit(&dump.rdb);
	index_list_deinit(&dump.indexes);
	buffer_deinit(&dump.value);
	buffer_deinit(&dump.out);
	key_reader_deinit(&reader);
	return status;
}
