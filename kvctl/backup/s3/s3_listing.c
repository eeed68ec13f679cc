#include "kvctl/backup/s3/s3_listing.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/array.h"
#include "common/base/mem.h"

/* Amazon's GLACIER_IR and Google's ARCHIVE can be read at once. */
bool
s3_object_is_cold(const struct s3_object *object)
{
	return strcasecmp(object->storage_class, "GLACIER") == 0 ||
	    strcasecmp(object->storage_class, "DEEP_ARCHIVE") == 0;
}

void
s3_listing_add(struct s3_listing *listing, const char *key, uint64_t size,
    uint64_t modified_s)
{
	listing->objects = array_grow(
	    listing->objects, listing->count, sizeof(*listing->objects));
	listing->objects[listing->count++] = (struct s3_object){
	    .key = mem_dup_string(key), .size = size, .modified_s = modified_s};
}

static int
compare_key(const void *key, const void *object)
{
	return strcmp(key, ((const struct s3_object *)object)->key);
}

static int
compare_objects(const void *one, const void *other)
{
	return compare_key(((const struct s3_object *)one)->key, other);
}

void
s3_listing_sort(struct s3_listing *listing)
{
	struct s3_object *objects = listing->objects;
	size_t kept = 1;

	if (listing->count == 0)
		return;
	qsort(objects, listing->count, sizeof(*objects), compare_objects);
	for (size_t i = 1; i < listing->count; i++)
		if (compare_objects(&objects[kept - 1], &objects[i]) == 0)
			mem_free(objects[i].key);
		else
			objects[kept++] = objects[i];
	listing->count = kept;
}

void
s3_listing_narrow(
    struct s3_listing *listing, const char *after, size_t count_max)
{
	size_t kept = 0;

	for (size_t i = 0; i < listing->count; i++) {
		struct s3_object *object = &listing->objects[i];
		bool is_after = strcmp(object->key, after) > 0;

		listing->has_more |= is_after && kept == count_max;
		if (is_after && kept < count_max)
			listing->objects[kept++] = *object;
		else
			mem_free(object->key);
	}
	listing->count = kept;
}

const struct s3_object *
s3_listing_find(const struct s3_listing *listing, const char *key)
{
	return listing->count == 0
	    ? NULL
	    : bsearch(key, listing->objects, listing->count,
		  sizeof(*listing->objects), compare_key);
}

void
s3_listing_deinit(struct s3_listing *listing)
{
	for (size_t i = 0; i < listing->count; i++)
		mem_free(listing->objects[i].key);
	mem_free(listing->objects);
	*listing = (struct s3_listing){0};
}
