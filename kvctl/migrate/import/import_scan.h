/*
 * import_scan - kvctl import redis://... --scan: a Redis that allows no
 * replication is copied to a file, which is imported then.
 */
#ifndef KVCTL_MIGRATE_IMPORT_IMPORT_SCAN_H
#define KVCTL_MIGRATE_IMPORT_IMPORT_SCAN_H

#include <stdbool.h>

#include "common/client/redis/redis_address.h"
#include "common/os/path.h"
#include "kvctl/cli/kvctl.h"
#include "kvctl/migrate/import/scan_fences.h"

struct import_contents;

struct import_scan {
	const struct kvctl *kvctl;
	struct redis_address address;
	char path[PATH_BYTES_MAX]; /* of the copy */
	bool was_there; /* it is that of an import that was ended */
	bool is_part; /* the source is one of several masters of a cluster */
	char begun[32]; /* when; later changes may be missing */
	char name[REDIS_ADDRESS_ENDPOINT_BYTES_MAX + 40]; /* of the source */
	struct scan_fences fences;
	bool has_written; /* the caller has written a part of the copy */
	bool has_ended; /* the copy is removed */
};

/* Returns false with --check and --if-absent, which overwrite nothing. */
bool import_scan_needs_fences(const struct kvctl *kvctl);

/*
 * DONE when the copy is there; else why not, after it has said so. Refuses a
 * source whose users or settings the targets cannot get. *out needs
 * import_scan_deinit() in any case.
 */
enum exit_code import_scan_copy(const struct kvctl *kvctl, const char *url,
    struct target_set *targets, struct import_scan *out);

/* Also lets clients write again, unless a later run has to resume. */
void import_scan_deinit(struct import_scan *scan);

/* Returns true if the keys that an earlier run wrote are still read-only. */
bool import_scan_is_fenced(struct import_scan *scan);

/* Fences the databases that the copy has. An earlier run may have made it. */
enum status import_scan_fence_copy(struct import_scan *scan,
    const struct import_contents *contents, struct error *err) MUST_CHECK;

/* Copies the users and settings after the keys. A failure is a shortfall. */
void import_scan_copy_setup(const struct kvctl *kvctl,
    const struct import_scan *scan, struct target_set *targets);

/* All of it is imported: removes it, and says what may be missing. */
void import_scan_end(struct import_scan *scan);

#endif
