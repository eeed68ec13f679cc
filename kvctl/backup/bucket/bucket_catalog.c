#include "kvctl/backup/bucket/bucket_catalog.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/array.h"
#include "common/base/mem.h"
#include "kvctl/backup/bucket/bucket_layout.h"
#include "storaged/backup/backup_order.h"

struct entry {
	struct backup backup;
	struct bucket_index index;
	struct error error;
	uint64_t uploaded_s;
	uint64_t stored_bytes;
	bool is_cold;
};

struct entries {
	struct entry *entries;
	size_t count;
};

static enum status
list_store(struct s3_client *client, const uint8_t *store_id,
    struct entries *found, struct error *err)
{
	char prefix[S3_KEY_BYTES_MAX];
	struct s3_listing listing;

	bucket_key(prefix, store_id, BUCKET_BACKUPS, "");
	if (s3_list(client, prefix, S3_RECURSIVE, &listing, err) != STATUS_OK)
		return err->code;
	for (size_t i = 0; i < listing.count; i++) {
		const struct s3_object *object = &listing.objects[i];
		struct entry *entry;

		if (!backup_is_name(object->key))
			continue;
		found->entries =
		    array_grow(found->entries, found->count, sizeof(*entry));
		entry = &found->entries[found->count++];
		*entry = (struct entry){.uploaded_s = object->modified_s,
		    .stored_bytes = object->size,
		    .is_cold = s3_object_is_cold(object)};
		memcpy(entry->backup.name, object->key, BACKUP_NAME_BYTES);
		memcpy(entry->backup.store_id, store_id, STORE_ID_BYTES);
		entry->backup.made_s = backup_order_name_time(object->key);
	}
	s3_listing_deinit(&listing);
	return STATUS_OK;
}

static enum status
list_all_stores(
    struct s3_client *client, struct entries *found, struct error *err)
{
	struct s3_listing listing;
	enum status status = s3_list(client, "", S3_ONE_LEVEL, &listing, err);

	for (size_t i = 0; status == STATUS_OK && i < listing.count; i++) {
		char *key = listing.objects[i].key;
		uint8_t store_id[STORE_ID_BYTES];

		key[strcspn(key, "/")] = '\0';
		/* An object may have the name of the directory after it. */
		if (bucket_parse_store(key, store_id) &&
		    (i == 0 || strcmp(key, listing.objects[i - 1].key) != 0))
			status = list_store(client, store_id, found, err);
	}
	s3_listing_deinit(&listing);
	return status;
}

static enum status
decode_entry(struct slice bytes, struct entry *entry, struct error *err)
{
	const struct archive_backup *position = &entry->index.position;

	if (bucket_index_decode(bytes, &entry->index, err) != STATUS_OK)
		return err->code;
	if (strcmp(position->name, entry->backup.name) == 0 &&
	    memcmp(position->store_id, entry->backup.store_id,
		STORE_ID_BYTES) == 0)
		return STATUS_OK;
	bucket_index_deinit(&entry->index);
	return error_set(
	    err, STATUS_CORRUPT, "the index belongs to another backup");
}

/* An unreadable index does not keep the other backups from being used. */
static enum status
read_entry(
    void *context, struct s3_client *client, size_t at, struct error *err)
{
	struct entry *entry = (struct entry *)context + at;
	struct backup *backup = &entry->backup;
	char key[S3_KEY_BYTES_MAX];
	struct buffer bytes = {0};
	enum status status;

	bucket_key(key, backup->store_id, BUCKET_BACKUPS, backup->name);
	status = s3_get(client, key, BUCKET_INDEX_BYTES_MAX, &bytes, err);
	if (status == STATUS_OK &&
	    decode_entry(buffer_slice(&bytes), entry, err) != STATUS_OK)
		status = error_wrap(err, "%s/%s", s3_client_url(client), key);
	buffer_deinit(&bytes);
	backup->order =
	    status == STATUS_OK ? entry->index.order : backup->made_s;
	backup->is_stale = bucket_index_is_stale(&entry->index);
	if (status != STATUS_CORRUPT && status != STATUS_VERSION &&
	    status != STATUS_NOT_FOUND &&
	    !(status == STATUS_INVALID && entry->is_cold))
		return status;
	(void)error_copy(&entry->error, err);
	memcpy(entry->index.position.name, backup->name, BACKUP_NAME_BYTES);
	memcpy(
	    entry->index.position.store_id, backup->store_id, STORE_ID_BYTES);
	return STATUS_OK;
}

