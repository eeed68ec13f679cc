/*
 * s3_provider - a client's current credentials, renewed before they expire.
 *
 * Keys from variables and files are read again for each request. Issued
 * credentials are renewed after half their lifetime, but at most 15 minutes
 * before their end. While a renewal fails, the valid ones stay in use.
 *
 * Failure  As in s3_issuers.h. Once a source has worked, its failures count as
 *          temporary, and no other source is tried.
 * Threads  Any. One thread renews, and the others wait for it only if the
 *          credentials have expired.
 */
#ifndef KVCTL_BACKUP_S3_S3_PROVIDER_H
#define KVCTL_BACKUP_S3_S3_PROVIDER_H

#include "kvctl/backup/s3/s3_credentials.h"
#include "kvctl/backup/s3/s3_link.h"
#include "kvctl/backup/s3/s3_settings.h"

struct s3_provider;

/* Copies the settings, and reads no credentials yet. */
struct s3_provider *s3_provider_create(const struct s3_settings *settings);
void s3_provider_close(struct s3_provider *provider);

/* A renewal uses the link's timeout, certificates and observer. */
enum status
s3_provider_get(struct s3_provider *provider, const struct s3_link *link,
    struct s3_credentials *out, struct error *err) MUST_CHECK;

/* Treats credentials that a server has rejected as expired. */
void s3_provider_reject(
    struct s3_provider *provider, const struct s3_credentials *rejected);

#endif
