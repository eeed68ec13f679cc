/*
 * s3_listing - the objects under a prefix.
 *
 * Ownership  A listing owns its keys. A zeroed listing is empty.
 */
#ifndef KVCTL_BACKUP_S3_S3_LISTING_H
#define KVCTL_BACKUP_S3_S3_LISTING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct s3_object {
	char *key; /* without the listed prefix; a directory ends with "/" */
	uint64_t size;
	uint64_t modified_s; /* since 1970, by the server's clock; 0: unknown */
	char storage_class[24]; /* printable; "": unknown */
	bool is_reserved; /* set by an upload: neither reuse nor replace it */
};

struct s3_listing {
	struct s3_object *objects;
	size_t count;
	uint64_t now_s; /* the server's clock during the listing; 0: unknown */
	bool has_more; /* the maximum was reached, so more may follow */
};

/* Returns true if the object's storage class cannot be read at once. */
bool s3_object_is_cold(const struct s3_object *object);

/* Copies the key. */
void s3_listing_add(struct s3_listing *listing, const char *key, uint64_t size,
    uint64_t modified_s);

/* Sorts by key, and removes duplicates. */
void s3_listing_sort(struct s3_listing *listing);

/*
 * Keeps only the first `count_max` objects of a sorted listing whose keys are
 * greater than `after`.
 */
void s3_listing_narrow(
    struct s3_listing *listing, const char *after, size_t count_max);

/* Searches a sorted listing. Returns NULL if it lacks the key. */
const struct s3_object *
s3_listing_find(const struct s3_listing *listing, const char *key);

void s3_listing_deinit(struct s3_listing *listing);

#endif
