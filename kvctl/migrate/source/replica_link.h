/*
 * replica_link - the link by which a Redis sends a replica its data, and then
 * every command that changes them; it ends in a spool.
 *
 * The link reads all the time, because a source disconnects a slow replica. It
 * sends a heartbeat every second but never acknowledges data, so WAIT does not
 * count it and FAILOVER does not choose it. A lost link reconnects and resumes
 * if the source's backlog reaches back far enough; otherwise the source starts
 * a full resync. The link fails after several full resyncs in a row broke off.
 *
 * Threads  One of its own, which is the spool's receiver. The functions are the
 *          caller's.
 */
#ifndef KVCTL_MIGRATE_SOURCE_REPLICA_LINK_H
#define KVCTL_MIGRATE_SOURCE_REPLICA_LINK_H

#include <stdint.h>

#include "common/base/status.h"

struct redis_address;
struct replica_link;
struct spool;

enum replica_phase {
	REPLICA_CONNECTING, /* `failure` says why it is not connected */
	REPLICA_WAITING, /* the source makes a copy */
	REPLICA_COPYING,
	REPLICA_FOLLOWING,
	REPLICA_FAILED, /* permanently; see `failure` */
};

struct replica_state {
	enum replica_phase phase;
	uint64_t since_ms; /* of the monotonic clock */
	uint64_t copy_bytes; /* received ... */
	uint64_t copy_bytes_all; /* ... and in all; 0: unknown */
	struct error failure;
};

/* Borrows both until it stops. Resumes from the end of the spool. */
struct replica_link *
replica_link_start(const struct redis_address *source, struct spool *spool);

/* NULL is allowed. */
void replica_link_stop(struct replica_link *link);

void replica_link_look(struct replica_link *link, struct replica_state *out);

#endif
