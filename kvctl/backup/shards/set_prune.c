#include "kvctl/backup/shards/set_prune.h"

#include <stdio.h>
#include <string.h>

#include "common/base/mem.h"
#include "common/base/text.h"
#include "common/os/clock.h"
#include "kvctl/backup/bucket/bucket_catalog.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/bucket_prune.h"
#include "kvctl/backup/restore/prune_verb.h"
#include "kvctl/backup/restore/restore_plan.h"
#include "kvctl/backup/restore/survey_read.h"
#include "kvctl/cli/field.h"
#include "kvctl/shard/slot_text.h"
#include "storaged/archive/archive_folder.h"

struct set_prune {
	const struct kvctl *kvctl;
	const struct backup_sets *sets;
	struct backup_list counted; /* the sets, for the retention */
	const char *oldest_set; /* of those that stay */
	json_t *newest; /* the shards in the newest record */
	json_t *dropped; /* the shards in all records that were removed */
};

/* ROOT/shard-N */
struct shard_place {
	unsigned number;
	char path[PATH_BYTES_MAX];
	struct s3_client *client; /* NULL for a directory */
	struct backup_list list;
};

static enum status
read_backups(struct shard_place *place, struct error *err)
{
	struct bucket_catalog catalog;

	backup_list_deinit(&place->list);
	if (place->client == NULL)
		return backup_list_read(place->path, &place->list, err);
	if (bucket_catalog_read(place->client, NULL, &catalog, err) !=
	    STATUS_OK)
		return err->code;
	place->list.count = catalog.list.count;
	place->list.backups =
	    mem_new_array(catalog.list.count + 1, sizeof(struct backup));
	memcpy(place->list.backups, catalog.list.backups,
	    catalog.list.count * sizeof(struct backup));
	bucket_catalog_deinit(&catalog);
	return STATUS_OK;
}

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
prune_by_count(const struct set_prune *run, const struct shard_place *place)
{
	size_t count = count_from(&place->list, run->oldest_set);
	struct arguments arguments = {0};
	const char *words[] = {place->path};
	struct kvctl prune = *run->kvctl;

	prune.arguments = &arguments;
	prune.words = words;
	return prune_verb_run(
	    &prune, &(struct backup_retention){.count = count > 0 ? count : 1});
}

static bool
has_shard(const json_t *shards, unsigned number)
{
	for (size_t i = 0; i < json_array_size(shards); i++)
		if (field_number(json_array_get(shards, i), "shard") == number)
			return true;
	return false;
}

/* Returns true if a removed set had the backup, and no other set can. */
static bool
is_dropped(const struct set_prune *run, const struct shard_place *place,
    const struct backup *backup)
{
	char key[S3_KEY_BYTES_MAX];
	char path[PATH_BYTES_MAX];

	if (backup->is_closed || strcmp(backup->name, run->oldest_set) >= 0)
		return false;
	bucket_key(key, backup->store_id, BUCKET_BACKUPS, backup->name);
	path_join(path, place->path + strlen(run->sets->root) + 1,
	    place->client != NULL ? key : backup->name);
	for (size_t i = 0; i < json_array_size(run->dropped); i++)
		if (field_is(json_array_get(run->dropped, i), "backup", path))
			return true;
	return false;
}

/* An archive may need the backup as the start of its moments. */
static enum status
remove_unless_archived(const struct set_prune *run,
    const struct shard_place *place, const struct backup *backup,
    struct error *err)
{
	const struct s3_list_range first = {.count_max = 1};
	char path[PATH_BYTES_MAX];
	struct s3_listing archive;
	bool has_archive;

	if (place->client == NULL) {
		path_join(path, place->path, ARCHIVE_NAME);
		if (path_exists(path))
			return STATUS_OK;
		if (backup_remove(place->path, backup, err) != STATUS_OK)
			return err->code;
		if (!run->kvctl->is_json)
			printf("removed %s\n", backup->name);
		return STATUS_OK;
	}
	bucket_key(path, backup->store_id, BUCKET_ARCHIVE, "");
	if (s3_list_range(place->client, path, &first, &archive, err) !=
	    STATUS_OK)
		return err->code;
	has_archive = archive.count > 0;
	s3_listing_deinit(&archive);
	return has_archive ? STATUS_OK
			   : bucket_prune_backup(place->client, backup,
				 run->kvctl->is_json, err);
}

/*
 * The count applies to each store, and so leaves a former leader's backups.
 * Only a record distinguishes those from the backups of other commands. A shard
 * that was removed keeps its last backup.
 */
static enum status
remove_dropped(
    const struct set_prune *run, struct shard_place *place, struct error *err)
{
	enum status status;

	if (!has_shard(run->newest, place->number))
		return STATUS_OK;
	status = read_backups(place, err);
	for (size_t i = 0; status == STATUS_OK && i < place->list.count; i++)
		if (is_dropped(run, place, &place->list.backups[i]))
			status = remove_unless_archived(
			    run, place, &place->list.backups[i], err);
	return status;
}

