/*
 * ipc_server - the answering side: a write sink's socket.
 *
 * Requests that have arrived are handed over one by one, then on_turn_end is
 * called once, so that the owner can treat them as one group. Each is
 * answered with ipc_request_reply(), then or later.
 *
 * Failure    Bytes that are no request, or one of another version, are
 *            answered here with the reason and never handed over. A client
 *            that is gone gets its reply nowhere.
 * Ownership  A request belongs to the server; it is valid until it is
 *            answered. Its payload is borrowed until then.
 * Threads    All on the loop's thread.
 * Limits     `requests_max` requests are handed over and unanswered; more
 *            wait in the sockets. Postponed requests count only towards the
 *            limit of their connection.
 */
#ifndef COMMON_IPC_IPC_SERVER_H
#define COMMON_IPC_IPC_SERVER_H

#include <stdbool.h>

#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/ipc/message.h"

#define IPC_REQUESTS_MAX 64

struct ipc_request;
struct ipc_server;
struct loop;

struct ipc_server_options {
	const char *path; /* of the socket; copied, replaced if stale */
	/* One request. HELLO is answered by the server itself. */
	void (*on_request)(void *context, struct ipc_request *request,
	    enum ipc_type type, struct slice payload);
	/* All that had arrived were handed over; or NULL. */
	void (*on_turn_end)(void *context);
	void *context;
	/* More wait to be accepted. 0: each frontend may have only a few. */
	unsigned connections_max;
	unsigned requests_max; /* 0: IPC_REQUESTS_MAX */
};

/* STATUS_INVALID for a path that is too long, BUSY where another serves. */
enum status
ipc_server_create(struct loop *loop, const struct ipc_server_options *options,
    struct ipc_server **out, struct error *err) MUST_CHECK;

/* Answers and forgets the request. */
void ipc_request_reply(
    struct ipc_request *request, enum status status, struct slice payload);

/* Returns the system user of its client; UINT_MAX if that is gone. */
unsigned ipc_request_uid(const struct ipc_request *request);

struct ipc_server *ipc_request_server(const struct ipc_request *request);

/*
 * Takes back the request that on_request is handling, which makes room for
 * another. It is dropped if its client disconnects.
 */
void ipc_request_postpone(struct ipc_request *request);

/* Hands the postponed requests over again, in order, after this call. */
void ipc_server_resume(struct ipc_server *server);

/*
 * For a signal handler that interrupts the owner, though no call of this
 * server. Answers at once with a few bytes; what ipc_request_reply() says later
 * goes nowhere.
 */
void ipc_request_reply_early(
    struct ipc_request *request, enum status status, struct slice payload);

/* For a signal handler alike: whether nobody waits for the answer any more. */
bool ipc_request_is_orphan(const struct ipc_request *request);

/*
 * Requests that are unanswered are dropped, and so are answers that are still
 * on their way. Not from inside a callback of this server. NULL is allowed.
 */
void ipc_server_close(struct ipc_server *server);

#endif
