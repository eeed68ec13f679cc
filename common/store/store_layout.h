/*
 * store_layout - where the parts of a store lie in its data directory.
 *
 * Beside the files named here it has a folder `shard-N` for each shard, with
 * the manifest, the tables and the journal (storaged/FORMAT.md). The runtime
 * directory has a folder of the same name for each.
 */
#ifndef COMMON_STORE_STORE_LAYOUT_H
#define COMMON_STORE_STORE_LAYOUT_H

#include <stdint.h>

#include "common/os/path.h"

#define STORE_LOCK_NAME "lock" /* held by the server and its workers */
#define STORE_IDENTITY_NAME "store"
#define STORE_RESTORING_NAME "restoring" /* until it has all its parts */
#define STORE_UNUSED_NAME "unused" /* until the store was first opened */
#define STORE_UNWRITTEN_NAME "unwritten" /* storaged/service/new_store.h */
#define REPLICA_FILE_NAME "replica" /* of a node that may be in a cluster */
/* Whoever finds it makes the node a cluster of one. */
#define STORE_BOOTSTRAP_NAME "founding"
#define STORE_LOG_JOURNAL "log/journal" /* of a node in a cluster */
#define STORE_OUTGOING "outgoing" /* checkpoints that others copy */
#define STORE_INCOMING "incoming" /* a copy that is to be taken over */
/* A checkpoint that the supervisor is about to move elsewhere. */
#define STORE_STAGED_CHECKPOINT "checkpoint.staged"

/* In the folder of a shard. */
#define STORE_CURRENT "current"
#define STORE_TABLES "tables"
#define STORE_JOURNAL "journal"
/* The manifest that a new store begins with, and the only one of a copy. */
#define STORE_FIRST_MANIFEST 1

/* The one shard that there is: nobody else knows its number, nor its folder. */
#define STORE_ONLY_SHARD 0
#define STORE_ONLY_SHARD_NAME "shard-0"

/* What is called `name` in the shard's folder; "" is the folder itself. */
void store_path(char out[PATH_BYTES_MAX], const char *directory, unsigned shard,
    const char *name);

/* Where a shard is put that could not be opened. */
void store_damaged_path(
    char out[PATH_BYTES_MAX], const char *directory, unsigned shard);

/*
 * Removes a copy of a store that nobody has opened, as far as it can. The
 * folder stays if it holds something else, and that with it.
 */
void store_remove(const char *directory);

/* Table `number` of the shard that has this folder. */
void store_table_path(
    char out[PATH_BYTES_MAX], const char *shard_directory, uint64_t number);

#endif
