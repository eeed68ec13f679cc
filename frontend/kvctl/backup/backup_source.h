/*
 * backup_source - a checkpoint of the node on this host, for a backup.
 *
 * The checkpoint is in the data directory, and takes almost no space while the
 * backup is made. The file DATA/backup is locked meanwhile, so that only one
 * backup runs at a time. It holds the time of the last successful backup, which
 * the exporter reports.
 */
#ifndef FRONTEND_KVCTL_BACKUP_BACKUP_SOURCE_H
#define FRONTEND_KVCTL_BACKUP_BACKUP_SOURCE_H

#include <stdint.h>

#include "common/base/status.h"
#include "common/os/path.h"

struct kvctl;

struct backup_source {
	char checkpoint[PATH_BYTES_MAX]; /* a data directory */
	uint64_t made_ms; /* since 1970 */
	int note; /* DATA/backup, locked */
};

enum status backup_source_open(const struct kvctl *kvctl,
    struct backup_source *out, struct error *err) MUST_CHECK;

/* The backup is good. */
enum status backup_source_note(
    const struct backup_source *source, struct error *err) MUST_CHECK;

/* Removes the checkpoint. */
void backup_source_close(struct backup_source *source);

#endif
