/*
 * replies - counts the replies of one connection, without storing them.
 *
 * Only headers are parsed: the lines of RESP2, the headers and chunk sizes of
 * HTTP, and the frame headers of the binary protocol.
 *
 * Failure: an error reply, or a reply without a request, ends the program.
 */
#ifndef TESTS_BENCH_CLIENT_REPLIES_H
#define TESTS_BENCH_CLIENT_REPLIES_H

#include "common/base/slice.h"

enum protocol {
	PROTOCOL_RESP,
	PROTOCOL_BINARY,
	PROTOCOL_HTTP,
	PROTOCOL_HTTP_HEAD, /* the replies have no bodies */
};

/* Counts that show whether the requests found data. */
struct reply_counts {
	uint64_t values; /* RESP: strings and numbers */
	uint64_t zeros; /* the reply 0, or a binary write without effect */
	uint64_t misses; /* RESP: nils, negative numbers and empty arrays */
};

struct replies {
	enum protocol protocol;
	struct reply_counts *counts; /* borrowed */
	uint64_t awaited; /* replies that have not begun */
	uint64_t nested; /* elements of the current reply that have not begun */
	size_t skip_bytes; /* the rest of the current string or body */
};

/*
 * Returns the number of bytes that it has consumed. The rest is an incomplete
 * header, which the caller passes again with the bytes that follow.
 */
size_t replies_consume(struct replies *replies, struct slice input);

static inline bool
replies_are_pending(const struct replies *replies)
{
	return replies->awaited + replies->nested + replies->skip_bytes > 0;
}

#endif
