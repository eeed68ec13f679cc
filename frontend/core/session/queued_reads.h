/*
 * queued_reads - lets the writes of one connection share a sync, although there
 * are reads between them (../README.md, "Reads between writes").
 *
 * Such a read puts a marker into the batch. When the marker's result arrives,
 * the read runs on the state of the store at the marker's sequence. The marker
 * of a small read is a query, and its result usually has the answer.
 *
 * Failure  If that state is lost (view_history.h), the read fails with BUSY.
 * Threads  All on the loop's thread.
 */
#ifndef FRONTEND_CORE_SESSION_QUEUED_READS_H
#define FRONTEND_CORE_SESSION_QUEUED_READS_H

#include "frontend/core/session/session.h"

/* A read is queued only if a write is among this many requests after it. */
#define QUEUED_READS_AHEAD_MAX 256U

struct logged_query;

/* The last run of a queued read. */
struct queued_read {
	struct slice request; /* as encode() has written it */
	struct view_reader *reader; /* NULL: reply with `failure` */
	const struct error *failure;
	struct slice answer; /* to its query; unless empty, it reads nothing */
	struct buffer *out;
};

/* What a protocol does for queued reads; a constant table. */
struct queued_read_protocol {
	/* Returns true if the current request can run later, and twice. */
	bool (*is_eligible)(const struct session *session);

	/* Finds the offset of the first write in `input` that joins a batch. */
	bool (*find_write)(
	    const struct session *session, struct slice input, size_t *offset);

	/*
	 * Checks the request's rights and runs it, without any effect. Returns
	 * true if one run has written a reply that is no error. Unless `query`
	 * is NULL, the request may fill it, and then need not write a reply.
	 */
	bool (*try_out)(struct session *session, struct request *request,
	    struct logged_query *query);

	/* Appends all that run() needs. The request is taken afterwards. */
	void (*encode)(struct session *session, struct request *request,
	    struct buffer *out);

	/* Writes the reply. Later requests may have changed the session. */
	void (*run)(struct session *session, const struct queued_read *read);

	/* The reply has its place in the output. May be NULL. */
	void (*on_reply)(
	    struct session *session, const struct pending_write *marker);
};

/* In all cases but the first, the request waits for the pending writes. */
enum queueing {
	QUEUEING_DONE,
	QUEUEING_NOT_YET, /* no write is held up, unless more input arrives */
	QUEUEING_REFUSED,
	QUEUEING_FAILED_TRIAL, /* it may need the disk */
};

struct queued_reads *queued_reads_create(struct front *front);

/* Accepts NULL. */
void queued_reads_close(struct queued_reads *reads);

/* For a request that writes nothing, in a session with pending writes. */
enum queueing
queued_reads_offer(struct session *session, struct request *request);

/* Answers the session's oldest queued read, whose marker has this result. */
void
queued_reads_reply(struct session *session, const struct pending_write *marker,
    const struct write_result *result, struct buffer *out);

#endif
