/*
 * import_redis - kvctl import redis://...: a running Redis comes over.
 */
#ifndef KVCTL_MIGRATE_IMPORT_IMPORT_REDIS_H
#define KVCTL_MIGRATE_IMPORT_IMPORT_REDIS_H

#include "kvctl/cli/kvctl.h"

enum exit_code kvctl_import_redis(const struct kvctl *kvctl, const char *url);

#endif
