/*
 * reply_scanner - finds the end of a request's replies as they arrive, and
 * keeps them within a limit.
 *
 * A reply that does not fit is discarded, and an error takes its place. So a
 * client still gets the other results of its pipeline or transaction.
 *
 * Threads  Pure.
 */
#ifndef FRONTEND_HTTP_BRIDGE_REPLY_SCANNER_H
#define FRONTEND_HTTP_BRIDGE_REPLY_SCANNER_H

#include "common/base/buffer.h"
#include "common/protocols/resp/resp_reply.h"

/* The error that replaces a reply, and its code. */
#define REPLY_TOO_LARGE "TOOLARGE"
#define REPLY_TOO_LARGE_ERROR                                                \
	REPLY_TOO_LARGE " the command has run, but its result does not fit " \
			"into the response: request less at a time"

/* A reply of at most this size is kept even beyond the limit. */
#define REPLY_KEPT_BYTES 160U

/* The caller sets the first three fields, and zeroes the others. */
struct reply_scanner {
	size_t bytes_max;
	uint64_t awaited_replies; /* including the one to BRIDGE_END */
	bool awaits_exec; /* its elements are kept or replaced one by one */
	uint64_t discarded_bytes;
	size_t scanned_bytes;
	/* Of the current reply: */
	size_t start; /* its offset */
	uint64_t awaited_tokens;
	uint64_t skipped_bytes; /* the rest of a string, still to arrive */
	bool is_discarded;
};

/* Continues after bytes were appended to `replies`, which it may edit. */
enum resp_read
reply_scanner_scan(struct reply_scanner *scanner, struct buffer *replies);

/*
 * Appends the error for a reply that does not fit, given its first bytes. An
 * error is only shortened, since its command may not have run.
 */
void reply_substitute_append(struct buffer *out, struct slice reply);

#endif
