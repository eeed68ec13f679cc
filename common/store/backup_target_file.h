/*
 * backup_target_file - the files in a data directory that hold the records of
 * its backup targets (backup_target.h).
 *
 * Durability  A record is overwritten in place, so a claim can be withdrawn on
 *             a full disk. Every change is synced, except a later time of a
 *             check that found nothing new.
 * Threads     Processes exclude each other with locks. Readers never wait.
 */
#ifndef COMMON_STORE_BACKUP_TARGET_FILE_H
#define COMMON_STORE_BACKUP_TARGET_FILE_H

#include <stddef.h>

#include "common/store/backup_target.h"

/* Sorted by name. Zeroed: empty. */
struct backup_target_list {
	struct backup_target *targets;
	size_t count;
};

/* An unreadable record is listed under its file's name, with a failed check. */
void backup_target_list_read(
    const char *data_directory, struct backup_target_list *out);
void backup_target_list_deinit(struct backup_target_list *list);

/* Returns NULL if no target has that name. */
const struct backup_target *backup_target_list_find(
    const struct backup_target_list *list, const char *name);

struct backup_target_file;

/* Creates the file if necessary. It is listed after the first commit. */
enum status
backup_target_file_open(const char *data_directory, const char *name,
    struct backup_target_file **out, struct error *err) MUST_CHECK;

/* Accepts NULL. */
void backup_target_file_close(struct backup_target_file *file);

/* Until the file is closed, readers see `is_follow_running`. */
enum status backup_target_file_follow(
    struct backup_target_file *file, struct error *err) MUST_CHECK;

/*
 * Locks the record and returns it, for the caller to change and then commit. A
 * new or corrupt record has only its name.
 */
struct backup_target *backup_target_file_begin(struct backup_target_file *file);
enum status backup_target_file_commit(
    struct backup_target_file *file, struct error *err) MUST_CHECK;

/* Removes the record that is listed under that name. */
enum status backup_target_file_remove(
    const char *data_directory, const char *name, struct error *err) MUST_CHECK;

#endif
