/*
 * backup_report - the output of kvctl backup create and list, for a directory
 * or a bucket.
 */
#ifndef FRONTEND_KVCTL_BACKUP_BACKUP_REPORT_H
#define FRONTEND_KVCTL_BACKUP_BACKUP_REPORT_H

#include <stddef.h>
#include <stdint.h>

struct backup;
struct backup_list;
struct backup_size;
struct backup_source;
struct error;
struct kvctl;

void backup_report_created(const struct kvctl *kvctl,
    const struct backup_source *source, const char *path, size_t tables,
    uint64_t bytes, uint64_t copied_bytes);

/* Prints the heading, unless the list is empty or the output is JSON. */
void backup_report_heading(
    const struct kvctl *kvctl, const struct backup_list *list);

/* `loss` is NULL if the backup has all of its files. */
void backup_report_row(const struct kvctl *kvctl, const struct backup *backup,
    const struct backup_size *size, const struct error *loss);

/* Notes that a stale backup is newer than the one that is used by default. */
void backup_report_default(const struct backup_list *list);

/* Warns that the backup that is verified or restored is stale. */
void backup_report_stale(void);

/* Says that --until starts from an earlier backup than the last before it. */
void backup_report_earlier(
    const char *earlier, const char *skipped, const struct error *loss);

#endif
