/*
 * node_link - a connection on which a node is spoken to by the Redis protocol.
 */
#ifndef FRONTEND_MIGRATION_NODE_LINK_H
#define FRONTEND_MIGRATION_NODE_LINK_H

#include "common/base/slice.h"
#include "common/base/status.h"

struct client_options;
struct redis_client;

/*
 * Connects to the options' endpoint, and logs in if they have a secret.
 * `refuse` says what an error comes to that the node replies with.
 */
enum status node_link_open(const struct client_options *options,
    enum status (*refuse)(struct slice text, struct error *err),
    struct redis_client **out, struct error *err) MUST_CHECK;

#endif
