/*
 * client_limits - per-client limits in one worker: connections, and requests
 * and bytes per second.
 *
 * A client is identified by a number, which represents a user or an address. It
 * may use one second's allowance in a burst. A request that exceeds the
 * allowance is accepted, and later ones are held off until the excess is paid
 * back. Refused requests are not charged.
 *
 * Failure    STATUS_LIMITED, with the limit and its setting.
 * Threads    All on the loop's thread.
 * Limits     None of its own: a client is forgotten once it has disconnected
 *            and its usage is paid back.
 */
#ifndef FRONTEND_CORE_WORKER_CLIENT_LIMITS_H
#define FRONTEND_CORE_WORKER_CLIENT_LIMITS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/status.h"

#define CLIENT_LIMITS_LISTS 1024u

/* 0 means unlimited. */
struct client_rates {
	uint64_t connections;
	uint64_t requests; /* a second */
	uint64_t bytes; /* a second */
};

struct client_use {
	uint64_t who;
	uint64_t connections;
	/* When the client's usage so far is paid back at the allowed rates. */
	uint64_t requests_until_ns;
	uint64_t bytes_until_ns;
	LIST_ENTRY(client_use) link;
};

/* Zeroed except for the rates: no clients. */
struct client_limits {
	struct client_rates rates;
	LIST_HEAD(, client_use) uses[CLIENT_LIMITS_LISTS];
};

/* Returns true if any limit is set. */
static inline bool
client_limits_apply(const struct client_limits *limits)
{
	return limits->rates.connections > 0 || limits->rates.requests > 0 ||
	    limits->rates.bytes > 0;
}

/* Counts a new connection of the client. */
struct client_use *
client_limits_enter(struct client_limits *limits, uint64_t who);
/* Counts the end of a connection. Accepts NULL. */
void client_limits_leave(struct client_use *use);

/* Checks that the client is within its connection limit. */
enum status client_limits_check_connections(const struct client_limits *limits,
    const struct client_use *use, struct error *err) MUST_CHECK;

/* Checks that the client's rate limits allow another request now. */
enum status client_limits_check(const struct client_limits *limits,
    const struct client_use *use, uint64_t now_ns,
    struct error *err) MUST_CHECK;

/* Returns the time from which that check passes, without further charges. */
uint64_t client_limits_due_ns(const struct client_use *use);

/* Charges answered requests. `bytes` includes their replies. */
void client_limits_charge(const struct client_limits *limits,
    struct client_use *use, uint64_t requests, uint64_t bytes, uint64_t now_ns);

/* Call periodically: forgets the clients that have disconnected. */
void client_limits_sweep(struct client_limits *limits, uint64_t now_ns);

/* Call after all connections have ended. */
void client_limits_deinit(struct client_limits *limits);

#endif