static int
compare_entries(const void *one, const void *other)
{
	return backup_order_compare(&((const struct entry *)one)->backup,
	    &((const struct entry *)other)->backup);
}

static void
fill_catalog(struct entries *found, struct bucket_catalog *out)
{
	size_t room = found->count + 1;

	if (found->count > 0)
		qsort(found->entries, found->count, sizeof(*found->entries),
		    compare_entries);
	*out = (struct bucket_catalog){
	    .list.backups = mem_new_array(room, sizeof(struct backup)),
	    .indexes = mem_new_array(room, sizeof(*out->indexes)),
	    .errors = mem_new_array(room, sizeof(*out->errors)),
	    .uploaded_s = mem_new_array(room, sizeof(*out->uploaded_s)),
	    .stored_bytes = mem_new_array(room, sizeof(*out->stored_bytes)),
	};
	for (size_t i = 0; i < found->count; i++) {
		const struct entry *entry = &found->entries[i];
		size_t at = out->list.count;

		/* The backup was pruned after the listing. */
		if (entry->error.code == STATUS_NOT_FOUND)
			continue;
		out->list.backups[at] = entry->backup;
		out->indexes[at] = entry->index;
		out->errors[at] = entry->error;
		out->uploaded_s[at] = entry->uploaded_s;
		out->stored_bytes[at] = entry->stored_bytes;
		out->list.count++;
	}
}

enum status
bucket_catalog_read(struct s3_client *client, const uint8_t *store_id,
    struct bucket_catalog *out, struct error *err)
{
	struct entries found = {0};
	enum status status = store_id != NULL
	    ? list_store(client, store_id, &found, err)
	    : list_all_stores(client, &found, err);

	if (status == STATUS_OK)
		status = s3_parallel(
		    client, found.count, read_entry, found.entries, err);
	fill_catalog(&found, out);
	mem_free(found.entries);
	if (status != STATUS_OK)
		bucket_catalog_deinit(out);
	return status;
}

void
bucket_catalog_deinit(struct bucket_catalog *catalog)
{
	for (size_t i = 0; i < catalog->list.count; i++)
		bucket_index_deinit(&catalog->indexes[i]);
	backup_list_deinit(&catalog->list);
	mem_free(catalog->indexes);
	mem_free(catalog->errors);
	mem_free(catalog->uploaded_s);
	mem_free(catalog->stored_bytes);
	*catalog = (struct bucket_catalog){0};
}

static bool
is_shared(const struct bucket_catalog *catalog, size_t at, const char *name)
{
	const struct backup *backups = catalog->list.backups;

	for (size_t i = 0; i < catalog->list.count; i++)
		if (i != at &&
		    memcmp(backups[i].store_id, backups[at].store_id,
			STORE_ID_BYTES) == 0 &&
		    bucket_index_has(&catalog->indexes[i], name))
			return true;
	return false;
}

struct backup_size
bucket_catalog_measure(const struct bucket_catalog *catalog, size_t at)
{
	const struct bucket_index *index = &catalog->indexes[at];
	struct backup_size size = bucket_index_measure(index);

	for (size_t i = 0; i < index->file_count; i++) {
		const struct bucket_file *file = &index->files[i];

		for (size_t k = 0; k < file->part_count; k++) {
			char name[BUCKET_PART_NAME_BYTES];

			bucket_part_name(file, &file->parts[k], name);
			if (!is_shared(catalog, at, name))
				size.own_bytes += file->parts[k].size;
		}
	}
	return size;
}

enum status
bucket_catalog_list_files(struct s3_client *client, const uint8_t *store_id,
    struct s3_listing *out, struct error *err)
{
	char prefix[S3_KEY_BYTES_MAX];

	bucket_key(prefix, store_id, BUCKET_FILES, "");
	return s3_list(client, prefix, S3_RECURSIVE, out, err);
}

enum status
bucket_catalog_check_files(const struct bucket_index *index,
    const struct s3_listing *files, struct error *err)
{
	for (size_t i = 0; i < index->file_count; i++)
		if (bucket_parts_check(&index->files[i], files, err) !=
		    STATUS_OK)
			return err->code;
	return STATUS_OK;
}
