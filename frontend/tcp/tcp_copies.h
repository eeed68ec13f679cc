/*
 * tcp_copies - how much the values are that a batch copies.
 *
 * Commands that return an old value, or write it again with another deadline,
 * take room that only the store knows (common/command/FORMAT.md, REPLY_FULL). A
 * batch that has no room for one of them is cut there, which must not happen in
 * the middle of a transaction: so it is added up before.
 */
#ifndef FRONTEND_TCP_TCP_COPIES_H
#define FRONTEND_TCP_TCP_COPIES_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/status.h"
#include "common/command/batch.h"

struct tcp_size;
struct tcp_store;

/* Whether the store will refuse a command because of a size limit. */
enum tcp_risk {
	TCP_RISK_NONE,
	/* Only evaluating the command can decide, or it reads many chunks. */
	TCP_RISK_POSSIBLE,
	TCP_RISK_LIKELY,
};

/* Zeroed: of no command. */
struct tcp_copies {
	size_t returned; /* bytes of values that the replies have */
	size_t rewritten; /* that EXPIRE and others write again */
	enum tcp_risk risk; /* the highest of all commands */
	struct tcp_size *sizes; /* by key, of what it has by now */
	size_t size_count;
	size_t size_capacity; /* a power of two, or 0 */
	/* For tcp_gather(): */
	uint32_t number; /* of the batch: write_client_next() */
	uint32_t drop_count; /* of it */
	struct batch_mark mark; /* up to which it counts */
};

/*
 * Adds what the next commands copy, as the store is now and by those before
 * them, or a little more.
 */
enum status
tcp_copies_add(struct tcp_copies *copies, struct batch_cursor commands,
    const struct tcp_store *store, struct error *err) MUST_CHECK;

void tcp_copies_deinit(struct tcp_copies *copies);

#endif
