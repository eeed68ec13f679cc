/*
 * backup_source - a checkpoint of the node on this host, for a backup.
 *
 * The checkpoint is in the data directory, and takes almost no space while the
 * backup is made. The file DATA/backup is locked meanwhile, so that only one
 * backup runs at a time. It holds the time of the last successful backup, which
 * the exporter reports.
 *
 * A member of a cluster first passes a read barrier. If that fails, the
 * checkpoint is marked as stale (storaged/backup/backup_folder.h).
 */
#ifndef KVCTL_BACKUP_BACKUP_SOURCE_H
#define KVCTL_BACKUP_BACKUP_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/os/path.h"
#include "kvctl/backup/bucket/provenance.h"

struct kvctl;
struct table_supply;

struct backup_source {
	/* Set by the caller. */
	const char *data_directory;
	uint64_t checkpoint_timeout_ms;
	bool refuses_stale; /* fail with STATUS_NOT_LEADER instead */
	const struct table_supply *supply; /* NULL: the checkpoint is local */
	/* Filled in. */
	char checkpoint[PATH_BYTES_MAX]; /* a data directory */
	uint64_t made_ms; /* since 1970 */
	struct provenance provenance; /* of the checkpoint */
	uint64_t named_s; /* by an upload: the time in the backup's name */
	char stored[PATH_BYTES_MAX]; /* the path or URL of the backup */
	struct error staleness; /* STATUS_NOT_LEADER and the reason, or OK */
	int note; /* DATA/backup, locked */
};

/* Asks the running node for its data directory. */
enum status backup_source_find_data(const struct kvctl *kvctl,
    char out[PATH_BYTES_MAX], struct error *err) MUST_CHECK;

enum status backup_source_open(const struct kvctl *kvctl,
    struct backup_source *source, struct error *err) MUST_CHECK;

static inline bool
backup_source_is_stale(const struct backup_source *source)
{
	return source->staleness.code != STATUS_OK;
}

/* Records the time of a finished backup, or a shortfall if it is stale. */
enum status backup_source_note(
    const struct backup_source *source, struct error *err) MUST_CHECK;

/* Removes the checkpoint. */
void backup_source_close(struct backup_source *source);

#endif
