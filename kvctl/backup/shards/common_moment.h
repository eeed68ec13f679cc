/*
 * common_moment - checkpoints of all shards, which are of one instant.
 * README.md has the steps, and why they suffice.
 *
 * Threads  One for each shard renews its reservation, so that a dead node
 *          does not delay the others. common_moment_close() ends them.
 */
#ifndef KVCTL_BACKUP_SHARDS_COMMON_MOMENT_H
#define KVCTL_BACKUP_SHARDS_COMMON_MOMENT_H

#include <semaphore.h>

#include "kvctl/backup/bucket/provenance.h"
#include "kvctl/shard/deployment.h"
#include "kvctl/backup/shards/remote_store.h"

struct shard_checkpoint {
	struct remote_store store;
	struct buffer files; /* the reply to LIST */
	struct provenance provenance;
	bool is_reserved;
	pthread_t renewer;
	bool has_renewer;
	sem_t stop;
	/* Of the step that all shards take at once: */
	pthread_t thread;
	bool has_thread;
	struct backup_request step;
	struct error result;
};

struct common_moment {
	struct deployment deployment;
	struct shard_checkpoint *shards; /* parallel to the deployment's */
	uint64_t token;
	uint64_t time_ms; /* by this host's clock */
	uint64_t pause_ms; /* for which writes waited, at most */
};

/* Prints any failure. The caller closes *out in either case. */
enum exit_code
common_moment_open(const struct kvctl *kvctl, struct common_moment *out);

/* Records the backup's time on every node that is up. */
void common_moment_record(
    const struct kvctl *kvctl, const struct common_moment *moment);

/* Removes the checkpoints. */
void common_moment_close(struct common_moment *moment);

#endif
