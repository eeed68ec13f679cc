/*
 * s3_sign - writes the head of an HTTP request, with AWS Signature Version 4.
 *
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_S3_S3_SIGN_H
#define KVCTL_BACKUP_S3_S3_SIGN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"

#define S3_FIELDS_MAX 8

struct s3_credentials;
struct s3_server;

/* A query parameter or a header. A NULL name ends a list. */
struct s3_field {
	const char *name;
	const char *value;
};

/* Nothing is percent-encoded yet, and the lists may be in any order. */
struct s3_head {
	const char *method;
	const struct s3_server *server;
	const char *path;
	struct s3_field query[S3_FIELDS_MAX];
	struct s3_field headers[S3_FIELDS_MAX]; /* with lower-case names */
	const char *payload_sha256;
	const char *region;
	const char *service; /* NULL: the object storage */
	uint64_t time_s; /* since 1970 */
	/* Sign in Google's dialect: it refuses x-amz beside x-goog headers. */
	bool is_google;
};

/*
 * Appends the request line, the headers and the empty line. Adds host,
 * x-amz-content-sha256, x-amz-date, the session token and authorization. A
 * bearer token needs no signature, and none of the x-amz headers.
 */
void s3_sign(const struct s3_head *head,
    const struct s3_credentials *credentials, struct buffer *out);

#endif
