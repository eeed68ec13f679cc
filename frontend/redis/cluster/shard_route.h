/*
 * shard_route - sends clients to the shard that has their keys, at both ports.
 *
 * The store refuses foreign keys too (common/engine/shard/README.md). Every
 * layer writes such a refusal as "MOVED slot", and the address is added in one
 * place.
 */
#ifndef FRONTEND_REDIS_CLUSTER_SHARD_ROUTE_H
#define FRONTEND_REDIS_CLUSTER_SHARD_ROUTE_H

#include <stdbool.h>
#include <stddef.h>

#include "frontend/core/session/routing.h"

struct buffer;
struct front;
struct resp;

/*
 * Routes the client's current command. A refusal writes the error, and makes
 * the EXEC of an open MULTI fail.
 */
enum routing_verdict shard_route(struct resp *resp, struct request *request);

/*
 * If the reply after `mark` is a MOVED without an address, adds the owner's, or
 * replaces the reply with CLUSTERDOWN. Returns true if it has added one.
 */
bool shard_route_complete(struct front *front, struct buffer *out, size_t mark);

#endif
