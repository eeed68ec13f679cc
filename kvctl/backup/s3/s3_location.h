/*
 * s3_location - the server, bucket and prefix that an s3:// URL refers to.
 *
 * Failure  STATUS_INVALID. A message does not quote a rejected URL, because it
 *          may contain a password.
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_S3_S3_LOCATION_H
#define KVCTL_BACKUP_S3_S3_LOCATION_H

#include "kvctl/backup/s3/s3_endpoint.h"
#include "kvctl/backup/s3/s3_server.h"

#define S3_SCHEME "s3://"
#define S3_BUCKET_BYTES_MAX 64
#define S3_PREFIX_BYTES_MAX 512
#define S3_REGION_BYTES_MAX 64

struct s3_location {
	char bucket[S3_BUCKET_BYTES_MAX];
	char prefix[S3_PREFIX_BYTES_MAX]; /* "", or ends with "/" */
	char region[S3_REGION_BYTES_MAX];
	struct s3_server server;
	/* The bucket's path, without a final slash; "" if the host names it. */
	char path[256 + S3_BUCKET_BYTES_MAX];
};

/*
 * `endpoint` has an http:// or https:// URL, which selects path-style
 * addresses. NULL or no URL stands for AWS. A NULL `region` is us-east-1.
 */
enum status
s3_location_parse(const char *url, const struct s3_endpoint *endpoint,
    const char *region, struct s3_location *out, struct error *err) MUST_CHECK;

/*
 * Gives an endpoint without a URL that of AWS's STS in the bucket's region. For
 * a signed request the bucket must then be at AWS too, because the keys may be
 * those of another server, such as MinIO.
 */
enum status s3_location_default_sts(const struct s3_location *location,
    bool is_signed, struct s3_endpoint *sts, struct error *err) MUST_CHECK;

#endif
