#include "storaged/inspect/db_dump.h"

#include <stdio.h>
#include <string.h>

#include "common/base/buffer.h"
#include "common/engine/command/fence.h"
#include "common/engine/command/import_keys.h"
#include "common/engine/command/stamp.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/memtable/memtable_reader.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/bus_guard.h"
#include "common/os/file_system.h"
#include "common/engine/shard/slot_table.h"
#include "common/store/store_layout.h"
#include "common/engine/types/chunked_string.h"
#include "common/engine/types/hash_fields.h"
#include "common/engine/types/large.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/offline_store.h"
#include "storaged/inspect/offline_tree.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"

/* What the callback may ask for. */
struct dump_elements {
	const struct offline_store *store;
	struct large large;
	uint64_t now_ms; /* expired fields are left out */
	struct error failure;
};

struct dump {
	const struct db_dump_options *options;
	struct data_folder *folder;
	struct offline_store *store;
	struct slot_table *slots; /* NULL: no key is foreign */
	struct fence_set
	    *fences; /* of the held deadlines; NULL: there are none */
	struct buffer start; /* of keys shown */
	struct buffer end;
	unsigned database; /* under way */
	uint64_t count;
	bool ended; /* the limit, or the callback */
	struct dump_elements elements;
	/* Raw: where the entries under way come from. */
	char source[64];
	unsigned level;
	struct iterator *iterator;
	bool started;
	struct buffer key; /* copies: the callback runs outside the guard */
	struct buffer value;
	struct entry entry;
};

/* The bounds that prefix, start and end give together. */
static void
set_bounds(struct dump *dump)
{
	const struct db_dump_options *options = dump->options;

	buffer_append_slice(&dump->start,
	    slice_compare(options->start, options->prefix) > 0
		? options->start
		: options->prefix);
	buffer_append_prefix_end(&dump->end, options->prefix);
	if (options->end.size > 0 &&
	    (buffer_size(&dump->end) == 0 ||
		slice_compare(options->end, buffer_slice(&dump->end)) < 0))
		buffer_replace(&dump->end, options->end);
}

static void
show(struct dump *dump, const struct db_dump_entry *entry)
{
	const struct db_dump_options *options = dump->options;

	dump->ended = !options->on_entry(options->context, entry) ||
	    ++dump->count == options->limit;
}

static enum status
get_chunk(void *context, struct slice key, struct slice *value, bool *found,
    struct error *err)
{
	struct dump *dump = context;
	struct large_key chunk = {.size = (uint8_t)key.size};

	memcpy(chunk.bytes, key.data, key.size);
	buffer_clear(&dump->value, SIZE_MAX);
	if (offline_store_get(dump->store, chunk, &dump->value, err) !=
	    STATUS_OK)
		return err->code;
	*value = buffer_slice(&dump->value);
	*found = value->size > 0;
	return STATUS_OK;
}

/* Replaces the metadata of a string or an opaque value by its bytes. */
static enum status
gather_string(struct dump *dump, struct db_dump_entry *shown,
    struct arena *memory, struct error *err)
{
	struct chunked_string string = {.context = dump, .get = get_chunk};
	uint8_t *bytes;

	if (chunked_string_open(shown->value, &string, err) != STATUS_OK)
		return err->code;
	bytes = arena_new(memory, string.size);
	shown->type = value_type_visible(shown->type);
	shown->value = slice_of(bytes, string.size);
	return chunked_string_read(&string, 0, string.size, bytes, err);
}

static bool
has_chunks(const struct entry *entry)
{
	return entry->type == VALUE_CHUNKED_STRING ||
	    (value_type_is_opaque(entry->type) &&
		large_version(entry->value) != 0);
}

