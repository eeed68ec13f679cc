/*
 * import_finish - kvctl import --finish without a source. It ends all imports
 * of a store that was restored from a backup made during them.
 */
#ifndef KVCTL_MIGRATE_IMPORT_IMPORT_FINISH_H
#define KVCTL_MIGRATE_IMPORT_IMPORT_FINISH_H

#include "kvctl/cli/kvctl.h"

enum exit_code import_finish_run(const struct kvctl *kvctl);

#endif
