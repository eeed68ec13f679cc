/*
 * scan_fences - keeps the keys that import --scan writes read-only for clients
 * (common/engine/command/fence.h).
 *
 * The fences name their source, so that several scans can fill one store at the
 * same time, and each run finds those of an interrupted one.
 */
#ifndef KVCTL_MIGRATE_IMPORT_SCAN_FENCES_H
#define KVCTL_MIGRATE_IMPORT_SCAN_FENCES_H

#include "common/engine/command/fence.h"

struct target_set;

/* Zeroed, except for the first two fields. */
struct scan_fences {
	struct target_set *targets;
	struct fence pattern; /* all but the databases */
	bool is_raised; /* this run may have stored some */
	bool is_inherited; /* an earlier run has left some */
};

/* Fences the databases for which `is_target`, of DATABASE_MAX + 1, is set. */
enum status scan_fences_raise(struct scan_fences *fences, const bool *is_target,
    struct error *err) MUST_CHECK;

/* Returns true if a target has a fence of this source; false on an error. */
bool scan_fences_exist(const struct scan_fences *fences);

/* Removes all fences of this source, also those of earlier runs. */
enum status
scan_fences_remove(struct scan_fences *fences, struct error *err) MUST_CHECK;

#endif
