/*
 * bucket_parts - a file of a backup, and the objects that hold it (FORMAT.md).
 *
 * Each object is a range of the file, and its name says which. So a listing
 * shows how much of a file the bucket has, and no key gets different content.
 *
 * Ownership  A file owns its parts.
 * Threads    Pure.
 */
#ifndef KVCTL_BACKUP_BUCKET_BUCKET_PARTS_H
#define KVCTL_BACKUP_BUCKET_BUCKET_PARTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "kvctl/backup/s3/s3_client.h"

#define BUCKET_PATH_BYTES_MAX 100
/* A file's name, and three numbers of up to 20 digits, each after a dot. */
#define BUCKET_PART_NAME_BYTES (S3_SHA256_TEXT_BYTES + 3 * 21)

struct bucket_part {
	uint64_t offset;
	uint64_t size;
	uint64_t copy; /* more than 0 if earlier copies could not be used */
};

struct bucket_file {
	char path[BUCKET_PATH_BYTES_MAX]; /* relative to the data directory */
	char sha256[S3_SHA256_TEXT_BYTES];
	char name[S3_SHA256_TEXT_BYTES]; /* s3_content_name() of the hash */
	uint64_t size;
	struct bucket_part *parts; /* in order, without gaps */
	size_t part_count;
};

/* Appends the part, which begins where the previous one ends. */
void bucket_parts_add(struct bucket_file *file, const struct bucket_part *part);

/* Returns true if the file is one object that has just the file's name. */
bool bucket_parts_is_plain(const struct bucket_file *file);

/* Writes the name within files/, or the whole key. */
void bucket_part_name(const struct bucket_file *file,
    const struct bucket_part *part, char out[BUCKET_PART_NAME_BYTES]);
void bucket_part_key(char out[S3_KEY_BYTES_MAX], const uint8_t *store_id,
    const struct bucket_file *file, const struct bucket_part *part);

/* Writes the key of the part's damage flag. */
void bucket_part_flag_key(char out[S3_KEY_BYTES_MAX], const uint8_t *store_id,
    const struct bucket_file *file, const struct bucket_part *part);

/* Returns true if the listing of files/ has the part's damage flag. */
bool bucket_part_is_flagged(const struct bucket_file *file,
    const struct bucket_part *part, const struct s3_listing *listing);

/* Returns true if the name within files/ has the form of a part's name. */
bool bucket_part_is_name(const char *name);

/* Returns true if the object with that name is one of the file's parts. */
bool bucket_parts_has(const struct bucket_file *file, const char *name);

/* Returns the first of the file's `*count` parts and flags in the listing. */
const struct s3_object *
bucket_parts_find_objects(const struct bucket_file *file,
    const struct s3_listing *listing, size_t *count);

/*
 * Chooses the part at `offset`, given a listing of files/. Returns true if the
 * bucket has it. Otherwise it is a flagged part, or has at most `size_max`
 * bytes and ends where a part that the bucket has begins.
 */
bool bucket_parts_pick(const struct bucket_file *file,
    const struct s3_listing *listing, uint64_t offset, uint64_t size_max,
    struct bucket_part *out);

/*
 * STATUS_CORRUPT, naming the object, unless the listing shows that every part
 * can be downloaded, and has no damage flag.
 */
enum status bucket_parts_check(const struct bucket_file *file,
    const struct s3_listing *listing, struct error *err) MUST_CHECK;

#endif
