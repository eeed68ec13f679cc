/*
 * s3_refusal - turns an HTTP error into a status, and a message with its cause.
 *
 * Threads  Pure.
 */
#ifndef KVCTL_BACKUP_S3_S3_REFUSAL_H
#define KVCTL_BACKUP_S3_S3_REFUSAL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"

struct s3_credentials;
struct s3_location;
struct s3_response;

/*
 * Returns STATUS_UNAVAILABLE if a retry may succeed, STATUS_NOT_FOUND for a
 * missing object, STATUS_CONFLICT if a policy or a lock may forbid the request,
 * and otherwise STATUS_INVALID. `now_s` is this host's clock.
 * `*is_unauthenticated` says whether other credentials might be accepted.
 */
enum status s3_refusal_explain(const struct s3_response *response,
    const struct s3_location *location,
    const struct s3_credentials *credentials, uint64_t now_s,
    bool *is_unauthenticated, struct error *err);

#endif
