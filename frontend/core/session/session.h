/*
 * session - one client's connection, whatever protocol it speaks.
 *
 * Replies go out in the order of the requests. Writes may follow one another
 * into the batch without waiting, and their results come in that order; any
 * other request is answered only when no result is due. So a read sees the
 * writes in front of it, and an error never overtakes a result. A read between
 * writes does not hold up the later ones: queued_reads.h. A
 * request that has to wait stays in the input and is parsed again, so it
 * changes nothing before it is sure to be answered.
 *
 * The way of a request (session_requests.c):
 *
 *   on_data -> take_request -> protocol->parse
 *     GET  run_read -> may_read -> protocol->answer -> answered
 *     PUT  run_write -> write_client_begin -> protocol->answer -> submit
 *          -> write_client_commit ... session_on_batch_result -> reply
 *
 *             a request must wait for results, room,
 *             memory, or what it must see
 *     OPEN ------------------------------------------> WAITING --> OPEN
 *      |
 *      +--- a read takes several runs --> BUSY --- it is answered --> OPEN
 *      |
 *      +--- the last request --> LAST, until the last result has come
 *      |
 *      +--- session_listen() --> LISTENING, in all respects as OPEN, but that
 *           events come between its replies, and silence is no fault
 *
 * Whoever listens returns to LISTENING wherever OPEN stands above. The stream
 * is paused in all but these two. A session whose client has gone lives on
 * until its last result has come.
 *
 * Ownership  A session is the front's, and what protocol->open() returned is
 *            the session's.
 * Threads    All on the loop's thread.
 * Limits     write_client_share(), SESSION_OLD_BYTES_MAX,
 *            SESSION_EVENTS_BYTES_MAX; those of session_memory.h.
 */
#ifndef FRONTEND_CORE_SESSION_SESSION_H
#define FRONTEND_CORE_SESSION_SESSION_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/metrics/metrics.h"
#include "common/net/stream.h"
#include "frontend/core/store/cold_reads.h"
#include "frontend/core/worker/front.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/worker/memory_quota.h"
#include "frontend/core/session/pending_writes.h"
#include "frontend/core/session/session_progress.h"
#include "frontend/core/store/reads.h"
#include "frontend/core/worker/request.h"

/* The old values that several pending writes of a session may return. */
#define SESSION_OLD_BYTES_MAX (64u << 20)
/* What may wait for a client that does not read, before no event is added. */
#define SESSION_EVENTS_BYTES_MAX (16u << 20)
/* The same for all clients of a worker; its memory may be twice as large. */
#define SESSION_ALL_EVENTS_BYTES_MAX (128u << 20)

/* What one may send, and how long he may take, before he has logged in. */
#define STRANGER_BYTES_MAX (16u << 10)
#define STRANGER_MS 10000u

struct queued_read_protocol;
struct spool_buffer;
struct trace_words;
struct traced_write;
struct write_result;

/*
 * Who waits for the result of a group: the token that the write client gives
 * back. It begins what it is for.
 */
struct write_waiter {
	void (*on_result)(
	    struct write_waiter *waiter, const struct write_result *result);
	bool passes_fences; /* an import or a background job: write_fence.h */
};

/* What a protocol does for a session; a constant table. */
struct session_protocol {
	enum metric_protocol metric;
	/* It ends requests itself that come too slowly. */
	bool keeps_pace;
	/* Clients log in once, and not with each request. */
	bool logs_in_once;

	/* What it keeps of a session, and its end. */
	void *(*open)(struct session *session);
	void (*close)(void *protocol_state);

	/*
	 * Finds the next request in the input, and what it needs. False if it
	 * is not whole yet; what `size` says is then the protocol's already.
	 */
	bool (*parse)(struct session *session, struct request *request);

	/* Answers it, now that it has what it needs. */
	enum answer (*answer)(struct session *session, struct request *request);

	/*
	 * A full database or a short disk refuses the groups of the request.
	 * Returns true if its next run is evaluated first, which may show that
	 * it drains a queue (drain_credit.h). NULL if the protocol cannot.
	 */
	bool (*reroute)(struct session *session, const struct request *request);

	/* Writes that what it needs is not to be had: it was not applied. */
	void (*fail)(struct session *session, struct request *request,
	    const struct error *err);

	/*
	 * Writes the reply to a write, whose result has come; to nobody if the
	 * client has gone.
	 */
	void (*reply)(struct session *session,
	    const struct pending_write *write,
	    const struct write_result *result, struct buffer *out);

	/*
	 * The store has refused a batched write as too large, and no later
	 * request has run. Returns true, with a new note, if the protocol has
	 * submitted it elsewhere and will fill its reply. May be NULL.
	 */
	bool (*resubmit)(struct session *session, struct pending_write *write);

