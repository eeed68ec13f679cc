/*
 * s3_content - how the name and the listed size of an object relate to its
 * content, which may be encrypted.
 *
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_CONTENT_H
#define KVCTL_BACKUP_S3_S3_CONTENT_H

#include "kvctl/backup/s3/s3_client.h"

/*
 * Writes the name for an object whose content has this SHA-256. With encryption
 * the name does not reveal the hash, and changes with the keys.
 */
void s3_content_name(const struct s3_client *client, const char *sha256,
    char out[S3_SHA256_TEXT_BYTES]);

/* Returns true if the listed size fits a content of `size` bytes. */
bool s3_object_has_size(const struct s3_object *object, uint64_t size);

#endif