static enum exit_code
prune_shard(const struct set_prune *run, unsigned number)
{
	struct shard_place place = {.number = number};
	enum exit_code code = EXIT_DONE;
	struct error err;

	backup_sets_shard_path(run->sets->root, number, place.path);
	if ((run->sets->client != NULL &&
		s3_client_open(place.path, run->kvctl->timeout_ms,
		    &place.client, &err) != STATUS_OK) ||
	    read_backups(&place, &err) != STATUS_OK) {
		code = kvctl_refuse(&err);
	} else if (count_from(&place.list, run->oldest_set) <
	    place.list.count) {
		code = prune_by_count(run, &place);
		if (code == EXIT_DONE &&
		    remove_dropped(run, &place, &err) != STATUS_OK)
			code = kvctl_refuse(&err);
	}
	backup_list_deinit(&place.list);
	s3_client_close(place.client);
	return code;
}

/* An unreadable record adds none, and is no reason to keep its set. */
static enum status
add_shards(const struct backup_sets *sets, const char *name, json_t *shards,
    struct error *err)
{
	json_t *record;
	enum status status = backup_sets_read(sets, name, &record, err);

	if (status == STATUS_OK)
		json_array_extend(shards, json_object_get(record, "shards"));
	json_decref(record);
	return status == STATUS_UNAVAILABLE || status == STATUS_TIMEOUT ||
		status == STATUS_SHUTDOWN
	    ? status
	    : STATUS_OK;
}

static enum status
remove_records(struct set_prune *run, const struct backup_retention *retention,
    struct error *err)
{
	uint64_t now_s = clock_wall_ms(&clock_system) / 1000;
	const struct backup_sets *sets = run->sets;
	const struct backup *set = run->counted.backups;

	if (add_shards(sets, backup_list_newest(&sets->list, NULL)->name,
		run->newest, err) != STATUS_OK)
		return err->code;
	for (; !backup_retention_keeps(retention, &run->counted, set, now_s);
	     set++)
		if (add_shards(sets, set->name, run->dropped, err) !=
			STATUS_OK ||
		    backup_sets_remove(sets, set->name, err) != STATUS_OK)
			return err->code;
	run->oldest_set = set->name;
	return STATUS_OK;
}

static bool
is_broken(const struct survey_set *set)
{
	for (size_t i = 0; i < set->shard_count; i++)
		if (set->shards[i].backup == NULL)
			return true;
	return set->problem.code != STATUS_OK;
}

/*
 * A set that has lost a backup, as after `prune --drop`, must not displace a
 * whole one. It counts as stale, and keeps its other backups until it expires.
 */
static void
count_sets(struct set_prune *run, const struct survey *survey)
{
	const struct backup_list *all = &run->sets->list;

	run->counted.backups = mem_new_array(all->count, sizeof(struct backup));
	for (size_t i = 0; i < all->count; i++) {
		struct backup *set =
		    &run->counted.backups[run->counted.count++];

		*set = all->backups[i];
		for (size_t k = 0; k < survey->set_count; k++)
			set->is_stale |=
			    strcmp(survey->sets[k].name, set->name) == 0 &&
			    is_broken(&survey->sets[k]);
	}
}

/* Refuses beside a drill, whose sets would displace production's. */
static enum status
examine_sets(struct set_prune *run, struct error *err)
{
	const struct survey_options options = {.url = run->sets->root,
	    .depth = SURVEY_SHARDS,
	    .timeout_ms = run->kvctl->timeout_ms};
	struct survey survey;
	enum status status = survey_read(&options, &survey, err);

	for (size_t i = 0; status == STATUS_OK && i < survey.set_count; i++)
		if (restore_plan_is_rival_set(&survey, &survey.sets[i]))
			status = error_set(err, STATUS_CONFLICT,
			    "backup %s is of another history; see kvctl backup "
			    "list %.80s/shard-1, "
			    "and remove one there with kvctl backup prune "
			    "--drop",
			    survey.sets[i].name, run->sets->root);
	if (status == STATUS_OK)
		count_sets(run, &survey);
	survey_close(&survey);
	return status;
}

enum exit_code
set_prune_run(const struct kvctl *kvctl, const struct backup_sets *sets,
    const struct backup_retention *retention)
{
	struct set_prune run = {.kvctl = kvctl,
	    .sets = sets,
	    .newest = json_array(),
	    .dropped = json_array()};
	enum exit_code code = EXIT_DONE;
	struct name_list names = {0};
	struct error err;

	/* The records go first, so that no set is left incomplete. */
	if (examine_sets(&run, &err) != STATUS_OK ||
	    remove_records(&run, retention, &err) != STATUS_OK ||
	    backup_sets_list(sets, "", &names, &err) != STATUS_OK)
		code = kvctl_refuse(&err);
	for (size_t i = 0; i < names.count; i++) {
		struct slice name = slice_of_string(names.names[i]);
		unsigned number;

		if (text_take(&name, SHARD_DIRECTORY_PREFIX) &&
		    slot_text_parse_shard(name, &number) &&
		    prune_shard(&run, number) != EXIT_DONE)
			code = EXIT_REFUSED;
	}
	name_list_deinit(&names);
	backup_list_deinit(&run.counted);
	json_decref(run.newest);
	json_decref(run.dropped);
	return code;
}
