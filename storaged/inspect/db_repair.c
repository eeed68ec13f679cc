#include "storaged/inspect/db_repair.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/engine/command/features.h"
#include "common/os/bus_guard.h"
#include "common/os/file.h"
#include "common/store/store_files.h"
#include "common/store/store_layout.h"
#include "common/engine/apply/apply.h"
#include "storaged/inspect/repair_state.h"
#include "storaged/manifest/manifest.h"
#include "common/store/store_mark.h"

void
repair_say(
    struct repair *repair, enum db_repair_word word, const char *format, ...)
{
	char text[2 * PATH_BYTES_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	repair->report->damage_count += word == DB_REPAIR_DAMAGE;
	repair->report->lose_count += word == DB_REPAIR_LOSE;
	repair->report->doubt_count += word == DB_REPAIR_DOUBT;
	repair->options->on_line(repair->options->context, word, text);
}

/* Makes the folder below lost+found-N in which `from` is to be `to`. */
static enum status
make_lost_folder(struct repair *repair, const char *from,
    char to[PATH_BYTES_MAX], struct error *err)
{
	const char *below = data_folder_short(repair->folder, from);
	char path[PATH_BYTES_MAX];
	const char *slash = below;

	for (unsigned i = 1; repair->lost_folder[0] == '\0'; i++) {
		char name[40];

		snprintf(name, sizeof(name), "lost+found-%u", i);
		path_join(path, repair->folder->path, name);
		if (path_exists(path))
			continue;
		snprintf(repair->lost_folder, PATH_BYTES_MAX, "%s", path);
		snprintf(repair->report->moved_to,
		    sizeof(repair->report->moved_to), "%s", name);
		if (directory_create(file_system_real(), path, 0750, err) !=
		    STATUS_OK)
			return err->code;
	}
	while ((slash = strchr(slash, '/')) != NULL) {
		snprintf(path, sizeof(path), "%.700s/%.*s", repair->lost_folder,
		    (int)(slash - below), below);
		if (directory_create(file_system_real(), path, 0750, err) !=
		    STATUS_OK)
			return err->code;
		slash++;
	}
	path_join(to, repair->lost_folder, below);
	return STATUS_OK;
}

enum status
repair_move_away(struct repair *repair, const char *path, struct error *err)
{
	char to[PATH_BYTES_MAX];

	if (make_lost_folder(repair, path, to, err) != STATUS_OK)
		return err->code;
	repair_say(repair, DB_REPAIR_DO, "moved %s",
	    data_folder_short(repair->folder, path));
	return path_rename(file_system_real(), path, to, err);
}

/* A second name in lost+found-N for a file that is about to be replaced. */
static enum status
keep_copy(struct repair *repair, const char *path, struct error *err)
{
	char to[PATH_BYTES_MAX];

	if (!path_exists(path))
		return STATUS_OK;
	return make_lost_folder(repair, path, to, err) == STATUS_OK
	    ? file_link(file_system_real(), path, to, err)
	    : err->code;
}

/* Sets manifest_number to the greatest that there is. */
static enum status
find_intact_manifest(struct repair *repair, struct error *err)
{
	const struct data_folder *folder = repair->folder;
	struct number_list manifests;
	struct error found;

	if (store_files_read(folder->shard_directory, STORE_MANIFEST,
		&manifests, err) != STATUS_OK)
		return err->code;
	err->code = STATUS_OK;
	repair->manifest_number = 0;
	for (size_t i = manifests.count;
	     i-- > 0 && !repair->has_manifest && err->code == STATUS_OK;) {
		uint64_t number = manifests.numbers[i];

		if (number > repair->manifest_number)
			repair->manifest_number = number;
		repair->has_manifest =
		    manifest_read_numbered(file_system_real(),
			folder->shard_directory, folder->store_id, number,
			&repair->catalog, &found) == STATUS_OK;
		if (repair->has_manifest) {
			repair_say(repair, DB_REPAIR_DO,
			    "use manifest-%016" PRIx64 ", which is intact",
			    number);
			break;
		}
		catalog_deinit(&repair->catalog);
		(void)data_folder_is_obstacle(&found, err);
	}
	number_list_deinit(&manifests);
	return err->code;
}

/* The current manifest, else the newest intact one, else none. */
static enum status
find_manifest(struct repair *repair, struct error *err)
{
	struct data_folder *folder = repair->folder;
	struct error found;
	enum status status = manifest_read(file_system_real(),
	    folder->shard_directory, folder->store_id, &repair->catalog,
	    &repair->manifest_number, &found);

	if (status == STATUS_OK) {
		repair->has_manifest = true;
		return STATUS_OK;
	}
	if (status == STATUS_NOT_FOUND) {
		bool has_data;

		status =
		    shard_files_check_new(&folder->files, &has_data, &found);
		/* In a new store nothing has been written yet. */
		repair->has_manifest = status == STATUS_OK;
		if (status != STATUS_CORRUPT || !has_data)
			return status == STATUS_OK ? STATUS_OK
						   : error_copy(err, &found);
		error_set(&found, status, "%s/current: missing",
		    data_folder_short(folder, folder->shard_directory));
	}
	if (data_folder_is_obstacle(&found, err))
		return err->code;
	if (status == STATUS_IO)
		return error_copy(err, &found);
	catalog_deinit(&repair->catalog);
	repair_say(repair, DB_REPAIR_DAMAGE, "%s", found.text);
	repair->manifest_changes = true;
	return find_intact_manifest(repair, err);
}

static enum status
plan_identity(struct repair *repair, struct error *err)
{
	static const uint8_t none[STORE_ID_BYTES];
	const struct data_folder *folder = repair->folder;

	if (folder->identity.code == STATUS_OK)
		return STATUS_OK;
	repair_say(
	    repair, DB_REPAIR_DAMAGE, "store: %s", folder->identity.text);
	if (memcmp(folder->store_id, none, STORE_ID_BYTES) == 0)
		return error_set(err, STATUS_CORRUPT,
		    "%.150s: cannot determine the store id from \"store\", a "
		    "table or the journal",
		    folder->path);
	repair_say(repair, DB_REPAIR_DO,
	    "write \"store\" with the id found in the other files");
	return STATUS_OK;
}

static enum status
write_identity(struct repair *repair, struct error *err)
{
	char path[PATH_BYTES_MAX];

	if (repair->folder->identity.code == STATUS_OK)
		return STATUS_OK;
	path_join(path, repair->folder->path, STORE_IDENTITY_NAME);
	if (keep_copy(repair, path, err) != STATUS_OK)
		return err->code;
	return store_identity_write(file_system_real(), repair->folder->path,
	    repair->folder->store_id, err);
}

static enum status
write_manifest(struct repair *repair, struct error *err)
{
	struct data_folder *folder = repair->folder;
	char path[PATH_BYTES_MAX];

	if (!repair->manifest_changes)
		return STATUS_OK;
	path_join(path, folder->shard_directory, STORE_CURRENT);
	if (keep_copy(repair, path, err) != STATUS_OK)
		return err->code;
	store_file_path(path, folder->shard_directory, STORE_MANIFEST,
	    repair->manifest_number);
	/* The next start removes manifests that are not current. */
	if (keep_copy(repair, path, err) != STATUS_OK)
		return err->code;
	return manifest_create(file_system_real(), folder->shard_directory,
	    folder->store_id, repair->manifest_number + 1, &repair->catalog,
	    err);
}

static enum status
move_tables(struct repair *repair, struct error *err)
{
	char path[PATH_BYTES_MAX];

	for (size_t i = 0; i < repair->replaced.count; i++) {
		store_table_path(path, repair->folder->shard_directory,
		    repair->replaced.numbers[i]);
		if (repair_move_away(repair, path, err) != STATUS_OK)
			return err->code;
	}
	return repair->replaced.count == 0
	    ? STATUS_OK
	    : directory_sync(
		  file_system_real(), repair->folder->tables_directory, err);
}

/* Everything new is on disk before anything old is moved. */
static enum status
apply(struct repair *repair, struct error *err)
{
	struct file_system *fs = file_system_real();
	const struct data_folder *folder = repair->folder;

	if (directory_create(fs, folder->tables_directory, 0750, err) !=
		STATUS_OK ||
	    directory_create(fs, folder->journal_directory, 0750, err) !=
		STATUS_OK ||
	    directory_sync(fs, folder->tables_directory, err) != STATUS_OK ||
	    /* The indexes may have keys that the store loses. */
	    store_mark_remove(
		fs, folder->shard_directory, STORE_LINEAGE, err) != STATUS_OK ||
	    /* Older tables may return, and with them leaked buckets. */
	    store_mark_remove(fs, folder->path, STORE_NO_LEAKS_NAME, err) !=
		STATUS_OK ||
	    ((repair->journal_begins || repair->journal_is_damaged) &&
		store_mark_set(fs, folder->path, STORE_REWOUND_NAME, err) !=
		    STATUS_OK) ||
	    write_identity(repair, err) != STATUS_OK ||
	    (repair->journal_begins &&
		repair_begin_journal(repair, err) != STATUS_OK) ||
	    write_manifest(repair, err) != STATUS_OK ||
	    move_tables(repair, err) != STATUS_OK)
		return err->code;
	if (repair->journal_is_damaged &&
	    repair_rewrite_journal(repair, err) != STATUS_OK)
		return err->code;
	return directory_sync(fs, folder->path, err);
}

static enum status
plan(struct repair *repair, struct error *err)
{
	if (plan_identity(repair, err) != STATUS_OK ||
	    find_manifest(repair, err) != STATUS_OK)
		return err->code;
	repair->doubts_slots = !repair->has_manifest;
	if (repair->has_manifest) {
		if (repair_tables(repair, err) != STATUS_OK)
			return err->code;
	} else if (repair_gather_tables(repair, err) != STATUS_OK ||
	    repair_find_point(repair, err) != STATUS_OK) {
		return err->code;
	}
	if (repair_read_journal(repair, err) != STATUS_OK)
		return err->code;
	/* Dry, tables that overlap are still to be merged. */
	return repair->options->apply ? catalog_verify(&repair->catalog, err)
				      : STATUS_OK;
}

/* Finds the format features that the store has at its recovery point. */
static enum status
find_features(const struct repair *repair, uint32_t *out, struct error *err)
{
	const struct recovery_point *recovery = &repair->catalog.recovery;
	struct apply *state;

	if (recovery->sequence == 0)
		return STATUS_OK;
	if (apply_decode(buffer_slice(&recovery->writers), &state, err) !=
	    STATUS_OK)
		return error_wrap(err, "recovery point");
	*out = apply_features(state);
	apply_close(state);
	return STATUS_OK;
}

/* For a shard that loses data. */
static enum status
repair_shard(struct repair *repair, struct error *err)
{
	repair_plan_shard(repair);
	if (!repair->options->apply)
		return STATUS_OK;
	if (repair_fence_shard(repair, err) != STATUS_OK ||
	    apply(repair, err) != STATUS_OK)
		return err->code;
	return repair_finish_shard(repair, err);
}

enum status
db_repair_run(struct data_folder *folder,
    const struct db_repair_options *options, struct db_repair_report *out,
    struct error *err)
{
	struct repair repair = {
	    .folder = folder,
	    .options = options,
	    .report = out,
	};
	uint32_t features = 0;
	enum status status;

	*out = (struct db_repair_report){0};
	bus_guard_install();
	status = plan(&repair, err);
	if (status == STATUS_OK)
		status = find_features(&repair, &features, err);
	if (status == STATUS_OK && (features & FEATURE_BUCKETS) != 0)
		status = repair_large_values(&repair, err);
	if (status == STATUS_OK && out->damage_count > 0) {
		const bool loses = out->lose_count + out->doubt_count > 0;

		if (loses && folder->files.replicated)
			repair_say(&repair, DB_REPAIR_DOUBT,
			    "this member would differ from the others: do not "
			    "start it on a repaired directory, but replace it "
			    "with an empty one. If no other node has the data, "
			    "run kvctl cluster recover after the repair");
		if (((features | repair.kept.features) & FEATURE_SHARDS) != 0 &&
		    loses)
			status = repair_shard(&repair, err);
		else if (options->apply)
			status = apply(&repair, err);
	}
	catalog_deinit(&repair.catalog);
	number_list_deinit(&repair.replaced);
	return status;
}
