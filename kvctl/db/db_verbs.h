/*
 * db_verbs - kvctl db check, for the verbs that end with such a check.
 */
#ifndef KVCTL_DB_DB_VERBS_H
#define KVCTL_DB_DB_VERBS_H

#include "kvctl/cli/kvctl.h"
#include "storaged/inspect/db_check.h"

/* Checks the data directory at `path`, and prints the report. */
enum exit_code db_verbs_check(
    const struct kvctl *kvctl, const char *path, enum db_check_depth depth);

#endif
