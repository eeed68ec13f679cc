/*
 * report_exchange - sends this node's reports (node_report.h) to the others,
 * and acts on theirs.
 *
 * The leader adds the keys that followers have read to its access log, and
 * evicts down to the smallest target of any node. While one node's disk is low,
 * all nodes hold the writes to caches. That ends before they time out, since
 * one full disk must not stop a cluster.
 *
 * Threads    All on the loop's thread.
 */
#ifndef FRONTEND_CORE_EVICTION_REPORT_EXCHANGE_H
#define FRONTEND_CORE_EVICTION_REPORT_EXCHANGE_H

#include "frontend/core/eviction/node_report.h"

struct front;
struct message;

/* The smallest target that was reported lately. */
struct reported_target {
	uint64_t bytes;
	uint64_t expires_ms;
};

/* Zeroed, except for `front`. */
struct report_exchange {
	struct front *front;
	uint64_t sent_ms;
	uint64_t low_since_ms; /* this node's disk; 0: it is not low */
	uint64_t holds_until_ms;
	struct reported_target targets[SIZE_LIMIT_COUNT];
	struct node_report outgoing;
	struct node_report incoming;
};

/*
 * Sends a report if one is due. With a `log_position`, that is at once, and the
 * report takes the hashes of the access log from there on.
 */
void
report_exchange_step(struct report_exchange *exchange, uint64_t *log_position);

bool report_exchange_is_for(const struct message *message);
void report_exchange_receive(
    struct report_exchange *exchange, const struct message *message);

/* Returns the smaller of `own_bytes` and the reported targets of a limit. */
uint64_t report_exchange_target(const struct report_exchange *exchange,
    unsigned number, uint64_t own_bytes);

#endif
