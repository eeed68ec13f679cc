/*
 * damage_flag - an empty object that says that the object beside it is altered
 * (FORMAT.md, "Damage flags").
 *
 * Only kvctl backup verify reads every byte, and it may run on any machine. Its
 * flags bring the findings to the verbs that only list objects.
 */
#ifndef KVCTL_BACKUP_BUCKET_DAMAGE_FLAG_H
#define KVCTL_BACKUP_BUCKET_DAMAGE_FLAG_H

#include <stdbool.h>

#include "kvctl/backup/s3/s3_client.h"

/*
 * Writes or deletes the flag `key`. A failure is printed as a note. Does
 * nothing in a downloaded bucket, which is read-only.
 */
void damage_flag_set(struct s3_client *client, const char *key, bool is_set);

#endif
