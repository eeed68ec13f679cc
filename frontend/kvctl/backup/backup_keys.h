/*
 * backup_keys - `kvctl backup list --keys`: how many objects of a prefix need
 * each encryption key.
 */
#ifndef FRONTEND_KVCTL_BACKUP_BACKUP_KEYS_H
#define FRONTEND_KVCTL_BACKUP_BACKUP_KEYS_H

#include "frontend/kvctl/cli/kvctl.h"

enum exit_code backup_keys_list(const struct kvctl *kvctl);

#endif