	/* NULL if every read waits for the results of earlier writes. */
	const struct queued_read_protocol *queued_reads;

	/* Writes why, whatever is asked, to one who is not let in. */
	void (*refuse)(struct session *session, enum status status,
	    const char *why, struct buffer *out);

	/*
	 * The request waits for the disk, and is in the input with those behind
	 * it: asks for what else they need, so that there is one wait for all.
	 * NULL where that is not much.
	 */
	void (*ask_ahead)(
	    struct session *session, const struct request *request);

	/*
	 * Returns true if this read, run as a write, goes to a worker that may
	 * wait for the disk. NULL if none does.
	 */
	bool (*can_offload)(struct session *session);

	/*
	 * The parsed request waits: the input that it lies in may move. NULL
	 * where parsing it again is all there is to do.
	 */
	void (*keep)(struct session *session);

	/*
	 * Adds the words of a request that was answered or written; false if it
	 * is not shown (trace.h). NULL where none is.
	 */
	bool (*describe)(struct session *session, const struct request *request,
	    struct trace_words *words);

	/*
	 * Takes the next command that a script has called, whose result is at
	 * hand; false behind the last. NULL where there are no scripts.
	 */
	bool (*describe_call)(
	    struct session *session, struct trace_words *words);

	/*
	 * Moves the incomplete request to the spool, and returns true if it
	 * did. NULL if such a request stays in the stream's input.
	 */
	bool (*spool_request)(struct session *session, size_t expected_bytes);

	/*
	 * With spool_request(), for a handover: returns what it has moved, or
	 * NULL; and takes that after code(), unless it returns false.
	 */
	struct spool_buffer *(*spooled_request)(const struct session *session);
	bool (*adopt_request)(
	    struct session *session, struct spool_buffer *request);

	/*
	 * Returns true until the client has had a request other than those that
	 * set up a connection, such as its login (session_stop.h).
	 */
	bool (*is_new)(const struct session *session);

	/*
	 * Returns true if later requests depend on earlier ones, as after WATCH
	 * or MULTI. NULL if the protocol has no such requests.
	 */
	bool (*is_in_transaction)(const struct session *session);

	/* Returns true from a client's own WATCH to its EXEC. May be NULL. */
	bool (*is_watching)(const struct session *session);

	/* For session_handover.h. Both are NULL in a role without a store. */
	struct session_progress (*progress)(const struct session *session);

	/* Encodes the protocol's state, or decodes it into a new session. */
	void (*code)(struct session *session, struct state_coder *coder);

	/* Returns the client's `taken_bytes` (drain_credit.h). May be NULL. */
	uint64_t *(*push_credit)(struct session *session);

	/* The client has read all events: see session_push(). */
	void (*on_room)(struct session *session);

	/*
	 * A session that listens ends in order: what is left to say. NULL where
	 * that is nothing.
	 */
	void (*on_finish)(struct session *session);

	/*
	 * The client has gone, after so many bytes were sent. What it waits for
	 * may never come: that ends later. NULL where none waits.
	 */
	void (*on_gone)(struct session *session, uint64_t sent_bytes);
};

enum session_state {
	SESSION_OPEN,
	SESSION_LISTENING,
	SESSION_WAITING,
	SESSION_BUSY,
	SESSION_LAST,
};

/* Memory for replies: session_memory.h. */
struct session_replies {
	struct memory_claim claim;
	size_t refused_bytes; /* of the reply that was taken back */
	size_t old_bytes; /* that results may return, since none was due */
	bool is_granted; /* and not yet made use of */
	bool is_expected; /* the reply that was claimed is still to come */
};

