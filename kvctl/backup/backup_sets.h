/*
 * backup_sets - the directory or bucket prefix that has a deployment's backups.
 * A set is one backup of each shard, and a record that names them
 * (shards/FORMAT.md).
 */
#ifndef KVCTL_BACKUP_BACKUP_SETS_H
#define KVCTL_BACKUP_BACKUP_SETS_H

#include "common/os/file_tree.h"
#include "kvctl/cli/kvctl.h"
#include "storaged/backup/backup_folder.h"

#define BACKUP_SET_VERSION 1
#define BACKUP_SETS_NAME "sets"
#define SHARD_DIRECTORY_PREFIX "shard-"

struct backup_sets {
	char root[PATH_BYTES_MAX]; /* a path or a URL, without a final slash */
	struct s3_client *client; /* NULL for a directory */
	struct backup_list list; /* of the records, with names and times */
};

/* A missing directory has no sets. The caller closes *out in either case. */
enum status backup_sets_open(const char *root, uint64_t timeout_ms,
    struct backup_sets *out, struct error *err) MUST_CHECK;

enum status
backup_sets_refresh(struct backup_sets *sets, struct error *err) MUST_CHECK;
void backup_sets_close(struct backup_sets *sets);

/* Writes "ROOT/shard-N". */
void backup_sets_shard_path(
    const char *root, unsigned number, char out[PATH_BYTES_MAX]);

/* Lists the entries of a directory under the root, or of the root for "". */
enum status backup_sets_list(const struct backup_sets *sets,
    const char *directory, struct name_list *out, struct error *err) MUST_CHECK;

/* Reads and validates a record, which the caller releases. */
enum status backup_sets_read(const struct backup_sets *sets, const char *name,
    json_t **out, struct error *err) MUST_CHECK;

/* Stores a record durably, and adds it to the list. */
enum status backup_sets_add(struct backup_sets *sets, const char *name,
    const json_t *record, struct error *err) MUST_CHECK;

/* Deletes only the record. The list does not change. */
enum status backup_sets_remove(const struct backup_sets *sets, const char *name,
    struct error *err) MUST_CHECK;

#endif
