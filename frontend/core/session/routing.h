/*
 * routing - decides whether this shard serves a request, for all protocols.
 *
 * A protocol asks while front->is_sharded is set, after it has checked the
 * client's permissions: a client that may not run a request learns no address.
 * The slot table may be a second old. The store checks every key again, so
 * that costs a late redirect at worst (common/engine/shard/README.md).
 *
 * A request waits while a move hands its slot over to this shard, for at most
 * limits.park_timeout. It also waits briefly if the map has no owner, and
 * after a start of the node, until the sharder has asked the other shards.
 */
#ifndef FRONTEND_CORE_SESSION_ROUTING_H
#define FRONTEND_CORE_SESSION_ROUTING_H

#include <stdbool.h>

#include "common/base/status.h"
#include "common/engine/shard/slot.h"

struct front;
struct request;
struct session;

enum routing_verdict {
	ROUTING_HERE,
	ROUTING_WAITS, /* the protocol returns ANSWER_WAITS */
	ROUTING_REFUSED,
};

/*
 * `slot` is any value of slot.h. A refusal has one of these statuses:
 *
 *   MOVED       another shard has the slot: see front_shard_redirect()
 *   CROSS_SLOT  SLOT_SEVERAL or SLOT_EVERY, and there are several shards
 *   any other   this shard serves no keys now; the message says why
 */
enum routing_verdict routing_check(struct session *session,
    const struct request *request, int slot, struct error *err);

/* Like routing_check(), for a request that lists the addresses of shards. */
enum routing_verdict routing_await_start(
    struct session *session, const struct request *request, struct error *err);

/* The fast path of routing_check(). If it returns false, call that. */
bool routing_is_here(const struct front *front, int slot);

/* Returns true if the store has joined, but the node lacks a majority. */
bool routing_is_isolated(struct front *front);

/*
 * For a parser, if routing_is_isolated(). If `slot` is foreign, the read gets
 * its redirect instead of waiting for a majority. The protocol must never serve
 * such a read, which has `needs_no_majority`, even if the table has changed.
 */
void routing_prepare_redirect(
    const struct front *front, struct request *request, int slot);

/* Sets the error of such a read that routing_check() has not refused. */
void routing_fail_isolated(struct error *err);

/* Returns false if the store serves no keys until it joins a deployment. */
bool routing_has_joined(struct front *front);

/*
 * Loads the current slot table. Call when input arrives: a write needs no other
 * refresh, and the store does not refuse the writes of a fenced shard.
 */
void routing_refresh(struct front *front);

#endif
