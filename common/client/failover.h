/*
 * failover - a client of one or more nodes that serve the same keys.
 *
 * The client connects on demand. If a request was certainly not applied because
 * its node is unreachable, it goes to the next endpoint. Once any node has
 * answered, retries wrap around to the first endpoint until the timeout.
 *
 * In a sharded deployment the client follows the status `moved`. It remembers
 * the slots and the nodes of each shard, and keeps a connection to each. While
 * a shard is unreachable, it asks the others for that shard's addresses.
 * Requests without a slot, such as local ones, go to the client's endpoints.
 *
 * The client checks whom a connection has reached (node_identity.h) before it
 * sends a request that the wrong node would apply without a complaint:
 *
 *   - A local request, and any request of a pinned client, goes only to the
 *     shard that got the first one.
 *   - An address from a redirect must belong to the deployment that sent it.
 *   - A bound client uses only the store or deployment that it reached first.
 *
 * Any other node counts as unreachable.
 *
 * Failure    As in client.h. The reply's `failure` has details, also for a
 *            failed connection attempt, where its opcode is 0.
 * Ownership  The strings of the options are borrowed, and so are replies until
 *            the next call.
 */
#ifndef COMMON_CLIENT_FAILOVER_H
#define COMMON_CLIENT_FAILOVER_H

#include "common/base/buffer.h"
#include "common/client/client.h"
#include "common/client/node_identity.h"

struct failover_routes;

#define FAILOVER_LACKS_FENCES_TEXT                                           \
	"the node's release accepts writes during a migration; upgrade the " \
	"node first"

struct failover {
	struct client_options options; /* `endpoint` is that of the last call */
	char **endpoints; /* each with a port */
	size_t endpoint_count;
	size_t endpoint_index; /* the one in use, or to be tried next */
	/* Of the last call, which may have gone to any shard; or NULL. */
	struct client *client;
	struct client *own_client; /* to one of `endpoints`; or NULL */
	struct failover_routes *routes; /* NULL until the first redirect */
	struct node_identity reached; /* by own_client */
	struct node_identity expected; /* of `endpoints` */
	/* Why a node was the wrong one; OK once the right one is back. */
	struct error mismatch;
	struct buffer redirect; /* the text of the last one */
	bool is_bound; /* for work of several requests, on one store */
	bool is_pinned; /* a call returns STATUS_MOVED instead of following */
	bool has_failed; /* the last attempt at one of `endpoints` */
	bool has_answered; /* any node, ever: it is worth while to wait */
};

/*
 * Takes "host:port", "host", "::1", the path of a UNIX socket, or several with
 * commas or blanks between; none is this host. The options are the caller's to
 * fill in: `timeout_ms` is for a whole call.
 */
void failover_init(struct failover *failover, const char *endpoints);
/* Takes one complete endpoint, such as a path with a blank in it. */
void failover_init_one(struct failover *failover, const char *endpoint);
/* With the endpoints, options, identity and known shards of another one. */
void
failover_init_like(struct failover *failover, const struct failover *other);
void failover_deinit(struct failover *failover);

/* Disconnects. The next call reconnects with the options current then. */
void failover_disconnect(struct failover *failover);

/* The same, beginning with the next endpoint. */
void failover_leave(struct failover *failover);

/* Makes the next node that is checked the expected one. */
static inline void
failover_forget_identity(struct failover *failover)
{
	failover->expected = (struct node_identity){0};
}

/* Without a request (NULL) it only connects, if it is not. */
enum status
failover_call(struct failover *failover, const struct frame_request *request,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/* Connects if necessary, and fills in `reached`, and `expected` if unknown. */
enum status
failover_identify(struct failover *failover, struct error *err) MUST_CHECK;

/*
 * For pipelines: returns the number of the shard to which failover_call() would
 * send a request first, or 0 for the client's own endpoints.
 */
unsigned failover_find_shard(
    const struct failover *failover, const struct frame_request *request);

/* Returns the connection for such a number, or NULL if there is none. */
struct client *failover_shard_client(struct failover *failover, unsigned shard);

/* Returns true if the connection for 0 may be given a local request. */
bool failover_has_own_shard(const struct failover *failover);

/* Reports that the node at that connection has failed, and disconnects. */
void failover_leave_shard(struct failover *failover, unsigned shard);

/* Whether the node may do later what has failed so, or another one of them. */
static inline bool
failover_is_passing(enum status status)
{
	return status == STATUS_UNAVAILABLE || status == STATUS_TIMEOUT ||
	    status == STATUS_UNKNOWN || status == STATUS_BUSY;
}

#endif
