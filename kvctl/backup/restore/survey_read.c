#include "kvctl/backup/restore/survey_read.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/codec/integer.h"
#include "common/os/clock.h"
#include "common/os/file_tree.h"
#include "common/store/store_layout.h"
#include "common/store/store_mark.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "kvctl/backup/bucket/bucket_timelines.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/backup/restore/place_bucket.h"
#include "kvctl/backup/restore/place_local.h"
#include "kvctl/backup/restore/restore_store.h"
#include "kvctl/backup/restore/survey_sets.h"
#include "kvctl/backup/s3/s3_location.h"
#include "storaged/archive/archive_folder.h"
#include "storaged/backup/backup_check.h"

/* So that a URL such as "/" gets a quick refusal. */
#define FOLDERS_MAX 2000
#define LEVELS_MAX 8

static enum status
probe_continues(const struct branch *branch, const struct survey_backup *backup,
    bool *out, struct error *err)
{
	uint64_t instance_id = backup->provenance.instance_id;
	struct archive_backup position = backup->position;

	/* A restored copy's sequence has jumped past the timeline's end. */
	position.is_foreign = instance_id != 0 && branch->instance_id != 0 &&
	    instance_id != branch->instance_id;
	if (branch->remote != NULL)
		return place_bucket_continues(branch, &position, out, err);
	*out = archive_list_continues(
	    &branch->place->archive, branch->local, &position);
	return STATUS_OK;
}

/* Treats the end of the earlier archive as a backup, and compares that. */
static enum status
probe_takes_over(const struct branch *later, const struct branch *earlier,
    bool *out, struct error *err)
{
	struct survey_backup end = {0};
	struct record_summary last;

	if (earlier->local != NULL)
		last = place_local_last_write(earlier);
	else if (place_bucket_last_record(earlier, &last, err) != STATUS_OK)
		return err->code;
	*out = last.stamp_ms == 0;
	if (*out)
		return STATUS_OK;
	memcpy(end.position.name, later->timeline, BACKUP_NAME_BYTES);
	memcpy(end.position.store_id, earlier->store_id, STORE_ID_BYTES);
	end.position.sequence = end.position.applied_index = last.last_position;
	end.position.clock_ms = last.stamp_ms;
	return probe_continues(later, &end, out, err);
}

static uint64_t
probe_last_write_ms(const struct branch *branch)
{
	return branch->local != NULL ? place_local_last_write(branch).stamp_ms
				     : branch->last_write_ms;
}

static enum status
probe_reach(const struct branch *branch, const struct survey_backup *backup,
    struct bucket_reach *out, struct error *err)
{
	if (branch->remote != NULL)
		return place_bucket_reach(branch, backup, out, err);
	place_local_reach(branch, backup, out);
	return STATUS_OK;
}

static enum status
probe_check(
    const struct survey_backup *backup, struct error *loss, struct error *err)
{
	char path[PATH_BYTES_MAX];

	if (backup->place->bucket != NULL)
		return place_bucket_check(backup, loss, err);
	place_local_path(backup, path);
	loss->code = backup_check_present(path, loss);
	return STATUS_OK;
}

static const struct survey_probes probes = {
    .continues = probe_continues,
    .reach = probe_reach,
    .takes_over = probe_takes_over,
    .last_write_ms = probe_last_write_ms,
    .check = probe_check,
    .inspect = restore_store_inspect,
};

struct walk {
	const struct survey_options *options;
	struct survey *survey;
	struct s3_client *client; /* of the survey's URL; NULL: a directory */
	size_t folder_count;
};

/* A folder's contents, as inferred from its names. */
struct folder {
	struct name_list names; /* of its subfolders */
	bool has_backups; /* as directories */
	bool has_stores; /* in the layout of a bucket */
	bool has_shards;
	bool has_sets;
};

static void
add_name(struct name_list *list, struct slice name)
{
	list->names = array_grow(list->names, list->count, sizeof(char *));
	list->names[list->count] = mem_new(name.size + 1);
	text_copy(list->names[list->count++], name.size + 1, name);
}

static enum status
list_prefix(const struct walk *walk, const char *url, struct name_list *out,
    struct error *err)
{
	const char *relative = url + strlen(walk->survey->url);
	char prefix[PATH_BYTES_MAX] = "";
	struct s3_listing listing;

	if (relative[0] != '\0')
		snprintf(prefix, sizeof(prefix), "%s/", relative + 1);
	if (s3_list(walk->client, prefix, S3_ONE_LEVEL, &listing, err) !=
	    STATUS_OK)
		return err->code;
	for (size_t i = 0; i < listing.count; i++) {
		struct slice name = slice_of_string(listing.objects[i].key);

		if (text_take_suffix(&name, "/"))
			add_name(out, name);
	}
	s3_listing_deinit(&listing);
	return STATUS_OK;
}

