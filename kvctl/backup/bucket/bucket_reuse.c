#include "kvctl/backup/bucket/bucket_reuse.h"

#include <string.h>

#include "kvctl/backup/bucket/bucket_layout.h"

static bool
is_in_backup(const struct bucket_catalog *catalog, const char *name)
{
	for (size_t i = 0; i < catalog->list.count; i++) {
		const struct bucket_index *index = &catalog->indexes[i];

		for (size_t at = 0; at < index->file_count; at++)
			if (bucket_parts_has(&index->files[at], name))
				return true;
	}
	return false;
}

static void
add_object(struct s3_listing *listing, const struct s3_object *object,
    bool is_reserved)
{
	struct s3_object *added;

	s3_listing_add(listing, object->key, object->size, object->modified_s);
	added = &listing->objects[listing->count - 1];
	memcpy(added->storage_class, object->storage_class,
	    sizeof(added->storage_class));
	added->is_reserved = is_reserved;
}

enum status
bucket_reuse_list(const struct bucket_reuse *reuse, struct s3_client *client,
    const struct bucket_file *file, struct s3_listing *out, struct error *err)
{
	size_t count;
	const struct s3_object *objects =
	    bucket_parts_find_objects(file, &reuse->files, &count);

	*out = (struct s3_listing){0};
	for (size_t i = 0; i < count; i++) {
		const struct s3_object *object = &objects[i];
		char key[S3_KEY_BYTES_MAX];
		bool is_confirmed = true;

		/* Damage flags and archived objects are never reused. */
		if (bucket_part_is_name(object->key) &&
		    !s3_object_is_cold(object)) {
			bucket_key(
			    key, reuse->store_id, BUCKET_FILES, object->key);
			if (s3_confirm_sse(client, key, object->size,
				&is_confirmed, err) != STATUS_OK)
				return err->code;
		}
		if (is_confirmed || is_in_backup(&reuse->catalog, object->key))
			add_object(out, object, !is_confirmed);
	}
	return STATUS_OK;
}
