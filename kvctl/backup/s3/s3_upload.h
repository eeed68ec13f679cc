/*
 * s3_upload - uploads an object's content, and encrypts it if asked to.
 *
 * Failure  As in s3_client.h.
 */
#ifndef KVCTL_BACKUP_S3_S3_UPLOAD_H
#define KVCTL_BACKUP_S3_S3_UPLOAD_H

#include "kvctl/backup/s3/s3_client.h"

/* s3_put() without the check of the prefix's markers. */
enum status s3_upload_run(struct s3_client *client, const char *key,
    const struct s3_payload *payload, bool is_encrypted,
    struct error *err) MUST_CHECK;

#endif
