/*
 * writing_cluster - three nodes of a cluster, each a storaged and a replicator
 * as processes, and of each a client that writes through it and a reader of
 * its store.
 *
 * KVSTORE_BUILD names the build.
 *
 * Failure  Ends the case.
 */
#ifndef TESTS_SUPPORT_CLUSTER_WRITING_CLUSTER_H
#define TESTS_SUPPORT_CLUSTER_WRITING_CLUSTER_H

#include "common/base/buffer.h"
#include "common/base/rng.h"
#include "common/loop/loop.h"
#include "common/engine/lsm/view/view_reader.h"
#include "tests/support/ipc/ipc_peer.h"
#include "tests/support/cluster/replica_processes.h"
#include "tests/support/cluster/writing_client.h"

#define NODES 3
/* Nothing is to be given up because the machine is busy. */
#define LONG_MS 100000

struct node_processes {
	struct replica_processes replica;
	struct writing_client client;
	struct view_reader *reader;
	uint64_t goal; /* of what its client has applied */
	uint64_t troubles; /* what it was told besides OK, up to a moment */
};

struct writing_cluster {
	struct loop *loop;
	struct replica_settings settings;
	struct rng rng;
	struct buffer json;
	struct node_processes nodes[NODES];
};

/* All nodes run, and nobody writes yet. */
struct writing_cluster *
writing_cluster_create(const struct replica_settings *settings);
void writing_cluster_close(struct writing_cluster *stage);

void writing_cluster_start_replicator(
    struct writing_cluster *stage, struct node_processes *node);

/*
 * A client of a node's replicator, to be closed by asking_deinit(). It waits as
 * long for an answer as the cluster may take on a busy machine.
 */
void writing_cluster_ask(struct writing_cluster *stage,
    const struct node_processes *node, struct asking *asking);

/* Turns the loop until `is_done` of the cluster; it must come. */
void writing_cluster_await(
    struct writing_cluster *stage, bool (*is_done)(void *context));

/* Until each client of a node that serves has written so many more. */
void writing_cluster_write(struct writing_cluster *stage, uint64_t count);

/* Whether the status of a replicator has this text in it. */
bool writing_cluster_says(struct writing_cluster *stage,
    struct node_processes *node, const char *text);

/* A number in the status of a replicator, by its key. */
uint64_t writing_cluster_number(struct writing_cluster *stage,
    struct node_processes *node, const char *key);

/* The place of the node that leads. */
size_t writing_cluster_await_leader(struct writing_cluster *stage);

/*
 * Lets what is under way come to its end; then all stores hold the same, and
 * each write took effect once.
 */
void writing_cluster_check(struct writing_cluster *stage);

#endif
