/*
 * cluster_request - what kvctl asks of a cluster: the payload of CLUSTER, and
 * the end of a MANAGE between nodes (replicator/PROTOCOL.md).
 *
 * A request names the server that it is about by its id, which no other
 * server ever has, and says what is to be so, not what is to be done. So it
 * may be asked again, of any node and by anybody, whatever came of it before.
 *
 *     u32  verb, as below
 *     u32  milliseconds until its sender wants an answer, not 0
 *     u64  id of the server; 0 where the verb needs none
 *     u64  incarnation of that server, of RESTART; else 0
 *     u32  size, and so many bytes: its name, for people; may be empty
 *     u32  size, and so many bytes: where it listens, of ADD; may be empty
 *
 * Failure  INVALID for bytes that are not as above.
 * Threads  Pure.
 */
#ifndef COMMON_IPC_CLUSTER_REQUEST_H
#define COMMON_IPC_CLUSTER_REQUEST_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"

#define CLUSTER_NAME_BYTES_MAX 63
#define CLUSTER_ADDRESS_BYTES_MAX 319

enum cluster_verb {
	CLUSTER_STATUS = 1, /* the reply is a JSON object, as text */
	CLUSTER_TRANSFER = 2, /* it leads */
	CLUSTER_ADD = 3, /* it is a member, and gets the log */
	CLUSTER_PROMOTE = 4, /* it votes */
	CLUSTER_REMOVE = 5, /* it is no member */
	CLUSTER_RESTART = 6, /* its workers are not those of that incarnation */
	CLUSTER_NODE = 7, /* the reply tells how its server is, as JSON */
	CLUSTER_DEMOTE = 8, /* it does not vote */
	CLUSTER_DROP_PRIORITY = 9, /* it is not preferred until it restarts */
};

struct cluster_request {
	enum cluster_verb verb;
	uint32_t timeout_ms;
	uint64_t id;
	uint64_t incarnation;
	char name[CLUSTER_NAME_BYTES_MAX + 1];
	char address[CLUSTER_ADDRESS_BYTES_MAX + 1];
};

/* Returns true if the server concerned executes it, and not the leader. */
bool cluster_request_is_local(const struct cluster_request *request);

/* Appends the bytes. */
void cluster_request_encode(
    const struct cluster_request *request, struct buffer *out);

enum status cluster_request_decode(struct slice bytes,
    struct cluster_request *out, struct error *err) MUST_CHECK;

#endif
