#include "kvctl/migrate/export/export_volume.h"

#include <string.h>

#include "common/os/file_tree.h"
#include "common/os/owner.h"
#include "common/os/path.h"
#include "common/os/replaced_name.h"
#include "common/protocols/rdb/redis_guard.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "kvctl/migrate/formats/aof_files.h"
#include "kvctl/cli/kvctl.h"

/* workers/launcher/FORMAT.md describes the volume. */
#define STORE "kvstore"

/* Leaves room for the name of an entry. */
#define DIRECTORY_BYTES_MAX (PATH_BYTES_MAX - AOF_NAME_BYTES_MAX - 1)

/* Returns the name of an AOF in the directory other than `own`, or NULL. */
static const char *
find_aof(const char *directory, const struct name_list *list, const char *own)
{
	char path[PATH_BYTES_MAX];

	for (size_t i = 0; i < list->count; i++) {
		const char *name = list->names[i];

		path_join(path, directory, name);
		if (strcmp(name, own) != 0 && path_exists(path) &&
		    !path_ends_with(name, ".old") &&
		    strstr(name, REPLACED_NAME_INFIX) == NULL &&
		    (path_ends_with(name, ".aof") || aof_files_is(path)))
			return name;
	}
	return NULL;
}

/* The export has replaced its own guard, but not that of an AOF's directory. */
static void
remove_guards(
    const char *directory, const struct name_list *list, const char *own)
{
	struct file_system *fs = file_system_real();
	char path[PATH_BYTES_MAX];
	struct error err;

	for (size_t i = 0; i < list->count; i++) {
		path_join(path, directory, list->names[i]);
		if (redis_guard_awaits(path, own) &&
		    (path_remove(fs, path, &err) != STATUS_OK ||
			directory_sync(fs, directory, &err) != STATUS_OK))
			kvctl_shortfall("Redis cannot start until you remove "
					"the link %s: %s",
			    path, err.text);
	}
}

void
export_volume_hand_over(const char *path)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	char directory[PATH_BYTES_MAX];
	char store[PATH_BYTES_MAX];
	struct name_list list = {0};
	const char *aof = NULL;
	struct error err;
	bool is_volume;

	path_around(directory, path);
	if (strlen(directory) > DIRECTORY_BYTES_MAX)
		return;
	path_join(store, directory, STORE);
	is_volume = store_has(store, STORE_IDENTITY_NAME);
	if (is_volume && !store_has(store, STORE_EXPORTED_NAME) &&
	    store_mark_set(file_system_real(), store, STORE_EXPORTED_NAME,
		&err) != STATUS_OK)
		kvctl_shortfall(
		    "cannot record the export in the volume's store: %s",
		    err.text);
	if (is_volume && owner_give(path, NULL, &err) != STATUS_OK)
		kvctl_shortfall("cannot give the file to the volume's owner, "
				"so Redis may be unable to read it: %s",
		    err.text);
	if (name_list_read(directory, &list, &err) == STATUS_OK) {
		remove_guards(directory, &list, name);
		aof = find_aof(directory, &list, name);
	}
	if (aof != NULL)
		kvctl_warn(
		    "with 'appendonly yes', Redis loads the old AOF "
		    "%s instead of %s; rename it to %s.old, and export to "
		    "appendonly.aof with --format rdb",
		    aof, name, aof);
	else if (is_volume && !path_ends_with(name, ".aof"))
		kvctl_note("with 'appendonly yes', Redis ignores %s; in that "
			   "case export to appendonly.aof with --format rdb",
		    name);
	name_list_deinit(&list);
}
