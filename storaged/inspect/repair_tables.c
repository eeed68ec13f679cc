/* repair_tables - what is left of tables, and a catalog made from them. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/engine/command/key_text.h"
#include "common/engine/lsm/record/iterator.h"
#include "common/engine/lsm/record/merge.h"
#include "common/engine/lsm/record/range_set.h"
#include "common/engine/lsm/table/table_builder.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/engine/lsm/table/table_salvage.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "storaged/compaction/rewrite.h"
#include "storaged/inspect/repair_state.h"

/* Numbers below which others may have been used, of which nothing is known. */
#define NUMBERS_UNKNOWN (1u << 21)
#define TABLE_BYTES_MAX ((uint64_t)64 << 20)

void
repair_replace_table(struct repair *repair, uint64_t number)
{
	number_list_add(&repair->replaced, number);
	repair->manifest_changes = true;
}

/* A table being salvaged. */
struct rescue {
	struct repair *repair;
	uint64_t number;
	const struct table_file *known; /* from the manifest, or NULL */
	struct table_builder *builder; /* NULL: only counting */
	uint64_t entry_count;
	uint64_t range_count;
	struct buffer last_key;
	bool in_gap;
};

static void
say_gap(const struct rescue *rescue, const struct slice *next)
{
	char after[KEY_TEXT_BYTES];
	char before[KEY_TEXT_BYTES];
	bool has_last = buffer_size(&rescue->last_key) > 0;

	repair_say(rescue->repair, DB_REPAIR_LOSE,
	    "table %016" PRIx64 ": its entries for the keys%s%s%s%s",
	    rescue->number, has_last ? " after " : "",
	    has_last ? key_text(buffer_slice(&rescue->last_key), after) : "",
	    next != NULL ? (has_last ? " and before " : " before ") : "",
	    next != NULL ? key_text(*next, before) : "");
}

/* Notes the keys after the last intact one as lost, up to `next` or the end. */
static void
note_gap(const struct rescue *rescue, const struct slice *next)
{
	const struct table_file *known = rescue->known;
	struct slice last = buffer_slice(&rescue->last_key);

	if (known != NULL && !slice_equal(last, table_file_last_key(known)))
		repair_note_lost_keys(rescue->repair,
		    last.size > 0 ? last : table_file_first_key(known),
		    next != NULL ? *next : table_file_last_key(known));
}

static enum status
on_entry(void *context, const struct entry *entry, struct error *err)
{
	struct rescue *rescue = context;

	if (rescue->in_gap) {
		say_gap(rescue, &entry->key);
		note_gap(rescue, &entry->key);
	}
	rescue->in_gap = false;
	rescue->entry_count++;
	buffer_replace(&rescue->last_key, entry->key);
	return rescue->builder == NULL
	    ? STATUS_OK
	    : table_builder_add(rescue->builder, entry, err);
}

static void
on_gap(void *context)
{
	struct rescue *rescue = context;

	rescue->in_gap = true;
}

static enum status
on_range(void *context, const struct range_tombstone *range, struct error *err)
{
	struct rescue *rescue = context;

	rescue->range_count++;
	return rescue->builder == NULL
	    ? STATUS_OK
	    : table_builder_add_range(rescue->builder, range, err);
}

static void
say_doubts(struct repair *repair, uint64_t number, bool ranges_lost)
{
	repair_say(repair, DB_REPAIR_DOUBT,
	    "keys that table %016" PRIx64
	    " has lost may revert to older or deleted values from older tables",
	    number);
	if (ranges_lost)
		repair_say(repair, DB_REPAIR_DOUBT,
		    "table %016" PRIx64 " may have lost range deletions",
		    number);
}

/*
 * Writes the rest of table `number` into a new one, or finds out how much
 * that would be. *out is NULL where nothing is left (or nothing is written).
 */
static enum status
salvage(struct repair *repair, uint64_t number, const struct table_file *known,
    struct table_file **out, struct error *err)
{
	struct rescue rescue = {
	    .repair = repair, .number = number, .known = known};
	enum compression compression =
	    known != NULL ? known->compression : COMPRESSION_NONE;
	char path[PATH_BYTES_MAX];
	char new_path[PATH_BYTES_MAX];
	struct table_options options = {
	    .number = atomic_fetch_add(&repair->next_number, 1),
	    .store_id = repair->folder->store_id,
	    .compression = compression,
	};
	struct table_salvage_options salvage_options = {
	    .path = path,
	    .number = number,
	    .on_entry = on_entry,
	    .on_gap = on_gap,
	    .on_range = on_range,
	    .context = &rescue,
	};
	struct table_salvage_report found;
	struct table_summary summary;
	enum status status = STATUS_OK;