struct session {
	struct write_waiter waiter; /* first */
	struct front *front;
	struct identity identity; /* who its client is */
	uint64_t accepted_ms;
	struct stream *stream; /* NULL once it has gone */
	const struct session_protocol
	    *protocol; /* NULL before the first byte */
	void *protocol_state; /* what protocol->open() returned */
	enum session_state state;
	enum session_state rest; /* where it returns to: OPEN or LISTENING */
	bool is_admitted;
	bool is_bridge; /* its peer is an HTTP worker: bridge_port.h */
	bool is_paused; /* CLIENT PAUSE holds its request */
	bool has_yielded; /* session_turns.h */
	bool has_ended; /* the client sends no more */
	/* The protocol has the beginning of a request, taken off the input. */
	bool has_part;
	struct pending_writes writes;
	/* For queued_reads.h: */
	struct write_waiter marker_waiter;
	uint64_t next_write; /* the stream offset of a write in the input */
	uint64_t
	    spent_turn_ns; /* its further reads in that turn are postponed */
	bool is_in_trial;
	/* That result may never come: the end of this process has none. */
	bool is_parked;
	struct memory_claim
	    request_claim; /* of a large one, until its result */
	size_t kept_bytes; /* of requests that were taken and wait for others */
	/* The parser's memory for the incomplete request; it is not spooled. */
	size_t parser_bytes;
	struct memory_claim copy_claim; /* session_claim_copy() */
	struct session_replies replies;
	struct read_permit permit;
	struct cold_wait cold;
	/*
	 * Requests that begin before stream offset `owner_wait_end` wait for
	 * the owner of their slot since `owner_wait_ms` (routing.h).
	 */
	uint64_t owner_wait_ms;
	uint64_t owner_wait_end;
	/* BUSY */
	struct request request;
	uint64_t arrived_ns;
	/*
	 * Requests that begin before stream offset `delayed_end` had arrived at
	 * `delayed_ns`, when the session paused. 0: no request was delayed.
	 */
	uint64_t delayed_ns;
	uint64_t delayed_end;
	/* What he uses of the limits of one client; NULL without any. */
	struct client_use *address;
	struct client_use *user; /* NULL also as long as he is nobody by name */
	uint64_t counted_bytes; /* of all that was taken of the stream */
	uint64_t counted_output_bytes; /* of stream_output_end() */
	bool is_uncharged; /* the last request was, and so is its reply */
	/* The SELECT, MULTI or queued commands that are not charged yet. */
	uint64_t prelude_requests;
	uint64_t prelude_bytes;
	bool has_allowance; /* for the rest of a bridge's request */
	uint64_t allowance_due_ns; /* of a request over the limits; or 0 */
	struct loop_timer *allowance_timer; /* usually NULL */
	struct paced_session *paced; /* write_pacing.h; usually NULL */
	/* For trace.h: the request that waits, by its place, and since when. */
	uint64_t held_place;
	uint64_t held_ns;
	uint64_t spared_since_ms; /* session_stop.h; 0: it is not spared */
	uint64_t slow_since_ms; /* it delays an upgrade; 0: it does not */
	bool is_passed; /* its connection belongs to the successor */
	uint64_t output_wait_end_ns; /* session_turns.h */
	uint64_t replay_end; /* session_replay(): an offset in the stream */
	TAILQ_HEAD(traced_writes, traced_write) traced;
	TAILQ_ENTRY(session) link;
	TAILQ_ENTRY(session) busy_link; /* in `busy` or in `yielded` */
};

/*
 * So many bytes of requests are kept for later ones. False if there is no
 * memory for it yet, and the request at hand has to wait.
 */
bool session_keep(struct session *session, size_t bytes);

/*
 * Whether it will end now, without a request that says so: the front drains,
 * and the reply at hand is the last that is due.
 */
bool session_ends(const struct session *session);

/* Nothing that it has asked for is left to do. */
bool session_is_idle(const struct session *session);

/* What it waited for may be there: its request is looked at again. */
void session_wake(struct session *session);

/* Marks a client as held by CLIENT PAUSE, or as no longer held. */
void session_set_paused(struct session *session, bool is_paused);

/* Returns true if CLIENT PAUSE holds the request, which then answers WAITS. */
static inline bool
session_is_paused(struct session *session, bool writes)
{
	enum front_pause pause = session->front->pause;

	if (LIKELY(pause == FRONT_PAUSES_NONE) ||
	    (!writes && pause != FRONT_PAUSES_ALL))
		return false;
	session_set_paused(session, true);
	return true;
}

/* There is room for writes again, or keys are free: those who wait go on. */
void session_on_room(void *context);

/*
 * From now on events may come, and the end of this process waits for none of
 * them, nor for who reads too slowly. That it listens no more is said while a
 * request of its own is answered.
 */
void session_listen(struct session *session, bool listens);

/* At any other time: no event comes, and what was asked since has its turn. */
void session_listen_no_more(struct session *session);

/*
 * Sends an event, which its client has not asked for. False: too much waits for
 * a client that reads slowly, so this was the last one until on_room() comes.
 */
bool session_push(struct session *session, struct slice event);

/*
 * Disconnects the clients with the most unsent events, while all together have
 * over SESSION_ALL_EVENTS_BYTES_MAX. To be called after events were sent. The
 * output of `writing`, if that is not NULL, is being written, and stays.
 */
void session_limit_events(struct front *front, const struct session *writing);

/* Disconnects a client, and frees its output at once unless it is `writing`. */
void session_cut_off(struct session *session, const struct session *writing);

#endif
