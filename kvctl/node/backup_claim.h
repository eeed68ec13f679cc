/*
 * backup_claim - the words in which kvctl status and doctor say what a backup
 * target can restore, and when that was last checked.
 */
#ifndef KVCTL_NODE_BACKUP_CLAIM_H
#define KVCTL_NODE_BACKUP_CLAIM_H

#include <stdbool.h>

#include <jansson.h>

#define BACKUP_CLAIM_BYTES 160

/*
 * `target` is an element of backup_status_append_targets(). Returns false if it
 * can restore nothing.
 */
bool backup_claim_format(const json_t *target, char out[BACKUP_CLAIM_BYTES]);

#endif
