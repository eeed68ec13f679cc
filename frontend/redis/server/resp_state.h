/*
 * resp_state - what is kept of a session that speaks the Redis protocol.
 *
 * Private to the protocol and to the commands about clients and the server.
 */
#ifndef FRONTEND_REDIS_SERVER_RESP_STATE_H
#define FRONTEND_REDIS_SERVER_RESP_STATE_H

#include "frontend/redis/commands/replies/resp_deferred.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "common/protocols/resp/bridge_format.h"
#include "common/protocols/resp/resp_parser.h"
#include "frontend/core/call/tcp_shared.h"

struct blocked_watch;
struct bus_question;
struct cursor_write;
struct prefix_delete;
struct save_request;
struct script_call;
struct resp_subscriber;
struct tracker;
struct waiter;

/* For script_client.h. */
struct resp_scripts {
	uint32_t taken;
	uint32_t answered;
	uint64_t round; /* the last one that had a script of this session */
	uint64_t full_round; /* the last one in which it had its whole share */
	bool are_expected; /* behind the next writes */
	bool is_rerouted; /* the next write: resp_drain_reroute() */
	uint64_t taken_bytes; /* from sorted sets, by the last Lua script */
	struct script_call *last; /* that waits, and others behind it */
	struct script_call *slow; /* what comes behind it waits for it */
	struct slice reply; /* to the one that is answered */
	struct slice notes; /* on it, if it has taken effect */
};

/* For wakeup_barrier.h. */
enum barrier_state {
	BARRIER_DISARMED,
	BARRIER_WRITES_PENDING, /* they may make a key ready */
	BARRIER_WRITES_APPLIED, /* its blocked clients may not be served yet */
};

struct wakeup_barrier {
	enum barrier_state state;
	uint32_t transaction_count; /* `scripts.taken` at the last command */
	uint64_t applied_ms;
	/* The last requests that waited for writes and for pops: */
	uint64_t waited_position;
	uint64_t served_position;
	uint64_t repeated; /* identifies the command that waited last */
	unsigned repeat_count;
	/* While the client waits for pops: */
	bool is_held;
	unsigned pass_count;
	uint64_t last_pop; /* counts the pops of the worker */
	TAILQ_ENTRY(resp) link;
};

/* For resp_bridge.h: the request of an HTTP worker. */
struct resp_bridge {
	bool has_served; /* an earlier request */
	bool has_client; /* from the head until the end */
	bool is_transaction;
	uint8_t database;
	enum bridge_condition condition;
	uint64_t sequence;
	enum status failure; /* of the last command that was not served */
	struct stream_client client;
};

struct resp {
	struct tcp_shared *tcp;
	struct session *session;
	struct resp_parser parser;
	struct resp_session client;
	struct resp_call call; /* at hand */
	struct tcp_task task; /* of it, if it takes several runs */
	struct resp_deferred deferred; /* the parts of its reply */
	bool is_in_multi; /* it is queued, or it is an EXEC: resp_exec.h */
	bool is_sent; /* that is on its way */
	uint32_t ahead;
	uint32_t rights; /* `changes` of its identity, before MULTI */
	uint32_t queued; /* commands of a MULTI, so far */
	size_t queued_arguments; /* that resp_pipeline.h has not counted */
	size_t pending_arguments; /* that it has, up to this batch: */
	uint32_t counted_batch;
	uint32_t enlarging_batch; /* the last with a command of CMD_ENLARGES */
	/* For resp_server.h: */
	struct resp_stat *stat; /* of the command at hand */
	uint64_t spent_ns; /* on it, if it is timed */
	bool is_replying; /* to an EXEC, whose commands are run for that */
	bool is_kept; /* CLIENT NO-EVICT */
	uint8_t reported_role; /* the last one, of node_role.h; 0: none */
	struct bus_question *question; /* of the command at hand */
	struct cursor_write *cursor_write; /* for which a SCAN waits */
	struct prefix_delete *prefix_delete; /* a running KV.DELPREFIX */
	struct resp_scripts scripts;
	struct bus_question *feed; /* it monitors; NULL: it does not */
	bool is_plain; /* by MONITOR, and is cut off if it reads too slowly */
	struct resp_subscriber *subscriber; /* NULL: it never was one */
	size_t memory_bytes; /* charged by client_memory.h */
	struct waiter *waiter; /* NULL: he waits for no elements */
	struct buffer *waited; /* the reply to who did */
	uint64_t blocked_ms; /* when a replayed command first blocked */
	bool will_wait; /* the read at hand has found nothing */
	struct wakeup_barrier barrier;
	/* For tracker.h: */
	struct tracker *tracker; /* NULL: it does not track */
	/* For invalidation_targets.h: */
	bool is_redirect_target;
	bool owes_all; /* there was no room to tell what is stale */
	TAILQ_ENTRY(resp) target_link;
	struct save_request *save; /* for which the command waits */
	struct status_request *status; /* likewise */
	struct indexer_query *query; /* likewise */
	struct catalog_commit *catalog_commit; /* a running FT.CREATE, say */
	struct resp_bridge bridge;
	struct blocked_watch *blocked_watch; /* a running KV.WATCH */
};

/* Returns true if the client waits in a blocking command. */
static inline bool
resp_is_blocked(const struct resp *resp)
{
	return resp->waiter != NULL || resp->blocked_watch != NULL;
}

/* Whether the command at hand may wait for others: it is none of a MULTI. */
static inline bool
resp_may_wait(const struct resp *resp)
{
	return !resp->is_in_multi && !resp->is_replying;
}

/* Returns true if the client has requests on the transaction route. */
static inline bool
resp_has_pending_transactions(const struct resp *resp)
{
	return resp->scripts.taken != resp->scripts.answered;
}

/* To be called when a reason for events came or went. */
static inline void
resp_listen(struct resp *resp)
{
	bool is_listener = resp->client.is_subscriber || resp->tracker != NULL;

	if (!resp->client.is_sentinel && !resp->session->is_bridge)
		resp->session->protocol = is_listener ? &redis_listener_protocol
		    : resp->client.is_cluster         ? &redis_cluster_protocol
						      : &redis_protocol;
	session_listen(resp->session,
	    is_listener || resp->is_redirect_target || resp->feed != NULL);
}

/* NULL if it does not speak this protocol. */
static inline struct resp *
resp_state(const struct session *session)
{
	return session->protocol != NULL &&
		session->protocol->metric == METRIC_PROTOCOL_RESP
	    ? session->protocol_state
	    : NULL;
}

/* The session of a call. */
static inline struct resp *
resp_of(const struct resp_call *call)
{
	return call->identity->session->protocol_state;
}

#endif
