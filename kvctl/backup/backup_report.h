/*
 * backup_report - what kvctl says about a backup in a directory or a bucket.
 */
#ifndef KVCTL_BACKUP_BACKUP_REPORT_H
#define KVCTL_BACKUP_BACKUP_REPORT_H

#include <stddef.h>
#include <stdint.h>

struct backup_source;
struct kvctl;

void backup_report_created(const struct kvctl *kvctl,
    const struct backup_source *source, const char *path, size_t tables,
    uint64_t bytes, uint64_t copied_bytes);

/* Warns that the backup that is verified or restored is stale. */
void backup_report_stale(void);

#endif
