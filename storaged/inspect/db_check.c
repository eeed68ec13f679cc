#include "storaged/inspect/db_check.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/engine/command/batch.h"
#include "common/engine/command/features.h"
#include "common/engine/journal/journal.h"
#include "common/engine/lsm/table/table_reader.h"
#include "common/os/bus_guard.h"
#include "common/os/file.h"
#include "common/engine/shard/slot_table.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "common/engine/apply/apply.h"
#include "storaged/inspect/data_folder.h"
#include "storaged/inspect/large_check.h"
#include "storaged/inspect/offline_store.h"
#include "storaged/manifest/catalog.h"
#include "storaged/manifest/manifest.h"
#include "storaged/tree/quarantine.h"

/* The longest journal that DB_CHECK_BOUNDED_REPLAY applies. */
#define REPLAY_BYTES_MAX ((uint64_t)4 << 20)

struct check {
	struct data_folder *folder;
	const char *shard; /* the name of its folder */
	const struct db_check_options *options;
	struct db_check_report *report;
	struct catalog catalog;
	bool has_catalog;
	bool is_new; /* nothing has been written yet */
	struct records_read read; /* with all up to the recovery point */
	uint64_t manifest_number;
	uint64_t bytes_done;
	struct error obstacle; /* see data_folder_is_obstacle() */
};

static void find(struct check *check, bool is_damage, const char *format, ...)
    PRINTF_LIKE(3, 4);

