/*
 * tcp_shared - the state shared by all sessions of the role `tcp`, in any
 * protocol.
 */
#ifndef FRONTEND_CORE_CALL_TCP_SHARED_H
#define FRONTEND_CORE_CALL_TCP_SHARED_H

#include "frontend/core/worker/front.h"
#include "frontend/core/session/session.h"
#include "common/protocols/binary/frame_request.h"
#include "frontend/core/call/tcp_call.h"
#include "frontend/core/call/tcp_copies.h"
#include "common/engine/reader/tcp_reader.h"

extern const struct session_protocol binary_protocol;
extern const struct session_protocol redis_protocol;
extern const struct session_protocol redis_cluster_protocol;
extern const struct session_protocol redis_sentinel_protocol;
extern const struct session_protocol redis_bridge_protocol;
/* For clients that subscribe or use CLIENT TRACKING, on either port. */
extern const struct session_protocol redis_listener_protocol;

struct client_memory;
struct cluster_map;
struct count_thread;
struct cursor_writer;
struct resp_server;
struct script_client;
struct sentinel;
struct trackers;
struct waiters;

/* The state shared by all sessions. */
struct tcp_shared {
	struct front *front;
	struct tcp_server server;
	struct key_reader reader;
	struct tcp_store store;
	struct frame_limits frame_limits;
	char run_id[41];
	struct resp_server *resp; /* what clients of the Redis protocol share */
	struct trackers *trackers; /* clients that get invalidations */
	struct waiters *waiters; /* blocked clients */
	struct client_memory *client_memory;
	struct count_thread *count_thread;
	struct cursor_writer *cursor_writer;
	struct script_client *scripts;
	struct cluster_map *cluster;
	struct sentinel *sentinel; /* NULL: there is no Sentinel port */
};

/* Makes `server` current. */
void tcp_update(struct tcp_shared *tcp);

/* Call before a request runs, so that it does not inherit another's failure. */
static inline void
tcp_forget_failure(struct tcp_shared *tcp)
{
	tcp->reader.failure = STATUS_OK;
}

/* Returns true if the current request has met unreadable data. */
static inline bool
tcp_met_unreadable(const struct tcp_shared *tcp)
{
	return key_reader_is_unreadable(tcp->reader.failure);
}

/* Returns the reason for an error reply: the read that failed, if one did. */
enum metric_reason tcp_take_reason(struct tcp_shared *tcp);

/* The reply is an error, for that reason. */
void tcp_set_error(struct tcp_shared *tcp, struct request *request);

/*
 * Prefetches the key of the current GET, and of the GETs that follow it in the
 * input, whose keys `find` extracts (tcp_ahead.h). The session's *ahead counts
 * them.
 */
void tcp_look_ahead(struct tcp_shared *tcp, unsigned database, uint32_t *ahead,
    const struct request *request,
    size_t (*find)(struct slice input, struct slice *keys));

/* Estimates what the request returns and rewrites; zeroes if a lookup fails. */
struct tcp_copies
tcp_estimate(struct tcp_shared *tcp, const struct request *request);

#endif
