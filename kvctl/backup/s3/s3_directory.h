/*
 * s3_directory - reads a directory tree as the objects of a bucket. Each file
 * is an object, and its path below the root is its key. Links are followed.
 *
 * A copy need not preserve the times of files, so listings report none.
 *
 * Failure  As in s3_client.h, and STATUS_IO for what cannot be read.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_DIRECTORY_H
#define KVCTL_BACKUP_S3_S3_DIRECTORY_H

#include "kvctl/backup/s3/s3_client.h"
#include "kvctl/backup/s3/s3_link.h"
#include "kvctl/backup/s3/s3_sink.h"

/* As s3_get_stored(). Uses only the observer of the link. */
enum status
s3_directory_get(const char *root, const char *key, const struct s3_link *link,
    struct s3_sink *sink, struct error *err) MUST_CHECK;

/* As s3_list_range(). A directory that does not exist has no objects. */
enum status s3_directory_list(const char *root, const char *prefix,
    const struct s3_list_range *range, struct s3_listing *out,
    struct error *err) MUST_CHECK;

#endif
