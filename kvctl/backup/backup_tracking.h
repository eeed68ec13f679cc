/*
 * backup_tracking - keeps a node's records of its backup targets up to date
 * (common/store/backup_target.h), and retires them.
 *
 * Failure  A record that cannot be written fails no backup. It gets a warning,
 *          and the target is later reported as overdue.
 */
#ifndef KVCTL_BACKUP_BACKUP_TRACKING_H
#define KVCTL_BACKUP_BACKUP_TRACKING_H

#include <stdint.h>

#include "common/store/backup_target_file.h"

struct backup_source;
struct kvctl;

/* Leaves *every_ms unchanged if --every is not given. */
enum status backup_tracking_parse_every(const struct kvctl *kvctl,
    uint64_t *every_ms, struct error *err) MUST_CHECK;

/* Writes the one name of a directory or URL, however it is spelled. */
enum status backup_tracking_name(const char *word,
    char out[BACKUP_TARGET_NAME_BYTES], struct error *err) MUST_CHECK;

/*
 * Adds the target before its backup begins, so that one that never succeeds is
 * reported. `every_s` is 0 to keep the interval. Returns the file for the
 * caller to close, or NULL if the target cannot be tracked.
 */
struct backup_target_file *backup_tracking_open(
    const char *data_directory, const char *name, uint64_t every_s);

/* Opens the file of a follow, which counts as running until it is closed. */
struct backup_target_file *
backup_tracking_follow(const char *data_directory, const char *name);

/* The following two accept NULL for the file. */
void backup_tracking_record_backup(
    struct backup_target_file *file, const struct backup_source *source);
void backup_tracking_record_failure(struct backup_target_file *file,
    const char *data_directory, const struct error *failure);

/* Checks that each directory still has its backup, and records the result. */
void backup_tracking_check_directories(const char *data_directory);

#endif
