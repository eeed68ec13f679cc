/*
 * s3_request - repeats the attempts of a request, with current credentials.
 *
 * Failure  As in s3_attempt.h.
 * Threads  A channel belongs to one thread.
 */
#ifndef KVCTL_BACKUP_S3_S3_REQUEST_H
#define KVCTL_BACKUP_S3_S3_REQUEST_H

#include "kvctl/backup/s3/s3_attempt.h"

enum status s3_request_run(struct s3_channel *channel,
    struct s3_request *request, struct error *err) MUST_CHECK;

#endif
