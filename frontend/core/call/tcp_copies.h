/*
 * tcp_copies - estimates the stored bytes that commands return or rewrite.
 *
 * The estimate reserves reply memory, and chooses the better route for a MULTI.
 * The store enforces its limits when it applies.
 */
#ifndef FRONTEND_CORE_CALL_TCP_COPIES_H
#define FRONTEND_CORE_CALL_TCP_COPIES_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/status.h"
#include "common/engine/command/batch.h"

struct tcp_store;

struct tcp_copies {
	size_t returned; /* bytes of values that the replies have */
	size_t rewritten; /* that EXPIRE and others write again */
	/* A read would return a whole chunked string, even to GETBIT. */
	bool reads_chunks;
};

/* Uses the current store, and the effects of the earlier commands. */
enum status
tcp_copies_estimate(struct batch_cursor commands, const struct tcp_store *store,
    struct tcp_copies *out, struct error *err) MUST_CHECK;

#endif
