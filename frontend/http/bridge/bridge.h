/*
 * bridge - an HTTP worker's connections to the TCP workers. Each carries one
 * request of protocol/bridge_format.h at a time.
 *
 * Failure    A request is sent again only if it has not run, or only reads. It
 *            fails if no worker has accepted it within limits.park_timeout.
 * Threads    All on the loop's thread.
 * Limits     Writes, reads and requests for the status each have their own
 *            number of links, and wait only for those.
 */
#ifndef FRONTEND_HTTP_BRIDGE_BRIDGE_H
#define FRONTEND_HTTP_BRIDGE_BRIDGE_H

#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/status.h"

struct bridge;
struct bridge_link;
struct front;
struct session;

/* One request and its replies. The caller owns it, and frees the buffers. */
struct bridge_exchange {
	/* Set by the caller: */
	struct session *session;
	struct buffer request;
	uint32_t command_count;
	bool only_reads;
	bool is_status;
	bool ends_with_exec;
	void (*on_done)(struct bridge_exchange *exchange); /* may free it */
	/* The result: */
	struct buffer replies; /* after BRIDGE_ACCEPTED; see reply_scanner.h */
	struct error error; /* UNAVAILABLE, or LIMITED for endless replies */
	bool may_have_run;
	/* The bridge's own: */
	struct bridge_link *link;
	bool is_queued;
	uint64_t deadline_ms;
	TAILQ_ENTRY(bridge_exchange) queue_link;
};

/* Returns the limit of a request's replies, and of the JSON made of them. */
size_t bridge_reply_bytes_max(void);

struct bridge *bridge_create(struct front *front);

/* No exchange may be in progress. */
void bridge_close(struct bridge *bridge);

/*
 * Connects to the next TCP worker. Returns -1 if it is down or, unless
 * `is_essential`, if descriptors are short.
 */
int bridge_connect(struct bridge *bridge, bool is_essential);

/* on_done() is called once, and never before this function has returned. */
void bridge_start(struct bridge *bridge, struct bridge_exchange *exchange);

/* Ends an exchange without on_done(), if it is in progress. */
void bridge_cancel(struct bridge *bridge, struct bridge_exchange *exchange);

#endif