	*out = NULL;
	store_table_path(path, repair->folder->shard_directory, number);
	store_table_path(
	    new_path, repair->folder->shard_directory, options.number);
	if (repair->options->apply)
		status = table_builder_create(file_system_real(), new_path,
		    &options, &rescue.builder, err);
	if (status == STATUS_OK)
		status = table_salvage(&salvage_options, &found, err);
	if (status == STATUS_OK && rescue.in_gap)
		say_gap(&rescue, NULL);
	note_gap(&rescue, NULL);
	if (status == STATUS_OK && rescue.builder != NULL &&
	    rescue.entry_count + rescue.range_count > 0) {
		status = table_builder_finish(rescue.builder, &summary, err);
		if (status == STATUS_OK)
			*out = table_file_create(&summary, compression,
			    known != NULL ? known->level : 1);
	}
	table_builder_close(rescue.builder);
	buffer_deinit(&rescue.last_key);
	if (*out == NULL && repair->options->apply)
		(void)!path_remove(
		    file_system_real(), new_path, &(struct error){0});
	if (status != STATUS_OK)
		return error_wrap(err, "salvage table %016" PRIx64, number);
	repair_say(repair, DB_REPAIR_DO,
	    "keep %" PRIu64 " entries and %" PRIu64
	    " range deletions of table %016" PRIx64 " in a new table",
	    rescue.entry_count, rescue.range_count, number);
	say_doubts(repair, number, found.ranges_lost);
	return STATUS_OK;
}

static void
say_missing(struct repair *repair, const struct table_file *table)
{
	char first[KEY_TEXT_BYTES];
	char last[KEY_TEXT_BYTES];

	repair_say(repair, DB_REPAIR_DAMAGE,
	    "table %016" PRIx64 ": the file is missing", table->summary.number);
	repair_say(repair, DB_REPAIR_LOSE,
	    "table %016" PRIx64 ": all %" PRIu64
	    " entries, with keys from %s to %s",
	    table->summary.number, table->summary.entry_count,
	    key_text(table_file_first_key(table), first),
	    key_text(table_file_last_key(table), last));
	say_doubts(
	    repair, table->summary.number, table->summary.range_count > 0);
}

/* Looks at one table of the catalog; *keep says whether it stays as it is. */
static enum status
judge_table(void *context, const struct table_file *table, bool *keep,
    struct table_file **instead, struct error *err)
{
	struct repair *repair = context;
	uint64_t number = table->summary.number;
	struct table_reader *reader;
	char path[PATH_BYTES_MAX];
	struct error found;

	*keep = false;
	store_table_path(path, repair->folder->shard_directory, number);
	if (!path_exists(path)) {
		say_missing(repair, table);
		repair_note_lost_keys(repair, table_file_first_key(table),
		    table_file_last_key(table));
		repair->manifest_changes = true;
		return STATUS_OK;
	}
	if (data_folder_open_table(
		repair->folder, number, NULL, &reader, &found) == STATUS_OK) {
		*keep = table_summary_equal(
		    &table->summary, table_reader_summary(reader));
		table_reader_close(reader);
		if (*keep)
			return STATUS_OK;
		repair_note_lost_keys(repair, table_file_first_key(table),
		    table_file_last_key(table));
		error_set(&found, STATUS_CORRUPT,
		    "table %016" PRIx64 ": does not match the manifest",
		    number);
	}
	if (data_folder_is_obstacle(&found, err))
		return err->code;
	repair_say(repair, DB_REPAIR_DAMAGE, "%s", found.text);
	if (salvage(repair, number, table, instead, err) != STATUS_OK)
		return err->code;
	repair_replace_table(repair, number);
	return STATUS_OK;
}

enum status
repair_sift_tables(struct repair *repair, repair_judge *judge, void *context,
    struct error *err)
{
	struct catalog old = repair->catalog;
	struct catalog_cursor cursor = {0};
	struct table_file *table;
	enum status status = STATUS_OK;

	repair->catalog = (struct catalog){.recovery = old.recovery,
	    .number_ceiling = old.number_ceiling,
	    .was_open = old.was_open};
	while ((table = catalog_next(&old, &cursor)) != NULL) {
		struct table_file *instead = NULL;
		bool keep = false;

		if (status == STATUS_OK)
			status = judge(context, table, &keep, &instead, err);
		if (instead != NULL)
			catalog_add(&repair->catalog, instead);
		if (keep)
			catalog_add(&repair->catalog, table);
		else
			table_file_close(table);
	}
	for (unsigned i = 0; i < LEVEL_COUNT; i++)
		mem_free(old.levels[i].tables);
	return status;
}

enum status
repair_tables(struct repair *repair, struct error *err)
{
	enum status status;

	atomic_init(&repair->next_number, repair->catalog.number_ceiling);
	status = repair_sift_tables(repair, judge_table, repair, err);
	repair->catalog.number_ceiling =
	    atomic_load(&repair->next_number) + NUMBERS_UNKNOWN;
	return status;
}