static void
show_entry(struct dump *dump, const struct entry *entry)
{
	struct db_dump_entry shown = {
	    .kind = entry->kind == ENTRY_PUT ? DB_DUMP_PUT : DB_DUMP_TOMBSTONE,
	    .database = dump->database,
	    .key = entry->key,
	    .value = entry->value,
	    .sequence = entry->sequence,
	    .deadline_ms = entry->deadline_ms,
	    .type = entry->type,
	    .source = dump->source,
	    .level = dump->level,
	};
	struct arena memory = {0};
	struct packed fields;

	if (!dump->options->raw && has_chunks(entry))
		dump->ended = gather_string(dump, &shown, &memory,
				  &dump->elements.failure) != STATUS_OK;
	else if (!dump->options->raw && value_type_has_header(entry->type) &&
	    large_open(entry->value, &dump->elements.large))
		shown.elements = &dump->elements;
	else if (!dump->options->raw &&
	    hash_has_deadlines(entry->type, entry->value) &&
	    packed_open(entry->value, &fields))
		shown.value = hash_fields_convert(
		    fields, fields.type, dump->elements.now_ms, &memory);
	if (!dump->ended)
		show(dump, &shown);
	arena_deinit(&memory);
}

struct parts {
	bool (*on_part)(void *context, const struct packed *part);
	void *context;
	uint64_t now_ms;
};

static bool
show_part(void *context, const struct offline_part *part)
{
	const struct parts *parts = context;
	struct packed live = part->elements;
	struct buffer fields = {0};
	bool goes_on;

	if (live.type == VALUE_TIMED_HASH) {
		live.count =
		    hash_fields_append(&fields, live.type, live, parts->now_ms);
		live.elements = buffer_slice(&fields);
	}
	goes_on = live.count == 0 || parts->on_part(parts->context, &live);
	buffer_deinit(&fields);
	return goes_on;
}

bool
db_dump_elements(struct dump_elements *elements,
    bool (*on_part)(void *context, const struct packed *part), void *context)
{
	struct parts parts = {on_part, context, elements->now_ms};
	struct offline_tree ignored;

	if (value_type_is_ordered(elements->large.type))
		return offline_tree_read(elements->store, &elements->large,
			   show_part, &parts, &ignored,
			   &elements->failure) == STATUS_OK;
	return offline_store_buckets(elements->store, &elements->large,
		   show_part, &parts, &elements->failure) == STATUS_OK;
}

static bool
on_live_entry(void *context, const struct entry *entry)
{
	struct dump *dump = context;

	if (dump->options->shows_imports || !import_key_is_reserved(entry->key))
		show_entry(dump, entry);
	return !dump->ended;
}

/* What a client sees of the database that is under way. */
static enum status
dump_database(struct dump *dump, struct error *err)
{
	uint64_t clock_ms = offline_store_clock_ms(dump->store);
	const struct offline_scan scan = {
	    .database = dump->database,
	    .range = {buffer_slice(&dump->start), buffer_slice(&dump->end)},
	    /* As a node that were started now would have it. */
	    .now_ms =
		stamp_start_alone(clock_ms, dump->options->now_ms, 0).last_ms,
	    .slots = dump->slots,
	    .fences = dump->fences,
	    .on_entry = on_live_entry,
	    .context = dump,
	    .failure = &dump->elements.failure,
	};

	dump->elements.now_ms =
	    hash_field_time(scan.now_ms, dump->fences != NULL);
	return offline_store_scan(dump->store, &scan, err);
}

static bool
stop_at_mark(void *context, const struct entry *entry)
{
	bool *is_found = context;

	*is_found = import_value_is_mark(entry->value);
	return !*is_found;
}

static bool
is_of_import(void *context, const struct fence *fence)
{
	return fence->kind == FENCE_IMPORT;
}

static bool
decode_fences(void *context, const struct entry *entry)
{
	struct fence_set **out = context;

	*out = fence_set_decode(entry->value, is_of_import, NULL);
	return false;
}

/* Sets `fences` if the store has an unfinished import. */
static enum status
find_held_keys(struct dump *dump, struct error *err)
{
	bool has_mark = false;
	struct offline_scan marks = {
	    .range = {slice_of_string(IMPORT_MARK_PREFIX),
		slice_of_string(IMPORT_MARK_PREFIX "\xff")},
	    .on_entry = stop_at_mark,
	    .context = &has_mark};
	const struct offline_scan fences = {.database = SYSTEM_DATABASE,
	    .range = {slice_of_string(FENCES_KEY),
		slice_of(FENCES_KEY, sizeof(FENCES_KEY))},
	    .on_entry = decode_fences,
	    .context = &dump->fences};
	struct buffer all = {0};

	for (; !has_mark && marks.database <= DATABASE_MAX; marks.database++)
		if (offline_store_scan(dump->store, &marks, err) != STATUS_OK)
			return err->code;
	if (!has_mark)
		return STATUS_OK;
	if (offline_store_scan(dump->store, &fences, err) != STATUS_OK)
		return err->code;
	if (dump->fences != NULL)
		return STATUS_OK;
	/* Release 0.7.0 has no fence. Cover all keys, as --finish does. */
	fence_encode(&(struct fence){.kind = FENCE_IMPORT,
			 .last_database = DATABASE_MAX},
	    &all);
	dump->fences = fence_set_decode(buffer_slice(&all), is_of_import, NULL);
	buffer_deinit(&all);
	return STATUS_OK;
}

