#include "workers/launcher/stale_files.h"

#include <sys/stat.h>

#include "common/codec/hex.h"
#include "common/log/log.h"
#include "common/os/file.h"
#include "common/os/replaced_name.h"
#include "common/protocols/rdb/previous_dump.h"
#include "common/protocols/rdb/redis_guard.h"
#include "common/protocols/workers/save_state.h"
#include "common/store/store_identity.h"
#include "workers/launcher/file_digest.h"
#include "workers/launcher/redis_files.h"

static bool
is_regular_file(const char *name)
{
	struct stat info;

	return stat(name, &info) == 0 && S_ISREG(info.st_mode);
}

static bool
is_own_dump(const char *name, const char *store)
{
	char id_text[FILE_DIGEST_ID_BYTES];
	uint8_t id[STORE_ID_BYTES];
	struct error ignored;

	if (store_identity_read(store, id, &ignored) != STATUS_OK)
		return false;
	hex_format(id_text, id, sizeof(id));
	return previous_dump_is_own(
	    name, id_text, save_state_read(store, store).created_s);
}

void
stale_files_find(const struct translation *translation, struct stale_files *out)
{
	struct source sources[SOURCE_KINDS];

	redis_files_find(translation, sources);
	if (translation->saving != SAVING_DISABLED)
		snprintf(
		    out->rdb, sizeof(out->rdb), "%s", translation->rdb_name);
	if (translation->prefers_aof || sources[SOURCE_AOF].path != NULL) {
		snprintf(out->aof_directory, sizeof(out->aof_directory), "%s",
		    translation->aof_directory_name);
		snprintf(
		    out->aof, sizeof(out->aof), "%s", translation->aof_name);
	}
	/* The operator may be about to import them. */
	if (translation_disables_import(translation))
		return;
	out->renames_rdb = is_regular_file(out->rdb);
	out->renames_aof_directory =
	    sources[SOURCE_AOF].path == translation->aof_directory_name;
	out->renames_aof = is_regular_file(out->aof);
}

static void
rename_file(const char *name)
{
	struct file_system *fs = file_system_real();
	char directory[PATH_BYTES_MAX];
	char kept[PATH_BYTES_MAX];
	struct error err;

	replaced_name_find(kept, name);
	path_around(directory, name);
	if (path_rename(fs, name, kept, &err) != STATUS_OK ||
	    directory_sync(fs, directory, &err) != STATUS_OK)
		log_event(LOG_ERROR, "stale_file_not_renamed",
		    "file=%s reason=\"%s\" text=\"it lacks the store's writes; "
		    "move it away, so that no backup job copies it\"",
		    name, err.text);
	else
		log_event(LOG_WARN, "stale_file_renamed",
		    "file=%s text=\"it is not kept current, and is now %s; "
		    "delete it when you no longer need it\"",
		    name, kept);
}

static void
guard_name(const char *name, const char *export_name)
{
	char directory[PATH_BYTES_MAX];
	struct error err;

	if (name[0] == '\0' || path_exists(name) ||
	    redis_guard_awaits(name, export_name))
		return;
	path_around(directory, name);
	if (redis_guard_create(name, export_name, &err) != STATUS_OK ||
	    directory_sync(file_system_real(), directory, &err) != STATUS_OK)
		log_event(LOG_ERROR, "guard_not_created",
		    "file=%s reason=\"%s\" text=\"Redis would start empty on "
		    "this volume; export the data before you return to it\"",
		    name, err.text);
}

void
stale_files_replace(const struct stale_files *files, const char *store)
{
	/* A client may have saved already. */
	if (files->renames_rdb && !is_own_dump(files->rdb, store))
		rename_file(files->rdb);
	guard_name(files->rdb, files->rdb);
	if (files->renames_aof_directory)
		rename_file(files->aof_directory);
	if (files->renames_aof)
		rename_file(files->aof);
	/* Redis 7 needs the directory, also to load a single file. */
	if (!path_exists(files->aof))
		guard_name(files->aof_directory, files->aof);
	guard_name(files->aof, files->aof);
}
