#include "frontend/kvctl/shard_backup/set_prune.h"

#include <stdio.h>
#include <string.h>

#include "common/base/text.h"
#include "common/os/clock.h"
#include "frontend/kvctl/bucket/bucket_selection.h"
#include "frontend/kvctl/shard/slot_text.h"

/* A set's backups have its name, or that of a later second. */
static size_t
count_from(const struct backup_list *list, const char *oldest_set)
{
	size_t first = 0;

	while (first < list->count &&
	    strcmp(list->backups[first].name, oldest_set) < 0)
		first++;
	return list->count - first;
}

/*
 * Failed runs leave backups that are in no set. So the number to keep is not
 * that of the sets.
 */
static enum exit_code
prune_shard(const struct kvctl *kvctl, const struct backup_sets *sets,
    unsigned number, const char *oldest_set)
{
	struct bucket_selection found = {0};
	struct backup_list *list = &found.catalog.list;
	struct arguments arguments = {0};
	char keep[sizeof("18446744073709551615")];
	char path[PATH_BYTES_MAX];
	const char *words[] = {path};
	struct kvctl prune = *kvctl;
	struct error err;
	size_t count;
	bool has_older;

	backup_sets_shard_path(sets->root, number, path);
	if ((sets->client != NULL
		    ? bucket_selection_open(
			  path, kvctl->timeout_ms, &found, &err)
		    : backup_list_read(path, list, &err)) != STATUS_OK)
		return kvctl_refuse(&err);
	count = count_from(list, oldest_set);
	has_older = count < list->count;
	if (sets->client != NULL)
		bucket_selection_close(&found);
	else
		backup_list_deinit(list);
	snprintf(keep, sizeof(keep), "%zu", count > 0 ? count : 1);
	arguments.options[OPTION_KEEP] = keep;
	prune.arguments = &arguments;
	prune.words = words;
	return has_older ? kvctl_backup_prune(&prune) : EXIT_DONE;
}

enum exit_code
set_prune_run(const struct kvctl *kvctl, const struct backup_sets *sets,
    const struct backup_retention *retention)
{
	uint64_t now_s = clock_wall_ms(&clock_system) / 1000;
	const struct backup *oldest = sets->list.backups;
	enum exit_code code = EXIT_DONE;
	struct name_list names;
	struct error err;

	/* The records go first, so that no set is left incomplete. */
	for (; !backup_retention_keeps(retention, &sets->list, oldest, now_s);
	     oldest++)
		if (backup_sets_remove(sets, oldest->name, &err) != STATUS_OK)
			return kvctl_refuse(&err);
	if (backup_sets_list(sets, "", &names, &err) != STATUS_OK)
		return kvctl_refuse(&err);
	for (size_t i = 0; i < names.count; i++) {
		struct slice name = slice_of_string(names.names[i]);
		unsigned number;

		if (text_take(&name, SHARD_DIRECTORY_PREFIX) &&
		    slot_text_parse_shard(name, &number) &&
		    prune_shard(kvctl, sets, number, oldest->name) != EXIT_DONE)
			code = EXIT_REFUSED;
	}
	name_list_deinit(&names);
	return code;
}
