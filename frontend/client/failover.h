/*
 * failover - a client of one or more nodes that serve the same keys.
 *
 * The client connects on demand. If a request was certainly not applied because
 * its node is unreachable, it goes to the next endpoint. Once any node has
 * answered, retries wrap around to the first endpoint until the timeout.
 *
 * Failure    As in client.h. The reply's `failure` has details, also for a
 *            failed connection attempt, where its opcode is 0.
 * Ownership  The strings of the options are borrowed, and so are replies until
 *            the next call.
 */
#ifndef FRONTEND_CLIENT_FAILOVER_H
#define FRONTEND_CLIENT_FAILOVER_H

#include "frontend/client/client.h"

struct failover {
	struct client_options options; /* `endpoint` is the one in use */
	char **endpoints; /* each with a port */
	size_t endpoint_count;
	size_t endpoint_index; /* the one in use, or to be tried next */
	struct client *client; /* NULL: not connected */
	bool has_answered; /* any node, ever: it is worth while to wait */
};

/*
 * Takes "host:port", "host", "::1", the path of a UNIX socket, or several with
 * commas or blanks between; none is this host. The options are the caller's to
 * fill in: `timeout_ms` is for a whole call.
 */
void failover_init(struct failover *failover, const char *endpoints);
/* With the endpoints and the options of another one. */
void
failover_init_like(struct failover *failover, const struct failover *other);
void failover_deinit(struct failover *failover);

/* Disconnects. The next call reconnects with the options current then. */
void failover_disconnect(struct failover *failover);

/* The same, beginning with the next endpoint. */
void failover_leave(struct failover *failover);

/* Without a request (NULL) it only connects, if it is not. */
enum status
failover_call(struct failover *failover, const struct frame_request *request,
    struct frame_reply *out, struct error *err) MUST_CHECK;

/* Whether the node may do later what has failed so, or another one of them. */
static inline bool
failover_is_passing(enum status status)
{
	return status == STATUS_UNAVAILABLE || status == STATUS_TIMEOUT ||
	    status == STATUS_UNKNOWN || status == STATUS_BUSY;
}

#endif
