/*
 * import_scan - kvctl import redis://... --scan: a Redis that allows no
 * replication is copied to a file, which is imported then.
 */
#ifndef KVCTL_MIGRATE_IMPORT_IMPORT_SCAN_H
#define KVCTL_MIGRATE_IMPORT_IMPORT_SCAN_H

#include <stdbool.h>

#include "common/os/path.h"
#include "kvctl/cli/kvctl.h"

struct import_scan {
	char path[PATH_BYTES_MAX]; /* of the copy */
	bool was_there; /* it is that of an import that was ended */
	bool is_part; /* the source is one of several masters of a cluster */
	char begun[32]; /* when; later changes may be missing */
};

/* DONE when the copy is there; else why not, after it has said so. */
enum exit_code import_scan_copy(
    const struct kvctl *kvctl, const char *url, struct import_scan *out);

/* All of it is imported: removes it, and says what may be missing. */
void import_scan_end(const struct import_scan *scan);

#endif