static void
find(struct check *check, bool is_damage, const char *format, ...)
{
	char text[2 * PATH_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	if (is_damage)
		check->report->damage_count++;
	else
		check->report->note_count++;
	check->options->on_finding(check->options->context, is_damage, text);
}

/* Reports an error, from the file's name below the data directory on. */
static void
find_error(struct check *check, const struct error *err)
{
	const char *place = strstr(err->text, check->folder->path);

	if (!data_folder_is_obstacle(err, &check->obstacle))
		find(check, true, "%s",
		    place == NULL ? err->text
				  : data_folder_short(check->folder, place));
}

static void
find_log_error(struct check *check, const struct error *err)
{
	find_error(check, err);
	check->report->is_log_damaged = check->obstacle.code == STATUS_OK;
}

static void
progress(struct check *check, uint64_t bytes)
{
	check->bytes_done += bytes;
	if (check->options->on_progress != NULL)
		check->options->on_progress(check->options->context,
		    check->bytes_done, check->report->table_bytes);
}

static void
check_manifest(struct check *check)
{
	struct data_folder *folder = check->folder;
	struct apply *apply;
	struct error err;
	enum status status;

	status = manifest_read(file_system_real(), folder->shard_directory,
	    folder->store_id, &check->catalog, &check->manifest_number, &err);
	check->has_catalog = status == STATUS_OK;
	/* What a damaged manifest says up to the damage is no state. */
	if (!check->has_catalog)
		catalog_deinit(&check->catalog);
	if (status == STATUS_NOT_FOUND) {
		bool has_data;

		check->is_new = shard_files_check_new(&folder->files, &has_data,
				    &err) == STATUS_OK;
		if (has_data)
			find(check, true,
			    "%s/current: missing, so the current manifest is "
			    "unknown",
			    check->shard);
		else if (!check->is_new)
			find_error(check, &err);
		return;
	}
	if (status != STATUS_OK) {
		find_error(check, &err);
		return;
	}
	if (check->catalog.torn_offset != 0)
		find(check, false,
		    "%s/manifest-%016" PRIx64
		    ": ends in a truncated or damaged record at offset %" PRIu64
		    "; the next start ignores it",
		    check->shard, check->catalog.torn_manifest,
		    check->catalog.torn_offset);
	check->report->recovery_sequence = check->catalog.recovery.sequence;
	if (check->catalog.recovery.sequence == 0)
		return;
	if (apply_decode(buffer_slice(&check->catalog.recovery.writers), &apply,
		&err) != STATUS_OK) {
		error_wrap(&err,
		    "%s/manifest-%016" PRIx64 ": the recovery point",
		    check->shard, check->manifest_number);
		find_error(check, &err);
		return;
	}
	if (apply_clock_ms(apply) != check->catalog.recovery.clock_ms)
		find(check, true,
		    "%s/manifest-%016" PRIx64
		    ": the recovery point has two different clocks",
		    check->shard, check->manifest_number);
	check->read.features = apply_features(apply);
	apply_close(apply);
}

/* `known` is what the manifest says; NULL where there is none. */
static void
check_table(
    struct check *check, uint64_t number, const struct table_summary *known)
{
	struct data_folder *folder = check->folder;
	struct table_reader *reader = NULL;
	char path[PATH_BYTES_MAX];
	struct error err;
	bool sound = false;

	store_table_path(path, folder->shard_directory, number);
	if (known != NULL && !path_exists(path))
		find(check, true, "%s: missing, but listed in the manifest",
		    data_folder_short(folder, path));
	else if (data_folder_open_table(folder, number, known, &reader, &err) !=
	    STATUS_OK)
		find_error(check, &err);
	else if (known != NULL &&
	    !table_summary_equal(known, table_reader_summary(reader)))
		find(check, true, "%s: does not match the manifest",
		    data_folder_short(folder, path));
	else
		sound = true;
	if (sound)
		check->report->entry_count +=
		    table_reader_summary(reader)->entry_count;
	else
		check->report->damaged_tables++;
	table_reader_close(reader);
}

static void
check_tables(struct check *check)
{
	struct catalog_cursor cursor = {0};
	const struct table_file *table;

	check->report->table_count = catalog_table_count(&check->catalog);
	check->report->table_bytes = catalog_bytes(&check->catalog);
	progress(check, 0);
	while ((table = catalog_next(&check->catalog, &cursor)) != NULL) {
		const struct table_summary *summary = &table->summary;

		check_table(check, summary->number, summary);
		progress(check, summary->size_bytes);
	}
}

static void
check_journal(struct check *check)
{
	struct data_folder *folder = check->folder;
	struct journal_recovery recovery;
	struct error err;
	uint64_t after = check->catalog.recovery.sequence;

	if (shard_files_has_journal(&check->catalog) &&
	    !folder->files.replicated &&
	    !path_exists(folder->journal_directory))
		find(check, true, "%s: missing",
		    data_folder_short(folder, folder->journal_directory));
	check->read.last_sequence = after;
	if (journal_read(&folder->journal, after, data_folder_on_record,
		&check->read, &recovery, &err) != STATUS_OK)
		find_error(check, &err);
	else if (recovery.torn)
		find(check, false,
		    "%s: ends in an incomplete write at offset %" PRIu64
		    "; no acknowledged write is lost",
		    data_folder_short(folder, recovery.torn_path),
		    recovery.torn_offset);
	check->report->last_sequence = check->read.last_sequence;
	check->report->record_count = recovery.record_count;
}

static void
on_large_finding(void *context, const struct large_finding *finding)
{
	char text[LARGE_FINDING_BYTES];

	large_finding_text(finding, text);
	find(context, large_finding_is_damage(finding), "%s", text);
}

static enum status
skip_log_entry(
    void *context, uint64_t term, struct slice bundle, struct error *err)
{
	return STATUS_OK;
}

/* Checks the replicated log alone, since its entries cannot be applied. */
static void
check_log(struct check *check)
{
	const struct offline_log *log = check->folder->log;
	const struct offline_log_request request = {
	    .applied_index = check->catalog.recovery.applied_index,
	    .applied_term = check->catalog.recovery.applied_term,
	    .on_entry = skip_log_entry,
	};
	struct error err;

	if (log != NULL && check->has_catalog &&
	    log->read(log->context, &request, &err) != STATUS_OK)
		find_log_error(check, &err);
}

static enum status
check_slots(
    struct check *check, const struct offline_store *store, struct error *err)
{
	struct slot_table *table;

	if (offline_store_slots(store, &table, err) != STATUS_OK)
		return err->code;
	if (table != NULL && table->shard == 0)
		find(check, true,
		    "the slot table is malformed, so this shard serves no "
		    "keys; restore its backup, and run kvctl shard rejoin");
	else if (table != NULL)
		find(check, false,
		    "this store is shard %u of a deployment, and serves %u "
		    "slots%s%s",
		    table->shard, table->served_count,
		    table->stores_foreign_keys
			? "; it may also store keys of released slots"
			: "",
		    table->is_whole
			? ""
			: "; the other shards' keys are not in it, and a "
			  "restored copy needs kvctl shard rejoin");
	slot_table_close(table);
	return STATUS_OK;
}

static enum status
open_store(struct check *check, struct offline_store **out, struct error *err)
{
	bool is_bounded = check->options->depth == DB_CHECK_BOUNDED_REPLAY;
	enum status status = is_bounded && check->read.bytes > REPLAY_BYTES_MAX
	    ? STATUS_NO_SPACE
	    : offline_store_open(check->folder, NULL, out, err);

	return status == STATUS_NO_SPACE && is_bounded
	    ? offline_store_open(check->folder, &check->catalog, out, err)
	    : status;
}

/* What only shows when all files are read as one store. */
static void
check_store(struct check *check)
{
	struct offline_store *store;
	struct error err;
	enum status status;

	if (check->folder->log == NULL &&
	    (check->read.features & (FEATURE_BUCKETS | FEATURE_SHARDS)) == 0)
		return;
	status = open_store(check, &store, &err);
	check->report->has_fatal_batch =
	    status == STATUS_OK && offline_store_fatal_batch(store) != NULL;
	if (check->report->has_fatal_batch)
		find(check, true, "%s", offline_store_fatal_batch(store)->text);
	else if (status == STATUS_OK &&
	    offline_store_check_replay(store, &err) != STATUS_OK)
		find_log_error(check, &err);
	else if (status != STATUS_OK ||
	    check_slots(check, store, &err) != STATUS_OK ||
	    large_check_run(store, on_large_finding, check, &err) != STATUS_OK)
		find_error(check, &err);
	if (store != NULL && check->folder->log != NULL)
		check->report->last_sequence = offline_store_sequence(store);
	offline_store_close(store);
}

static enum status
on_table_name(void *context, const char *name, struct error *err)
{
	struct check *check = context;
	uint64_t number;

	if (!store_file_is(name, STORE_TABLE, &number))
		find(check, false, "%s/tables/%s: not a kvstore file",
		    check->shard, name);
	else if (!check->has_catalog)
		check_table(check, number, NULL);
	else if (catalog_find(&check->catalog, number) == NULL)
		find(check, false,
		    "%s/tables/%s: not listed in the manifest; the next start "
		    "moves it to quarantine",
		    check->shard, name);
	return STATUS_OK;
}

static bool
is_in_shard(const struct check *check, const char *name)
{
	static const char *const names[] = {STORE_TABLES, STORE_JOURNAL,
	    STORE_CURRENT, "current.new", "reserve", "leap", "leap.new",
	    QUARANTINE_NAME};
	uint64_t number;

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (strcmp(name, names[i]) == 0)
			return true;
	}
	return store_file_is(name, STORE_MEMTABLE, &number) ||
	    (store_file_is(name, STORE_MANIFEST, &number) &&
		number == check->manifest_number);
}

