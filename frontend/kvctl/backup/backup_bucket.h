/*
 * backup_bucket - kvctl backup create, list, verify and prune, where the first
 * word is an s3:// URL.
 */
#ifndef FRONTEND_KVCTL_BACKUP_BACKUP_BUCKET_H
#define FRONTEND_KVCTL_BACKUP_BACKUP_BUCKET_H

#include <stdint.h>

#include "frontend/kvctl/cli/kvctl.h"

struct backup_retention;
struct backup_source;

/* A signal cancels the upload, so that the caller removes the checkpoint. */
enum status
backup_bucket_create(const struct kvctl *kvctl, struct backup_source *source,
    uint64_t bytes_per_s, struct error *err) MUST_CHECK;

enum exit_code backup_bucket_list(const struct kvctl *kvctl);
enum exit_code backup_bucket_verify(const struct kvctl *kvctl);
enum exit_code backup_bucket_prune(
    const struct kvctl *kvctl, const struct backup_retention *retention);

#endif