static enum status
dump_live(struct dump *dump, struct error *err)
{
	int wanted = dump->options->database;
	unsigned last = wanted == DB_DUMP_ALL ? DATABASE_MAX : (unsigned)wanted;
	enum status status =
	    offline_store_slots(dump->store, &dump->slots, err);

	if (status == STATUS_OK && !dump->options->shows_imports)
		status = find_held_keys(dump, err);
	if (dump->options->shard != NULL && dump->slots != NULL &&
	    !dump->slots->is_whole)
		*dump->options->shard = dump->slots->shard;
	for (dump->database = wanted == DB_DUMP_ALL ? 0 : last;
	     status == STATUS_OK && !dump->ended && dump->database <= last;
	     dump->database++)
		status = dump_database(dump, err);
	slot_table_close(dump->slots);
	fence_set_close(dump->fences);
	return status;
}

/* Goes on by one entry and copies it. */
static enum status
step_guarded(void *context, struct error *err)
{
	struct dump *dump = context;
	struct iterator *iterator = dump->iterator;
	enum status status = dump->started
	    ? iterator_next(iterator, err)
	    : iterator_seek(iterator, buffer_slice(&dump->start), err);

	dump->started = true;
	if (status != STATUS_OK || !iterator->valid)
		return status;
	dump->entry = iterator->entry;
	buffer_clear(&dump->key, SIZE_MAX);
	buffer_clear(&dump->value, SIZE_MAX);
	buffer_append_slice(&dump->key, iterator->entry.key);
	buffer_append_slice(&dump->value, iterator->entry.value);
	return STATUS_OK;
}

/* Everything of one source. */
static enum status
dump_source(struct dump *dump, struct iterator *iterator,
    struct range_set *ranges, struct error *err)
{
	struct slice end = buffer_slice(&dump->end);

	for (size_t i = 0; i < ranges->range_count && !dump->ended; i++) {
		struct db_dump_entry shown = {
		    .kind = DB_DUMP_RANGE,
		    .key = ranges->ranges[i].start,
		    .value = ranges->ranges[i].end,
		    .sequence = ranges->ranges[i].sequence,
		    .source = dump->source,
		    .level = dump->level,
		};

		show(dump, &shown);
	}
	dump->iterator = iterator;
	dump->started = false;
	while (!dump->ended) {
		if (bus_guard_run(step_guarded, dump, err) != STATUS_OK)
			return err->code;
		if (!iterator->valid)
			break;
		dump->entry.key = buffer_slice(&dump->key);
		dump->entry.value = buffer_slice(&dump->value);
		if (end.size > 0 && slice_compare(dump->entry.key, end) >= 0)
			break;
		show_entry(dump, &dump->entry);
	}
	return STATUS_OK;
}

static enum status
dump_memtable(
    struct dump *dump, struct memtable_reader *memtable, struct error *err)
{
	struct range_set ranges = {0};
	struct iterator *iterator =
	    memtable_iterator_create(memtable, UINT64_MAX);
	enum status status =
	    memtable_reader_ranges(memtable, UINT64_MAX, &ranges, err);

	snprintf(dump->source, sizeof(dump->source), "journal");
	dump->level = 0;
	if (status == STATUS_OK)
		status = dump_source(dump, iterator, &ranges, err);
	iterator_close(iterator);
	range_set_deinit(&ranges);
	return status;
}

struct ranges_request {
	struct table_reader *reader;
	struct range_set *ranges;
};

static enum status
ranges_guarded(void *context, struct error *err)
{
	struct ranges_request *request = context;

	return table_reader_ranges(request->reader, request->ranges, err);
}

