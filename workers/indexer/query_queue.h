/*
 * query_queue - the requests of the frontends, from their arrival to the reply.
 *
 *   arrived --a round--> parsing --> waiting --its indexes are current-->
 *   running --> reply
 *
 * A request is parsed and run in slices, on a fiber. It keeps the fiber only
 * while it is paused in the middle of a step. It ends within a slice or two
 * once its frontend has closed the connection, or its index is dropped.
 *
 * The queries of a MULTI are one request. They take their snapshots together,
 * and then run one after the other.
 *
 * A request that cannot run soon is returned as BUSY, and its frontend sends it
 * again. So the queries of one index cannot take all connections.
 */
#ifndef WORKERS_INDEXER_QUERY_QUEUE_H
#define WORKERS_INDEXER_QUERY_QUEUE_H

#include "workers/indexer/search/command/cursors.h"
#include "workers/indexer/follower.h"

struct fiber;
struct ipc_request;

struct query_queue {
	struct follower *follower;
	struct query_memory memory;
	struct cursors cursors;
	struct match_scratch *scratch; /* made for the first query */
	struct fiber *spare_fiber; /* or NULL */
	TAILQ_HEAD(request_list, queued_request) queries;
	uint64_t turn;
};

void query_queue_init(struct query_queue *queue, struct follower *follower);
void query_queue_deinit(struct query_queue *queue);

/* Applies a changed memory budget. Open cursors remain. */
void query_queue_read_budget(struct query_queue *queue);

void query_queue_add(
    struct query_queue *queue, struct ipc_request *ipc, struct slice payload);

/*
 * Gives queries a slice of time each. Call right after a round that began after
 * their arrival, also if it failed. Returns true if more could be done now.
 */
bool query_queue_run(struct query_queue *queue);

#endif
