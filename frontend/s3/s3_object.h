/*
 * s3_object - the content of objects, on top of their stored bytes. It
 * implements s3_put() and the s3_get() family of s3_client.h, which encrypt and
 * decrypt if the client has a key.
 *
 * Failure  As in s3_client.h.
 */
#ifndef FRONTEND_S3_S3_OBJECT_H
#define FRONTEND_S3_S3_OBJECT_H

#include "frontend/s3/s3_client.h"

/*
 * s3_put() without the check of the prefix. Only an object with fixed content
 * may be stored unencrypted by a client that has a key.
 */
enum status s3_object_put(struct s3_client *client, const char *key,
    const struct s3_payload *payload, bool is_encrypted,
    struct error *err) MUST_CHECK;

#endif
