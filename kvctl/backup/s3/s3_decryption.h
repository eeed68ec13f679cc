/*
 * s3_decryption - downloads an object's content, and decrypts it if necessary.
 *
 * Failure  As in s3_client.h.
 */
#ifndef KVCTL_BACKUP_S3_S3_DECRYPTION_H
#define KVCTL_BACKUP_S3_S3_DECRYPTION_H

#include "kvctl/backup/s3/age/age_key.h"
#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/backup/s3/s3_sink.h"

#define S3_KEY_NONE AGE_KEYS_MAX /* the object is not encrypted */
#define S3_KEY_UNKNOWN (AGE_KEYS_MAX + 1) /* the client lacks its key */

/*
 * Continues after the content that the sink holds. Unless the sink has a
 * buffer, the content must have exactly the sink's maximum size.
 */
enum status s3_decryption_get(struct s3_client *client, const char *key,
    struct s3_sink *content, struct error *err) MUST_CHECK;

/*
 * Reads only an object's header, and sets *identity to the index of the first
 * of the client's keys that decrypts it, or to one of the two values above.
 */
enum status s3_decryption_find_key(struct s3_client *client, const char *key,
    size_t *identity, struct error *err) MUST_CHECK;

#endif