/* Takes table `number` as it is, or what can be salvaged of it. */
static enum status
gather_table(struct repair *repair, uint64_t number, struct error *err)
{
	struct table_file *table = NULL;
	struct table_summary summary;
	struct table_reader *reader;
	struct error found;

	if (data_folder_open_table(
		repair->folder, number, NULL, &reader, &found) == STATUS_OK) {
		table_summary_copy(&summary, table_reader_summary(reader));
		table = table_file_create(&summary, COMPRESSION_NONE, 1);
		table_reader_close(reader);
	} else if (data_folder_is_obstacle(&found, err)) {
		return err->code;
	} else if (found.code == STATUS_INVALID) {
		repair_say(repair, DB_REPAIR_DAMAGE, "%s", found.text);
		return STATUS_OK;
	} else {
		repair_say(repair, DB_REPAIR_DAMAGE, "%s", found.text);
		if (salvage(repair, number, NULL, &table, err) != STATUS_OK)
			return err->code;
		repair_replace_table(repair, number);
	}
	if (table != NULL)
		catalog_add(&repair->catalog, table);
	return STATUS_OK;
}

static bool
overlaps(const struct level *level)
{
	for (size_t t = 1; t < level->count; t++) {
		if (table_file_overlaps(level->tables[t - 1], level->tables[t]))
			return true;
	}
	return false;
}

/* Reads all tables of the level as one and writes it as disjoint tables. */
static enum status
merge_level(struct repair *repair, struct level *level,
    struct rewrite_result *result, struct error *err)
{
	struct rewrite_options options = {
	    .fs = file_system_real(),
	    .shard_directory = repair->folder->shard_directory,
	    .store_id = repair->folder->store_id,
	    .next_number = &repair->next_number,
	    .table_bytes_max = TABLE_BYTES_MAX,
	    .level = 1,
	};
	struct older_tables older = {.any_key = true};
	struct table_reader **readers =
	    mem_new_array(level->count, sizeof(struct table_reader *));
	struct iterator **children =
	    mem_new_array(level->count, sizeof(struct iterator *));
	struct range_set ranges = {0};
	size_t count = 0;
	enum status status = STATUS_OK;

	for (size_t t = 0; t < level->count && status == STATUS_OK; t++) {
		status = data_folder_open_table(repair->folder,
		    level->tables[t]->summary.number, NULL, &readers[t], err);
		if (status == STATUS_OK)
			status = table_reader_ranges(readers[t], &ranges, err);
		if (status == STATUS_OK)
			children[count++] = table_iterator_create(readers[t]);
	}
	range_set_seal(&ranges);
	if (status == STATUS_OK) {
		struct iterator *merged =
		    merge_iterator_create(children, count);

		status = rewrite_run(
		    &options, merged, &ranges, &older, NULL, result, err);
		iterator_close(merged);
	} else {
		for (size_t i = 0; i < count; i++)
			iterator_close(children[i]);
	}
	range_set_deinit(&ranges);
	for (size_t t = 0; t < level->count; t++)
		table_reader_close(readers[t]);
	mem_free(readers);
	mem_free(children);
	return status;
}

/*
 * Which level a table was on is lost with the manifest, and with it which of
 * two that overlap is the newer: a table's sequences are no order, since
 * compaction mixes old and new. The entries' own are, so all are merged.
 */
static enum status
make_disjoint(struct repair *repair, struct error *err)
{
	struct level *level = &repair->catalog.levels[1];
	struct rewrite_result result = {0};

	if (!overlaps(level))
		return STATUS_OK;
	repair_say(repair, DB_REPAIR_DO,
	    "merge the %zu tables into new ones, by the sequence numbers of "
	    "their entries",
	    level->count);
	if (!repair->options->apply)
		return STATUS_OK;
	if (merge_level(repair, level, &result, err) != STATUS_OK)
		return err->code;
	while (level->count > 0) {
		uint64_t number = level->tables[0]->summary.number;

		repair_replace_table(repair, number);
		table_file_close(catalog_remove(&repair->catalog, number));
	}
	for (size_t i = 0; i < result.count; i++)
		catalog_add(&repair->catalog, result.tables[i]);
	result.count = 0;
	rewrite_result_deinit(&result);
	return STATUS_OK;
}

enum status
repair_gather_tables(struct repair *repair, struct error *err)
{
	struct number_list tables;
	enum status status = store_files_read(
	    repair->folder->tables_directory, STORE_TABLE, &tables, err);
	size_t count = tables.count;

	repair->manifest_changes = true;
	atomic_init(&repair->next_number,
	    (count > 0 ? tables.numbers[count - 1] : 0) + NUMBERS_UNKNOWN);
	for (size_t i = 0; status == STATUS_OK && i < count; i++)
		status = gather_table(repair, tables.numbers[i], err);
	number_list_deinit(&tables);
	if (status == STATUS_OK) {
		repair_say(repair, DB_REPAIR_DO,
		    "rebuild the manifest from the %zu existing tables",
		    repair->catalog.levels[1].count);
		if (count > 0)
			repair_say(repair, DB_REPAIR_DOUBT,
			    "if a compaction had replaced some of these tables "
			    "but not yet removed them, or a table is missing, "
			    "deleted keys and older values may reappear");
		status = make_disjoint(repair, err);
	}
	repair->catalog.number_ceiling =
	    atomic_load(&repair->next_number) + NUMBERS_UNKNOWN;
	return status;
}
