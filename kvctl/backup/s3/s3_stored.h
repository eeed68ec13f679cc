/*
 * s3_stored - PUT and GET of an object's bytes as the bucket stores them. Only
 * the layer that encrypts uses these. s3_client.c has them.
 *
 * Failure  As in s3_client.h.
 */
#ifndef KVCTL_BACKUP_S3_S3_STORED_H
#define KVCTL_BACKUP_S3_S3_STORED_H

#include "kvctl/backup/s3/s3_sink.h"

struct s3_client;

/* Borrowed until s3_client_close(). */
struct s3_encryption *s3_client_encryption(const struct s3_client *client);

/* CONFLICT: any refusal that a policy or a lock may have caused. */
enum status s3_put_stored(struct s3_client *client, const char *key,
    const struct s3_payload *payload, struct error *err) MUST_CHECK;

/* Continues after the bytes that the sink holds. */
enum status s3_get_stored(struct s3_client *client, const char *key,
    struct s3_sink *sink, struct error *err) MUST_CHECK;

#endif
