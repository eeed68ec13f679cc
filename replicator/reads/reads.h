/*
 * reads - the frontends' questions (READ): from when on may what has come
 * to them be read here?
 *
 * The node finds out up to which index a read must see (replicator_read()), or
 * the frontend knows one already; the question is answered when storaged has
 * applied that.
 *
 * It also settles, once: the first index that it learns so says from when on a
 * read that is content with this node's own state may be answered
 * (common/ipc/lease_page.h). If no leader is found soon after the start, the
 * index that the node had applied before is used.
 *
 * Failure    A question that has no answer in time is told NOT_LEADER where no
 *            leader with a majority was found, else TIMEOUT.
 * Ownership  A request belongs to its server until it is answered here.
 * Threads    All on the loop's thread.
 * Limits     IPC_REQUESTS_MAX questions.
 */
#ifndef REPLICATOR_READS_READS_H
#define REPLICATOR_READS_READS_H

#include <stdint.h>

#include "common/base/slice.h"

struct applier;
struct ipc_request;
struct loop;
struct reads;
struct replicator;
struct lease_page;

struct reads_options {
	struct replicator *replicator;
	struct applier *applier;
	struct lease_page *lease_page;
	uint64_t wait_ms; /* until a question is answered at the latest */
};

struct reads *
reads_create(struct loop *loop, const struct reads_options *options);

void reads_add(
    struct reads *reads, struct ipc_request *request, struct slice payload);

/*
 * The node was removed from its cluster. Local reads fail until it is a member
 * again and has caught up.
 */
void reads_on_removal(struct reads *reads);

/* The server of the requests goes: nothing is answered from now on. */
void reads_mute(struct reads *reads);

/* Behind the replicator. NULL is allowed. */
void reads_close(struct reads *reads);

#endif
