/*
 * shard_call - asks a node for the description of its shard.
 */
#ifndef FRONTEND_CLIENT_SHARD_CALL_H
#define FRONTEND_CLIENT_SHARD_CALL_H

#include "common/shard/shard_report.h"

struct client;

/*
 * `flags` may have FRAME_WITH_MAP, FRAME_WITH_EMPTINESS and a consistency.
 * Fails like client_call(), and then leaves *out zeroed. STATUS_VERSION: the
 * node's release does not support shards. STATUS_INVALID: the node refuses the
 * client. STATUS_CORRUPT: the reply is malformed.
 */
enum status shard_call(struct client *client, uint8_t flags,
    struct shard_report *out, struct error *err) MUST_CHECK;

#endif
