/*
 * backup_folder - a directory with the backups of one or more stores.
 *
 * Each backup is a directory named after its creation time in UTC. Other
 * entries are left alone.
 */
#ifndef STORAGED_BACKUP_BACKUP_FOLDER_H
#define STORAGED_BACKUP_BACKUP_FOLDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/base/status.h"
#include "common/os/path.h"
#include "common/store/store_identity.h"

#define BACKUP_NAME_BYTES sizeof("2026-12-31T23-59-59Z")

/* The maximum length of the directory's path. */
#define BACKUP_FOLDER_BYTES_MAX (PATH_BYTES_MAX - 200)

/*
 * An empty file in a stale backup: one that was made without a leader's
 * confirmation, and so may lack writes that were acknowledged before its time.
 */
#define BACKUP_STALE_NAME "stale"

/* STATUS_INVALID if the path is empty, or longer than that. */
enum status
backup_folder_check_path(const char *path, struct error *err) MUST_CHECK;

/* The name of one that is made now. */
void backup_name(uint64_t now_ms, char out[BACKUP_NAME_BYTES]);
bool backup_is_name(const char *name);

struct backup {
	char name[BACKUP_NAME_BYTES];
	uint64_t made_s; /* from its name; 0: not a valid time */
	uint64_t order; /* the greater, the later it was made */
	/* Zeroes: its identity is damaged, or it is closed to us. */
	uint8_t store_id[STORE_ID_BYTES];
	bool is_closed; /* we may not read it */
	bool is_stale;
	uid_t owner;
};

/* Oldest first. */
struct backup_list {
	struct backup *backups;
	size_t count;
};

enum status backup_list_read(
    const char *folder, struct backup_list *out, struct error *err) MUST_CHECK;
void backup_list_deinit(struct backup_list *list);

/* The newest, of that store unless it is NULL; NULL if there is none. */
const struct backup *backup_list_newest(
    const struct backup_list *list, const uint8_t store_id[STORE_ID_BYTES]);

/* Like backup_list_newest(), but returns a stale one only if all are stale. */
const struct backup *backup_list_current(
    const struct backup_list *list, const uint8_t store_id[STORE_ID_BYTES]);

/*
 * Whether it is among the `keep` newest of its store; if it is closed to us,
 * of all. A stale backup displaces only other stale ones.
 */
bool backup_list_keeps(
    const struct backup_list *list, const struct backup *backup, uint64_t keep);

/* That it is closed to us, and the remedy. */
enum status backup_refuse_closed(
    const char *folder, const struct backup *backup, struct error *err);

struct backup_size {
	size_t table_count;
	uint64_t bytes;
	uint64_t own_bytes; /* that no other backup has, too */
};

enum status backup_measure(
    const char *path, struct backup_size *out, struct error *err) MUST_CHECK;

/* One that is being made: a folder that is locked, and has no name yet. */
struct backup_draft {
	char path[PATH_BYTES_MAX]; /* to fill */
	char target[PATH_BYTES_MAX]; /* its path in the end */
	int lock;
};

/* STATUS_CONFLICT if the name is taken, by a draft or a backup. */
enum status backup_draft_begin(struct backup_draft *draft, const char *folder,
    const char *name, struct error *err) MUST_CHECK;

/* Gives it its name, durably. Either way the draft is over. */
enum status
backup_draft_finish(struct backup_draft *draft, struct error *err) MUST_CHECK;
void backup_draft_drop(struct backup_draft *draft);

/* Removes one. It loses its name first: half a backup is none. */
enum status backup_remove(const char *folder, const struct backup *backup,
    struct error *err) MUST_CHECK;

/* Gives backups that root has made to the folder's owner, if we are root. */
enum status
backup_folder_give(const char *folder, struct error *err) MUST_CHECK;

/* Removes the drafts that a crash has left. */
enum status
backup_drafts_clear(const char *folder, struct error *err) MUST_CHECK;

#endif
