/*
 * s3_object - the content of objects, on top of their stored bytes. It
 * implements s3_put() and the s3_get() family of s3_client.h, which encrypt and
 * decrypt if the client has a key.
 *
 * Failure  As in s3_client.h.
 */
#ifndef KVCTL_BACKUP_S3_S3_OBJECT_H
#define KVCTL_BACKUP_S3_S3_OBJECT_H

#include "kvctl/backup/s3/s3_client.h"

/*
 * Downloads an object, but stores nothing. CORRUPT: it has other content, or
 * s3_confirm_sse() does not confirm it.
 */
enum status s3_compare(struct s3_client *client, const char *key,
    const struct s3_payload *payload, struct error *err) MUST_CHECK;

#endif
