/*
 * store_layout - the paths of a store's parts within its data directory.
 *
 * Besides the files named here, each shard has a directory `shard-N` with the
 * manifest, the tables and the journal (storaged/FORMAT.md). The runtime
 * directory has a directory of the same name for each shard.
 */
#ifndef COMMON_STORE_STORE_LAYOUT_H
#define COMMON_STORE_STORE_LAYOUT_H

#include <stdint.h>

#include "common/os/path.h"

#define STORE_LOCK_NAME "lock" /* held by the server and its workers */
#define STORE_IDENTITY_NAME "store"
#define STORE_INSTANCE_NAME "instance" /* supervisor/FORMAT.md */
#define STORE_PASSWORD_NAME "last-password" /* password_record.h */
#define STORE_RESTORING_NAME "restoring" /* until it has all its parts */
#define STORE_REWOUND_NAME "rewound" /* until its sequence has jumped */
#define STORE_RUNTIME_NAME "runtime" /* once a server has run there */
#define STORE_SETTINGS_NAME "last-settings" /* supervisor/FORMAT.md */
#define STORE_UNUSED_NAME "unused" /* until the store was first opened */
/* With each file, the first write enables the rules of that release. */
#define STORE_CREATED_0_6_NAME "created-by-0.6"
#define STORE_CREATED_0_7_NAME "created-by-0.7"
#define STORE_CREATED_0_8_NAME "created-by-0.8"
#define STORE_NO_LEAKS_NAME "no-leaks" /* storaged/scheduler/leak_search.h */
#define STORE_EXPORTED_NAME "exported" /* workers/launcher/FORMAT.md */
#define REPLICA_FILE_NAME "replica" /* of a node that may be in a cluster */
/* If this file exists, the node is turned into a one-node cluster. */
#define STORE_BOOTSTRAP_NAME "founding"
#define STORE_GROWING_NAME "growing" /* replicator/FORMAT.md */
#define STORE_LOG_JOURNAL "log/journal" /* of a node in a cluster */
#define STORE_OUTGOING "outgoing" /* checkpoints that others copy */
#define STORE_INCOMING "incoming" /* a copy that is to be taken over */
/* The indexer's directory, here and in the runtime directory. */
#define STORE_INDEX "index"
/* In the runtime directory: supervisor/FORMAT.md. */
#define STORE_REFUSED_FILES_NAME "refused-files"
/* A checkpoint that kvctl shard backup is reading. */
#define STORE_REMOTE_CHECKPOINT "checkpoint.remote"

/* In the folder of a shard. */
#define STORE_CURRENT "current"
#define STORE_LINEAGE "lineage" /* only with indexes: storaged/FORMAT.md */
#define STORE_TABLES "tables"
#define STORE_JOURNAL "journal"
/* The manifest that a new store begins with, and the only one of a copy. */
#define STORE_FIRST_MANIFEST 1

/* The only shard. No other code knows its number or its directory. */
#define STORE_ONLY_SHARD 0
#define STORE_ONLY_SHARD_NAME "shard-0"

/* Builds the path of `name` in the shard's directory; "" is the directory. */
void store_path(char out[PATH_BYTES_MAX], const char *directory, unsigned shard,
    const char *name);

/* Where a shard is put that could not be opened. */
void store_damaged_path(
    char out[PATH_BYTES_MAX], const char *directory, unsigned shard);

/*
 * Removes as much as possible of a copy of a store that is not open. Unrelated
 * files are kept, and so is the directory if it has any.
 */
void store_remove(const char *directory);

/* Table `number` of the shard that has this folder. */
void store_table_path(
    char out[PATH_BYTES_MAX], const char *shard_directory, uint64_t number);

#endif
