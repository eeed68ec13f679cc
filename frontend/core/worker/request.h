/*
 * request - what a session and the protocol that its client speaks tell each
 * other about the request at hand.
 *
 * A plain value that lives as long as the request is looked at. A protocol
 * parses it and says what it needs, then answers it when that is there.
 */
#ifndef FRONTEND_CORE_WORKER_REQUEST_H
#define FRONTEND_CORE_WORKER_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buffer.h"
#include "common/base/slice.h"
#include "common/engine/command/batch.h"
#include "common/metrics/metrics.h"
#include "common/engine/reader/lookups.h"
#include "common/protocols/binary/consistency.h"

/* What a request needs before it can be answered, beside its turn. */
enum request_class {
	REQUEST_LOCAL, /* nothing */
	REQUEST_READ, /* the store */
	REQUEST_WRITE, /* the batch */
	REQUEST_REFUSED, /* it is wrong: the reply that says so is made */
};

enum answer {
	/* The reply is in the output. Without room for it: run anew later. */
	ANSWER_REPLIED,
	ANSWER_DONE, /* the same, but it must not run anew */
	ANSWER_CLOSE, /* the same, and the connection ends behind it */
	/* The same, since as far as this node knows the user may not. */
	ANSWER_DENIED,
	ANSWER_QUEUED, /* groups are in the batch, and the note is filled in */
	/* The note is, too. The protocol fills the request's slot later. */
	ANSWER_SUBMITTED,
	ANSWER_FULL, /* no room in the batch: send it, then run again */
	ANSWER_READS, /* the write comes to nothing: run again as a read */
	ANSWER_WRITES, /* the read comes to a write: run again as one */
	/* For results, memory or the disk (cold_reads.h): run anew later. */
	ANSWER_WAITS,
	ANSWER_AGAIN, /* not done: run again, in a later turn of the loop */
};

/* What a protocol notes of a write in order to reply to it. */
#define WRITE_NOTE_BYTES 16u

#define WRITE_READS_MAX 0x3fffu

/* A write whose result is due. */
struct pending_write {
	_Alignas(8) uint8_t note[WRITE_NOTE_BYTES];
	uint64_t arrived_ns;
	uint8_t operation; /* enum metric_operation */
	bool is_submitted; /* its result does not come from the write client */
	uint16_t reads : 14; /* behind it, that are answered with it */
	uint16_t is_marker : 1; /* of a read: queued_reads.h */
	uint16_t is_traced : 1; /* trace_result() */
	uint32_t batch; /* write_client_commit() */
};

struct session;

struct request {
	struct slice input; /* begins with the request */
	struct buffer *out; /* where its reply goes ... */
	size_t mark; /* ... behind so many bytes */
	/* Set by the protocol's parse(): */
	size_t size; /* bytes of the input that it takes */
	enum request_class class;
	enum consistency consistency; /* READ */
	enum metric_operation operation; /* COUNT: it is not counted */
	bool is_last; /* the connection ends behind it ... */
	bool is_pause; /* ... or just waits for its results */
	/* Its reply is the same, whatever comes of the writes in front. */
	bool is_certain;
	/* READ: it is answered even if no leader confirms the read barrier. */
	bool needs_no_majority;
	/* WRITE: it may only read, like a script or a large read. */
	bool may_only_read;
	bool is_excess; /* refused, since its client has asked for too much */
	bool is_uncharged; /* it does not count towards the rate limits */
	bool is_denied; /* the client may not do that */
	bool is_long; /* it has taken several runs, and does not run anew */
	/* If it is not whole: */
	size_t memory_bytes; /* that it takes, as far as known */
	void (*invite)(struct buffer *out); /* asks for the rest; or NULL */
	/* Set by parse() or answer(): */
	bool is_error; /* the reply is one, for this reason */
	enum metric_reason reason;
	/* Called when it is sure that it does not run anew; or NULL. */
	void (*on_taken)(struct session *session);
	struct batch_builder *batch; /* WRITE: where it goes */
	struct batch_mark begun; /* where its groups begin */
	size_t old_bytes; /* about, of the values that the reply returns */
	struct lookup_counts lookups; /* of all sessions, before it began */
	struct pending_write write;
};

/* The reply is an error. */
static inline void
request_set_error(struct request *request, enum metric_reason reason)
{
	request->is_error = true;
	request->reason = reason;
}

#endif
