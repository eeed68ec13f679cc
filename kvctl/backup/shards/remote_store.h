/*
 * remote_store - the operation `backup` on one node of a shard.
 *
 * Threads  Any; requests take turns.
 */
#ifndef KVCTL_BACKUP_SHARDS_REMOTE_STORE_H
#define KVCTL_BACKUP_SHARDS_REMOTE_STORE_H

#include <pthread.h>

#include "common/protocols/workers/backup_request.h"
#include "kvctl/shard/shard_link.h"

/* Zeroed: not open. */
struct remote_store {
	struct node_client *node;
	pthread_mutex_t mutex;
	uint64_t token;
	uint64_t timeout_ms;
	/* After a timeout without a reply, later requests fail at once. */
	struct error silence;
};

/* Connects at the first request. `member` is a position in link->info.nodes. */
void remote_store_open(struct remote_store *store, const struct kvctl *kvctl,
    const struct shard_link *link, size_t member, uint64_t token);

void remote_store_deinit(struct remote_store *store);

/*
 * Repeats the step while it is pending. Returns CONFLICT for BACKUP_MISSED.
 * Replaces `out`, unless it is NULL, by the rest of the reply.
 */
enum status
remote_store_call(struct remote_store *store, struct backup_request step,
    struct buffer *out, struct error *err) MUST_CHECK;

/* Gets the reply to one of the steps of remote_store_read(). */
typedef enum status remote_part_handler(void *context,
    const struct backup_request *read, struct slice bytes, struct error *err);

/*
 * Like remote_store_call() for each of the READ steps, but in a pipeline. Calls
 * on_part() in their order, while the requests of other threads wait.
 */
enum status remote_store_read(struct remote_store *store,
    const struct backup_request *reads, size_t count,
    remote_part_handler *on_part, void *context, struct error *err) MUST_CHECK;

#endif
