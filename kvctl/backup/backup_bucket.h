/*
 * backup_bucket - creates and verifies a backup in a bucket.
 */
#ifndef KVCTL_BACKUP_BACKUP_BUCKET_H
#define KVCTL_BACKUP_BACKUP_BUCKET_H

#include <stdint.h>

#include "kvctl/cli/kvctl.h"

struct backup_source;
struct bucket_index;
struct s3_client;

/* A signal cancels the upload, so that the caller removes the checkpoint. */
enum status
backup_bucket_create(const struct kvctl *kvctl, struct backup_source *source,
    uint64_t bytes_per_s, struct error *err) MUST_CHECK;

/* `problem` is OK, or says why the index is unreadable. */
enum exit_code backup_bucket_verify(const struct kvctl *kvctl,
    struct s3_client *client, const struct bucket_index *index,
    const struct error *problem, bool reads_archive);

#endif
