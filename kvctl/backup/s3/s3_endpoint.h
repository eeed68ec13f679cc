/*
 * s3_endpoint - the URL that the operator has configured for S3 or for STS.
 *
 * The order is that of AWS's SDKs: the service's variable, AWS_ENDPOINT_URL,
 * and the profile.
 *
 * Failure  STATUS_INVALID. No message quotes a URL, which may have a password.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_ENDPOINT_H
#define KVCTL_BACKUP_S3_S3_ENDPOINT_H

#include "common/base/status.h"

#define S3_URL_BYTES_MAX 2048

struct s3_profile;

enum s3_service {
	S3_SERVICE_S3,
	S3_SERVICE_STS
};

struct s3_endpoint {
	char url[S3_URL_BYTES_MAX]; /* not validated; "": none is configured */
	const char *setting; /* where it is from, for messages */
};

/*
 * With a NULL `profile` only the variables count. Fails if the profile may have
 * an endpoint that cannot be read, because the default endpoint is Amazon's.
 */
enum status
s3_endpoint_find(enum s3_service service, const struct s3_profile *profile,
    struct s3_endpoint *out, struct error *err) MUST_CHECK;

#endif
