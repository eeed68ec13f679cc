/*
 * backup_keys - `kvctl backup list --keys`: how many objects of a prefix need
 * each encryption key.
 */
#ifndef KVCTL_BACKUP_BACKUP_KEYS_H
#define KVCTL_BACKUP_BACKUP_KEYS_H

#include "kvctl/cli/kvctl.h"

enum exit_code backup_keys_list(const struct kvctl *kvctl);

#endif
