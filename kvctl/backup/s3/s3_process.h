/*
 * s3_process - runs the credential_process of a profile.
 *
 * No shell takes part, because the images have none. The program shares the
 * caller's standard error, so that it can prompt and explain its failures.
 *
 * Failure  INVALID, or TIMEOUT. No message quotes an argument or the output.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_PROCESS_H
#define KVCTL_BACKUP_S3_S3_PROCESS_H

#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_link.h"

/*
 * Appends the words of a command, each with a NUL. Quotes and backslashes work
 * as in a shell. Returns false if a quote is not closed.
 */
bool s3_process_split(struct slice command, struct buffer *out);

/* The link's observer can cancel the program. */
enum status s3_process_run(struct slice command, const struct s3_link *link,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

#endif
