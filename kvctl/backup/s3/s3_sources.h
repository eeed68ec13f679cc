/*
 * s3_sources - finds the source of credentials that the operator has set up.
 *
 * docs/backups/reference.md lists the sources in their order. The
 * first one that is configured is used, and its failure is not hidden by a
 * later one.
 *
 * Failure  As in s3_issuers.h.
 * Threads  Any.
 */
#ifndef KVCTL_BACKUP_S3_S3_SOURCES_H
#define KVCTL_BACKUP_S3_S3_SOURCES_H

#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_link.h"
#include "kvctl/backup/s3/s3_settings.h"

struct s3_source;

/*
 * Obtains credentials from `*source`. If that is NULL, tries all sources, and
 * on success sets it.
 */
enum status s3_sources_read(const struct s3_settings *settings,
    const struct s3_link *link, const struct s3_source **source,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

#endif
