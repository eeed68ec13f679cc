/*
 * resp_commands - what each command of the Redis protocol does here.
 *
 * A parsed request is a call (tcp_call.h). Replies and errors are those of
 * Redis 7.0. No sockets, no loop, no clock: bytes and tables in, bytes out.
 *
 * Failure    Whatever is wrong with a request, or with reading for it, becomes
 *            an error reply.
 * Ownership  A call borrows everything; what it needs later it copies.
 * Limits     TCP_STEPS_MAX for one run. A reply has at most
 *            RESP_REPLY_BYTES_MAX, not counting its deferred parts
 *            (resp_deferred.h), or it is an error.
 */
#ifndef FRONTEND_REDIS_COMMANDS_RESP_COMMANDS_H
#define FRONTEND_REDIS_COMMANDS_RESP_COMMANDS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/base/status.h"
#include "common/protocols/binary/consistency.h"
#include "frontend/core/call/tcp_call.h"
#include "frontend/redis/commands/resp_draws.h"
#include "frontend/redis/commands/turn_work.h"
#include "common/protocols/resp/redis_version.h"

#define RESP_REPLY_BYTES_MAX (64u << 20)

/*
 * A command that collects elements gives up at this size. Scripts can use more
 * than they can return.
 */
#define RESP_COLLECTED_BYTES_MAX (2 * RESP_REPLY_BYTES_MAX)

#define CLIENT_NAME_BYTES_MAX 4096u

struct batch_builder;
struct identity;
struct logged_query;
struct resp_command;
struct resp_deferred;
struct resp_staging;
struct resp_transaction;
struct resp_watches;
struct scan_cursor_store;
struct tcp_store;

/* Which replies the client wants: CLIENT REPLY. */
enum resp_muting {
	RESP_SPEAKS,
	RESP_SKIPS_NEXT, /* after the request at hand */
	RESP_SKIPS, /* the request at hand */
	RESP_IS_SILENT,
};

/* One connection. Zeroed but for the id, it is a new one. */
struct resp_session {
	uint64_t id;
	bool is_resp3;
	bool is_subscriber; /* to some channel or pattern */
	bool is_sentinel; /* it is connected to the Sentinel port */
	bool is_cluster; /* it is served as by a Redis Cluster: */
	bool is_readonly; /* its reads need not go to who leads */
	bool is_no_touch; /* CLIENT NO-TOUCH */
	bool allows_cross_slot; /* CLIENT CROSS-SLOT */
	bool expects_long_value; /* as its last GET has returned */
	uint8_t database; /* that was selected */
	enum consistency consistency; /* of its reads */
	enum resp_muting muting;
	bool is_watching; /* what `watches` has, until EXEC or UNWATCH */
	bool has_lost_watch; /* a WATCH failed: the next EXEC is refused */
	struct resp_watches *watches; /* or NULL */
	struct resp_transaction *transaction; /* from MULTI to EXEC, or NULL */
	struct buffer name;
	struct buffer library_name; /* CLIENT SETINFO; RESET keeps both */
	struct buffer library_version;
	struct turn_work work;
	struct resp_draws draws;
};

/* Whether the reply to the request at hand is not wanted. */
static inline bool
resp_session_mutes(const struct resp_session *session)
{
	return session->muting >= RESP_SKIPS;
}

/* The request at hand is done with. */
static inline void
resp_session_next(struct resp_session *session)
{
	if (session->muting == RESP_SKIPS)
		session->muting = RESP_SPEAKS;
	else if (session->muting == RESP_SKIPS_NEXT)
		session->muting = RESP_SKIPS;
}

enum pending_form {
#define WRITE_REPLY(form, function) PENDING_##form,
#include "common/protocols/commands/write_replies.def"
	PENDING_FORMS,
};

/* The state for the reply to a queued write; a plain value. */
struct resp_pending {
	uint8_t form; /* enum pending_form */
	bool is_resp3;
	bool is_muted;
	bool is_noted; /* for tracker.h */
	uint16_t row; /* of its command: resp_server.h */
	uint8_t database; /* a SELECT may run before the reply */
	struct resp_transaction *transaction; /* whose group it is, or NULL */
};

/* One request and all that it may touch. */
struct resp_call {
	const struct slice *arguments; /* the name first */
	uint32_t count;
	uint8_t database; /* of its keys */
	uint8_t form; /* of the reply to its write: write_replies.def */
	struct resp_session *session;
	struct identity *identity; /* who the client is */
	const struct tcp_server *server;
	const struct tcp_store *store; /* READ */
	const struct scan_cursor_store *cursors; /* of SCAN, or NULL */
	struct tcp_task *task; /* READ; deinit it when it is done */
	struct batch_builder *batch; /* WRITE */
	struct resp_pending *pending; /* WRITE */
	struct buffer *out;
	struct resp_deferred *deferred; /* NULL: there is no connection */
	struct resp_staging *staging; /* in a transaction worker; else NULL */
	/* For a read that its batch answers: resp_query.h. */
	struct logged_query *query; /* receives its query; or NULL */
	struct slice answer; /* from the batch; or empty */
	const struct resp_command *command; /* set by resp_call_find() */
	uint32_t cold; /* the argument whose key is on the disk; 0: none */
	bool is_script; /* a script has called it */
	/* Its MULTI has committed, so its reply must not be refused. */
	bool is_committed;
	bool is_published; /* PUBLISH: another run sends the message */
	/*
	 * What goes over much holds up all clients of this worker: it may move
	 * to where scripts run, and then answers WRITES.
	 */
	bool may_move;
	bool moves;
	/*
	 * The command failed where Redis would not: at a limit of this server,
	 * or on data that cannot be read. A transaction or script that contains
	 * it must not write anything.
	 */
	bool hit_limit;
};

/*
 * Finds the command that the arguments name and checks their number. REPLIED
 * with an error in `out`, or CLOSE, is the end of the call; AGAIN means that
 * resp_call_run() is to be called, and *class says with what.
 */
enum answer resp_call_find(struct resp_call *call, enum request_class *class);

/* Writes the error for a command that does not exist. */
enum answer resp_refuse_unknown(struct resp_call *call);

/* Runs a found call. */
enum answer resp_call_run(struct resp_call *call);

/*
 * Writes the error for a group whose result never came: not applied, or (if
 * `is_unknown`) perhaps applied. `err` says why.
 */
void
resp_pending_fail(const struct error *err, bool is_unknown, struct buffer *out);

/* The same for an EXEC: nothing of it was applied, or perhaps all. */
void
resp_exec_fail(const struct error *err, bool is_unknown, struct buffer *out);

/* Turns the reply of a call that hit a limit into an error; returns INVALID. */
enum status resp_limit_error(
    const struct resp_call *call, struct slice reply, struct error *err);

/* Writes the error for a read that failed. */
void resp_read_fail(const struct error *err, struct buffer *out);

#endif