static enum status
list_directory(const char *url, struct name_list *out, struct error *err)
{
	struct name_list names;

	if (name_list_read(url, &names, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < names.count; i++) {
		char path[PATH_BYTES_MAX];
		struct stat info;

		if (strlen(url) + strlen(names.names[i]) >=
			BACKUP_FOLDER_BYTES_MAX &&
		    !backup_is_name(names.names[i]))
			continue;
		path_join(path, url, names.names[i]);
		if (stat(path, &info) == 0 && S_ISDIR(info.st_mode))
			add_name(out, slice_of_string(names.names[i]));
	}
	name_list_deinit(&names);
	return STATUS_OK;
}

/* A timeline, or a directory for each day, has such a name too. */
static bool
is_backup_directory(const char *url, const char *name)
{
	char path[PATH_BYTES_MAX];

	if (!backup_is_name(name))
		return false;
	path_join(path, url, name);
	return store_has(path, STORE_IDENTITY_NAME) ||
	    store_has(path, STORE_ONLY_SHARD_NAME) ||
	    access(path, R_OK | X_OK) != 0;
}

static enum status
read_folder(const struct walk *walk, const char *url, struct folder *out,
    struct error *err)
{
	*out = (struct folder){0};
	if ((walk->client != NULL
		    ? list_prefix(walk, url, &out->names, err)
		    : list_directory(url, &out->names, err)) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < out->names.count; i++) {
		const char *name = out->names.names[i];
		uint8_t store_id[STORE_ID_BYTES];

		out->has_backups |=
		    walk->client == NULL && is_backup_directory(url, name);
		out->has_stores |= bucket_parse_store(name, store_id);
		out->has_shards |= survey_url_shard(name, NULL) != 0;
		out->has_sets |= strcmp(name, BACKUP_SETS_NAME) == 0;
	}
	return STATUS_OK;
}

static enum status
add_bucket(const struct walk *walk, const char *url, const uint8_t *store_id,
    struct error *err)
{
	struct survey *survey = walk->survey;
	size_t count = survey->place_count;
	struct s3_client *client;
	enum status status;

	if ((s3_is_url(url)
		    ? s3_client_open(
			  url, walk->options->timeout_ms, &client, err)
		    : s3_client_open_directory(url, &client, err)) != STATUS_OK)
		return err->code;
	status = place_bucket_add(
	    survey, client, store_id, walk->options->archive, err);
	if (survey->place_count > count)
		survey->places[count]->bucket->owns_client = true;
	else
		s3_client_close(client);
	return status;
}

/* Returns true for a subfolder that is part of a place, or is no place. */
static bool
has_own_content(const struct walk *walk, const struct folder *folder,
    const char *path, const char *name)
{
	uint8_t store_id[STORE_ID_BYTES];
	char below[PATH_BYTES_MAX];

	if (walk->client == NULL &&
	    (name[0] == '.' || path_ends_with(name, ".partial")))
		return true;
	if (bucket_parse_store(name, store_id)) {
		/* A prefix may itself look like a store's id. */
		for (size_t i = 0; i < walk->survey->branches.count; i++)
			if (memcmp(walk->survey->branches.branches[i]->store_id,
				store_id, STORE_ID_BYTES) == 0)
				return true;
	}
	path_join(below, path, name);
	if (walk->client == NULL && store_has(below, STORE_IDENTITY_NAME))
		return true;
	return (folder->has_backups &&
		   (backup_is_name(name) || strcmp(name, ARCHIVE_NAME) == 0)) ||
	    (folder->has_shards && strcmp(name, BACKUP_SETS_NAME) == 0);
}

static enum status walk_folder(
    struct walk *walk, const char *url, size_t level, struct error *err);

/*
 * A folder that denies access may have a rival or newer writes, so only a
 * listing continues. Backups at the URL itself do not depend on such folders.
 */
static enum status
skip_folder(const struct walk *walk, const char *url, struct error *err)
{
	(void)error_wrap(err, "cannot look into %.150s", url);
	if (walk->options->depth != SURVEY_ALL)
		return err->code;
	if (survey_has_own_place(walk->survey))
		kvctl_note("%s", err->text);
	else
		kvctl_shortfall("%s", err->text);
	return STATUS_OK;
}

static enum status
walk_subfolder(
    struct walk *walk, const char *url, size_t level, struct error *err)
{
	size_t count = walk->survey->place_count;
	enum status status;

	if (walk->client == NULL && access(url, R_OK | X_OK) != 0) {
		error_set(err, STATUS_IO, "%s", strerror(errno));
		/* A mount has lost+found, which only root may read. */
		return path_ends_with(url, "/lost+found")
		    ? STATUS_OK
		    : skip_folder(walk, url, err);
	}
	status = walk_folder(walk, url, level, err);
	if (status != STATUS_INVALID || walk->options->depth != SURVEY_ALL ||
	    walk->survey->place_count > count ||
	    walk->folder_count > FOLDERS_MAX)
		return status;
	return skip_folder(walk, url, err);
}

/* Other data beside the URL's own backups must not fail their listing. */
static enum status
stop_walk(const struct walk *walk, struct error *err)
{
	if (!survey_has_own_place(walk->survey))
		return error_set(err, STATUS_INVALID,
		    "%.150s has more than %d folders; name one that is closer "
		    "to the backups",
		    walk->survey->url, FOLDERS_MAX);
	if (walk->folder_count == FOLDERS_MAX + 1)
		kvctl_note("%s has more than %d folders, and the rest were not "
			   "searched for backups",
		    walk->survey->url, FOLDERS_MAX);
	return STATUS_OK;
}

static enum status
walk_below(struct walk *walk, const char *url, const struct folder *folder,
    bool only_shards, size_t level, struct error *err)
{
	for (size_t i = 0; level < LEVELS_MAX && i < folder->names.count; i++) {
		const char *name = folder->names.names[i];
		char below[PATH_BYTES_MAX];

		if (strlen(url) + strlen(name) >= BACKUP_FOLDER_BYTES_MAX ||
		    (only_shards && survey_url_shard(name, NULL) == 0) ||
		    has_own_content(walk, folder, url, name))
			continue;
		path_join(below, url, name);
		if (++walk->folder_count > FOLDERS_MAX)
			return stop_walk(walk, err);
		if (walk_subfolder(walk, below, level + 1, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

static enum status
walk_folder(struct walk *walk, const char *url, size_t level, struct error *err)
{
	enum survey_depth depth = level > 0 ? SURVEY_ALL : walk->options->depth;
	struct survey *survey = walk->survey;
	struct folder folder;
	enum status status = read_folder(walk, url, &folder, err);
	bool only_shards = depth == SURVEY_SHARDS && folder.has_shards;
	bool stays;

	if (status == STATUS_OK && folder.has_backups && !only_shards)
		status =
		    place_local_add(survey, url, walk->options->archive, err);
	if (status == STATUS_OK && folder.has_stores && !only_shards)
		status = add_bucket(walk, url, NULL, err);
	stays = depth == SURVEY_URL_ONLY ||
	    (depth != SURVEY_ALL && survey->place_count > 0);
	survey->has_unread_shards |= stays && folder.has_shards;
	if (status == STATUS_OK && !stays)
		status =
		    walk_below(walk, url, &folder, only_shards, level, err);
	if (status == STATUS_OK && !stays && folder.has_sets)
		status = survey_sets_add(
		    survey, url, walk->options->timeout_ms, err);
	name_list_deinit(&folder.names);
	return status;
}

/* Returns the last part of the path; "" if a URL has only its bucket. */
static char *
last_part(char *url)
{
	char *path = s3_is_url(url) ? url + strlen(S3_SCHEME) : url;
	char *slash = strrchr(path, '/');

	if (slash != NULL)
		return slash + 1;
	return path == url ? url : url + strlen(url);
}

static void
cut_last_part(char url[PATH_BYTES_MAX])
{
	char *last = last_part(url);

	if (last == url)
		snprintf(url, PATH_BYTES_MAX, ".");
	else
		last[last - 1 == url ? 0 : -1] = '\0';
}

/* Reads the store that ends the URL, if it is one. */
static enum status
read_store(struct walk *walk, struct error *err)
{
	uint8_t store_id[STORE_ID_BYTES];
	char url[PATH_BYTES_MAX];

	memcpy(url, walk->survey->url, sizeof(url));
	/* "backups" is also a likely prefix. */
	if (walk->survey->name[0] != '\0' &&
	    strcmp(last_part(url), "backups") == 0)
		cut_last_part(url);
	if (!bucket_parse_store(last_part(url), store_id))
		return STATUS_OK;
	cut_last_part(url);
	if (add_bucket(walk, url, store_id, err) != STATUS_OK)
		return err->code;
	if (walk->survey->place_count > 0) {
		memcpy(walk->survey->url, url, sizeof(url));
		walk->survey->is_of_one_store = true;
	}
	return STATUS_OK;
}

/*
 * Releases up to 0.6.0 record no instance. But the owner of a replicated log
 * ends with it (replicator/FORMAT.md), which links the members. A
 * shard's table is the better source, because it also covers recoveries.
 */
static void
link_old_member(struct branch *branch)
{
	struct journal_segment_header header = {0};
	const uint8_t *owner = header.store_id;

	if (branch->instance_id != 0 ||
	    survey_url_shard(branch->place->url, NULL) != 0)
		return;
	if (branch->local != NULL)
		owner = branch->local->origin.owner;
	else if (branch->remote != NULL && branch->remote->head.is_log)
		bucket_timeline_header(branch->remote, &header);
	if (memcmp(owner, branch->store_id, STORE_ID_BYTES) != 0)
		branch->instance_id = u64_load(owner + sizeof(uint64_t));
}

static enum status
read_url(struct walk *walk, struct error *err)
{
	struct survey *survey = walk->survey;
	enum status status = read_store(walk, err);

	if (status != STATUS_OK || survey->place_count > 0)
		return status;
	if (s3_is_url(survey->url))
		status = s3_client_open(
		    survey->url, walk->options->timeout_ms, &walk->client, err);
	if (status == STATUS_OK)
		status = walk_folder(walk, survey->url, 0, err);
	s3_client_close(walk->client);
	walk->client = NULL;
	for (size_t i = 0; i < survey->branches.count; i++)
		link_old_member(survey->branches.branches[i]);
	return status;
}

static enum status
set_url(struct survey *survey, const struct survey_options *options,
    struct error *err)
{
	struct s3_client *client = NULL;
	size_t size;

	if (backup_folder_check_path(options->url, err) != STATUS_OK ||
	    (s3_is_url(options->url) &&
		s3_client_open(options->url, options->timeout_ms, &client,
		    err) != STATUS_OK))
		return err->code;
	size = (size_t)snprintf(survey->url, sizeof(survey->url), "%s",
	    client != NULL ? s3_client_url(client) : options->url);
	s3_client_close(client);
	while (size > 1 && survey->url[size - 1] == '/')
		survey->url[--size] = '\0';
	return STATUS_OK;
}

/* A link such as "latest" may lead to a backup in a directory of backups. */
static bool
is_among_backups(char url[PATH_BYTES_MAX])
{
	char *real;

	if (backup_is_name(last_part(url)))
		return true;
	real = realpath(url, NULL);
	if (real != NULL && strlen(real) <= BACKUP_FOLDER_BYTES_MAX &&
	    backup_is_name(last_part(real)))
		snprintf(url, PATH_BYTES_MAX, "%s", real);
	free(real);
	return backup_is_name(last_part(url));
}

void
survey_begin(struct survey *out)
{
	*out = (struct survey){
	    .probes = &probes, .now_ms = clock_wall_ms(&clock_system)};
}

enum status
survey_read(
    const struct survey_options *options, struct survey *out, struct error *err)
{
	struct walk walk = {.options = options, .survey = out};
	bool is_local = !s3_is_url(options->url);
	bool is_store;
	struct stat info;

	survey_begin(out);
	if (set_url(out, options, err) != STATUS_OK)
		return err->code;
	is_store = is_local && store_has(out->url, STORE_IDENTITY_NAME);
	if (is_store && !(options->needs_archive && is_among_backups(out->url)))
		return place_local_add_store(out, out->url, err);
	if (!backup_is_name(last_part(out->url)))
		return read_url(&walk, err);
	/* A folder that is named after the date may look like a backup. */
	if (!is_store &&
	    (!is_local ||
		(stat(out->url, &info) == 0 && S_ISDIR(info.st_mode))) &&
	    read_url(&walk, err) != STATUS_OK)
		return err->code;
	if (out->place_count > 0 || out->set_count > 0)
		return STATUS_OK;
	memcpy(out->name, last_part(out->url), BACKUP_NAME_BYTES);
	cut_last_part(out->url);
	return read_url(&walk, err);
}

enum status
survey_refresh(struct survey *survey, struct error *err)
{
	survey->now_ms = clock_wall_ms(&clock_system);
	for (size_t i = 0; i < survey->branches.count; i++) {
		struct branch *branch = survey->branches.branches[i];

		if (branch->local != NULL)
			place_local_refresh(branch);
		if (branch->remote != NULL &&
		    place_bucket_refresh(branch, err) != STATUS_OK)
			return err->code;
	}
	return STATUS_OK;
}

enum status
survey_measure(const struct survey_backup *backup, struct backup_size *out,
    struct error *err)
{
	const struct place *place = backup->place;
	char path[PATH_BYTES_MAX];

	if (place->bucket != NULL) {
		*out = bucket_catalog_measure(
		    &place->bucket->catalog, (size_t)(backup - place->backups));
		return STATUS_OK;
	}
	place_local_path(backup, path);
	return backup_measure(path, out, err);
}

void
survey_close(struct survey *survey)
{
	for (size_t i = 0; i < survey->place_count; i++) {
		place_bucket_close(survey->places[i]->bucket);
		archive_list_deinit(&survey->places[i]->archive);
	}
	survey_deinit(survey);
}
