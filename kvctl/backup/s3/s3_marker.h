/*
 * s3_marker - the objects that tie a prefix to its encryption keys (FORMAT.md).
 *
 * Failure  As in s3_client.h.
 */
#ifndef KVCTL_BACKUP_S3_S3_MARKER_H
#define KVCTL_BACKUP_S3_S3_MARKER_H

#include "kvctl/backup/s3/s3_client.h"

/*
 * Call before a PUT. INVALID: the prefix is encrypted, and the client has none
 * of its keys. Marks the prefix as encrypted if the client has a key.
 */
enum status
s3_marker_check(struct s3_client *client, struct error *err) MUST_CHECK;

#endif
