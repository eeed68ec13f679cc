#include "kvctl/backup/backup_sets.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "common/os/file.h"
#include "common/os/owner.h"
#include "common/engine/shard/slot_table.h"
#include "kvctl/cli/field.h"
#include "kvctl/backup/s3/s3_client.h"
#include "storaged/backup/backup_order.h"

#define RECORD_BYTES_MAX (1u << 20)
/* Of a backup's path in a record, and of the part of a path under the root. */
#define RELATIVE_BYTES_MAX 100

enum status
backup_sets_list(const struct backup_sets *sets, const char *directory,
    struct name_list *out, struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct s3_listing listing;

	*out = (struct name_list){0};
	if (sets->client == NULL) {
		path_join(path, sets->root, directory);
		return access(path, F_OK) != 0 && errno == ENOENT
		    ? STATUS_OK
		    : name_list_read(path, out, err);
	}
	snprintf(path, sizeof(path), "%s%s", directory,
	    directory[0] != '\0' ? "/" : "");
	if (s3_list(sets->client, path, S3_ONE_LEVEL, &listing, err) !=
	    STATUS_OK)
		return err->code;
	out->names = mem_new_array(listing.count + 1, sizeof(*out->names));
	for (; out->count < listing.count; out->count++) {
		char *name = mem_dup_string(listing.objects[out->count].key);

		name[strcspn(name, "/")] = '\0';
		out->names[out->count] = name;
	}
	s3_listing_deinit(&listing);
	return STATUS_OK;
}

static void
add_name(struct backup_list *list, const char *name)
{
	struct backup set = {.made_s = backup_order_name_time(name)};

	set.order = set.made_s;
	memcpy(set.name, name, sizeof(set.name));
	list->backups =
	    array_grow(list->backups, (uint32_t)list->count, sizeof(set));
	list->backups[list->count++] = set;
}

enum status
backup_sets_refresh(struct backup_sets *sets, struct error *err)
{
	struct name_list names;

	backup_list_deinit(&sets->list);
	sets->list = (struct backup_list){0};
	if (backup_sets_list(sets, BACKUP_SETS_NAME, &names, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < names.count; i++)
		if (backup_is_name(names.names[i]))
			add_name(&sets->list, names.names[i]);
	name_list_deinit(&names);
	return STATUS_OK;
}

enum status
backup_sets_open(const char *root, uint64_t timeout_ms, struct backup_sets *out,
    struct error *err)
{
	size_t size;

	*out = (struct backup_sets){0};
	if (root[0] == '\0' || strcmp(root, "-") == 0 ||
	    strlen(root) > BACKUP_FOLDER_BYTES_MAX - RELATIVE_BYTES_MAX)
		return error_set(err, STATUS_INVALID,
		    "the backups of a deployment need a directory or an s3:// "
		    "URL, of at most %d bytes",
		    (int)(BACKUP_FOLDER_BYTES_MAX - RELATIVE_BYTES_MAX));
	if (s3_is_url(root) &&
	    s3_client_open(root, timeout_ms, &out->client, err) != STATUS_OK)
		return err->code;
	size = (size_t)snprintf(out->root, sizeof(out->root), "%s",
	    out->client != NULL ? s3_client_url(out->client) : root);
	while (size > 1 && out->root[size - 1] == '/')
		out->root[--size] = '\0';
	return backup_sets_refresh(out, err);
}

void
backup_sets_close(struct backup_sets *sets)
{
	s3_client_close(sets->client);
	backup_list_deinit(&sets->list);
}

void
backup_sets_shard_path(
    const char *root, unsigned number, char out[PATH_BYTES_MAX])
{
	char name[sizeof(SHARD_DIRECTORY_PREFIX "4294967295")];

	snprintf(name, sizeof(name), SHARD_DIRECTORY_PREFIX "%u", number);
	path_join(out, root, name);
}

/* Writes the record's key in the bucket, or its path. */
static void
locate_record(
    const struct backup_sets *sets, const char *name, char out[PATH_BYTES_MAX])
{
	char directory[PATH_BYTES_MAX] = BACKUP_SETS_NAME;

	if (sets->client == NULL)
		path_join(directory, sets->root, BACKUP_SETS_NAME);
	path_join(out, directory, name);
}

static bool
has_valid_shards(const json_t *record)
{
	const json_t *shards = json_object_get(record, "shards");
	long long previous = 0;

	for (size_t i = 0; i < json_array_size(shards); i++) {
		const json_t *shard = json_array_get(shards, i);
		const char *path = field_text(shard, "backup");
		long long number = field_number(shard, "shard");

		if (number <= previous || number > SHARD_NUMBER_MAX ||
		    path[0] == '\0' || strlen(path) >= RELATIVE_BYTES_MAX ||
		    strchr(path, '.') != NULL)
			return false;
		previous = number;
	}
	return previous > 0;
}

enum status
backup_sets_read(const struct backup_sets *sets, const char *name, json_t **out,
    struct error *err)
{
	char path[PATH_BYTES_MAX];
	struct buffer text = {0};
	enum status status;

	locate_record(sets, name, path);
	status = sets->client != NULL
	    ? s3_get(sets->client, path, RECORD_BYTES_MAX, &text, err)
	    : file_read_whole(
		  file_system_real(), path, RECORD_BYTES_MAX, &text, err);
	*out = status == STATUS_OK ? field_parse(buffer_slice(&text)) : NULL;
	buffer_deinit(&text);
	if (status != STATUS_OK)
		return status;
	if (field_number(*out, "version") > BACKUP_SET_VERSION)
		return error_set(err, STATUS_VERSION,
		    "%.150s was written by a later release", path);
	return has_valid_shards(*out)
	    ? STATUS_OK
	    : error_set(err, STATUS_CORRUPT, "%.150s is damaged", path);
}

static enum status
write_file(
    const char *root, const char *path, struct slice text, struct error *err)
{
	struct file_system *fs = file_system_real();
	char directory[PATH_BYTES_MAX];

	path_join(directory, root, BACKUP_SETS_NAME);
	if (directory_create(fs, directory, 0750, err) != STATUS_OK ||
	    owner_give(directory, NULL, err) != STATUS_OK ||
	    directory_sync(fs, root, err) != STATUS_OK ||
	    file_replace(fs, path, text, err) != STATUS_OK)
		return err->code;
	return owner_give(path, NULL, err);
}

enum status
backup_sets_add(struct backup_sets *sets, const char *name,
    const json_t *record, struct error *err)
{
	char *text = json_dumps(record, JSON_COMPACT);
	char path[PATH_BYTES_MAX];
	struct s3_payload payload;
	enum status status;

	locate_record(sets, name, path);
	s3_payload_of_bytes(slice_of_string(text), &payload);
	status = sets->client != NULL
	    ? s3_put(sets->client, path, &payload, err)
	    : write_file(sets->root, path, slice_of_string(text), err);
	free(text);
	if (status == STATUS_OK)
		add_name(&sets->list, name);
	return status;
}

enum status
backup_sets_remove(
    const struct backup_sets *sets, const char *name, struct error *err)
{
	char path[PATH_BYTES_MAX];

	locate_record(sets, name, path);
	return sets->client != NULL
	    ? s3_delete(sets->client, path, err)
	    : path_remove(file_system_real(), path, err);
}
