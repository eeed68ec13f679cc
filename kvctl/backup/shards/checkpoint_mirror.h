/*
 * checkpoint_mirror - a temporary directory that stands for a node's
 * checkpoint. Its tables are fetched on demand.
 */
#ifndef KVCTL_BACKUP_SHARDS_CHECKPOINT_MIRROR_H
#define KVCTL_BACKUP_SHARDS_CHECKPOINT_MIRROR_H

#include "common/os/path.h"
#include "kvctl/backup/shards/remote_store.h"
#include "storaged/backup/pace.h"
#include "storaged/backup/table_supply.h"

/* Zeroed, except for `store` and `pace`. */
struct checkpoint_mirror {
	struct remote_store *store;
	struct pace pace;

	char path[PATH_BYTES_MAX];
	struct table_supply supply;
	pthread_mutex_t pace_mutex;
	int lock; /* of the directory, or -1 */
};

/* `files` is the reply to LIST. The caller closes the mirror in either case. */
enum status checkpoint_mirror_open(struct checkpoint_mirror *mirror,
    struct slice files, struct error *err) MUST_CHECK;

void checkpoint_mirror_close(struct checkpoint_mirror *mirror);

#endif