static enum status
on_shard_name(void *context, const char *name, struct error *err)
{
	struct check *check = context;

	if (!is_in_shard(check, name))
		find(check, false, "%s/%s: %s", check->shard, name,
		    strncmp(name, "manifest-", 9) == 0
			? "not the manifest that `current` names; the next "
			  "start moves it to quarantine"
			: "not a kvstore file");
	return STATUS_OK;
}

static enum status
on_journal_name(void *context, const char *name, struct error *err)
{
	struct check *check = context;
	uint64_t number;

	for (enum store_file kind = STORE_SEGMENT; kind <= STORE_SEGMENT_SPARE;
	     kind++)
		if (store_file_is(name, kind, &number))
			return STATUS_OK;
	/* What the archiver notes. */
	if (strncmp(name, "copied", 6) != 0)
		find(check, false, "%s/journal/%s: not a kvstore file",
		    check->shard, name);
	return STATUS_OK;
}

static enum status
check_names(struct check *check, struct error *err)
{
	const struct data_folder *folder = check->folder;
	const struct {
		const char *path;
		enum status (*on_name)(
		    void *context, const char *name, struct error *err);
	} listings[] = {
	    {folder->shard_directory, on_shard_name},
	    {folder->tables_directory, on_table_name},
	    {folder->journal_directory, on_journal_name},
	};

	for (size_t i = 0; i < sizeof(listings) / sizeof(listings[0]); i++) {
		if (path_exists(listings[i].path) &&
		    directory_list(listings[i].path, listings[i].on_name, check,
			err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
db_check_run(struct data_folder *folder, const struct db_check_options *options,
    struct db_check_report *out, struct error *err)
{
	struct check check = {
	    .folder = folder,
	    .shard = data_folder_short(folder, folder->shard_directory),
	    .options = options,
	    .report = out,
	};
	enum status status;

	*out = (struct db_check_report){0};
	bus_guard_install();
	if (folder->identity.code != STATUS_OK)
		find(&check, true, "store: %s", folder->identity.text);
	check_manifest(&check);
	/* Without the manifest, every table would be reported. */
	if (check.obstacle.code != STATUS_OK)
		return error_copy(err, &check.obstacle);
	check_tables(&check);
	/* Without a manifest there is no point from which to read it. */
	if (check.has_catalog || check.is_new)
		check_journal(&check);
	if (out->damage_count == 0 && check.obstacle.code == STATUS_OK)
		check_store(&check);
	else
		check_log(&check);
	status = check_names(&check, err);
	catalog_deinit(&check.catalog);
	return check.obstacle.code != STATUS_OK
	    ? error_copy(err, &check.obstacle)
	    : status;
}