static enum status
dump_table(struct dump *dump, const struct table_file *table, struct error *err)
{
	struct range_set ranges = {0};
	struct ranges_request request = {.ranges = &ranges};
	struct iterator *iterator;
	char path[PATH_BYTES_MAX];
	enum status status;

	store_table_path(
	    path, dump->folder->shard_directory, table->summary.number);
	snprintf(dump->source, sizeof(dump->source), "%s",
	    data_folder_short(dump->folder, path));
	dump->level = table->level;
	if (table_reader_open(path, table->summary.number,
		dump->folder->store_id, table->summary.size_bytes, NULL,
		&request.reader, err) != STATUS_OK)
		return err->code;
	iterator = table_iterator_create(request.reader);
	status = bus_guard_run(ranges_guarded, &request, err);
	if (status == STATUS_OK)
		status = dump_source(dump, iterator, &ranges, err);
	iterator_close(iterator);
	table_reader_close(request.reader);
	range_set_deinit(&ranges);
	return status;
}

static enum status
dump_raw(struct dump *dump, struct error *err)
{
	const struct catalog *catalog = offline_store_catalog(dump->store);
	struct catalog_cursor cursor = {0};
	const struct table_file *table;
	struct memtable_reader *memtable;

	for (size_t i = 0; !dump->ended &&
	     (memtable = offline_store_memtable(dump->store, i)) != NULL;
	     i++)
		if (dump_memtable(dump, memtable, err) != STATUS_OK)
			return err->code;
	while (
	    !dump->ended && (table = catalog_next(catalog, &cursor)) != NULL) {
		if (dump_table(dump, table, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

/* With `tables`, the dump is of those alone. */
static enum status
dump_store(struct data_folder *folder, const struct catalog *tables,
    const struct db_dump_options *options, struct error *err)
{
	struct dump dump = {.options = options, .folder = folder};
	enum status status =
	    offline_store_open(folder, tables, &dump.store, err);

	if (status != STATUS_OK)
		return status;
	dump.elements.store = dump.store;
	set_bounds(&dump);
	status = options->raw ? dump_raw(&dump, err) : dump_live(&dump, err);
	if (status == STATUS_OK &&
	    offline_store_check_replay(dump.store, err) != STATUS_OK)
		status = error_wrap(err, "the dump lacks the newest writes");
	offline_store_close(dump.store);
	buffer_deinit(&dump.start);
	buffer_deinit(&dump.end);
	buffer_deinit(&dump.key);
	buffer_deinit(&dump.value);
	return status;
}

enum status
db_dump_run(struct data_folder *folder, const struct db_dump_options *options,
    struct error *err)
{
	return dump_store(folder, NULL, options, err);
}

struct prefix_search {
	struct slice prefix;
	bool is_found;
};

static bool
note_entry(void *context, const struct db_dump_entry *entry)
{
	struct prefix_search *search = context;

	search->is_found = true;
	return false;
}

/* A batch has the bytes of each key that it may create. */
static enum status
search_record(void *context, uint64_t first_sequence, uint64_t count,
    struct slice payload, struct error *err)
{
	struct prefix_search *search = context;

	search->is_found = search->is_found ||
	    memmem(payload.data, payload.size, search->prefix.data,
		search->prefix.size) != NULL;
	return STATUS_OK;
}

bool
db_dump_may_have_prefix(struct data_folder *folder, struct slice prefix)
{
	struct prefix_search search = {.prefix = prefix};
	const struct db_dump_options options = {.database = DB_DUMP_ALL,
	    .prefix = prefix,
	    .shows_imports = true,
	    .on_entry = note_entry,
	    .context = &search};
	struct journal_recovery recovery;
	struct catalog tables = {0};
	struct error ignored;
	uint64_t number;

	if (manifest_read(file_system_real(), folder->shard_directory,
		folder->store_id, &tables, &number, &ignored) == STATUS_OK &&
	    dump_store(folder, &tables, &options, &ignored) == STATUS_OK &&
	    !search.is_found)
		(void)!journal_read(&folder->journal, tables.recovery.sequence,
		    search_record, &search, &recovery, &ignored);
	catalog_deinit(&tables);
	return search.is_found;
}
