/*
 * message_audit - detects published messages that were lost between nodes.
 *
 * A replicator that dies takes its queues and counters with it, so the workers
 * count for themselves. A publishing worker reports its total among its
 * messages (PUBSUB_TOTAL in common/pubsub/pubsub_event.h), and a receiving
 * worker compares that with the number that has arrived.
 *
 * Threads  Pure.
 * Limits   AUDIT_PUBLISHERS_MAX; beyond that, the publisher that has been
 *          silent for longest is forgotten.
 */
#ifndef FRONTEND_CORE_MESSAGING_MESSAGE_AUDIT_H
#define FRONTEND_CORE_MESSAGING_MESSAGE_AUDIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define AUDIT_PUBLISHERS_MAX 1024u

struct audited_publisher;
struct pubsub_total;
struct state_coder;

/* Zeroed but for started_ms: no publisher is known. */
struct message_audit {
	uint64_t started_ms; /* no earlier message can have arrived */
	struct audited_publisher *publishers;
	size_t count;
};

void message_audit_deinit(struct message_audit *audit);

/* Counts a message that has arrived from the worker with this id. */
void message_audit_count(
    struct message_audit *audit, uint64_t publisher, uint64_t now_ms);

/* A loss was reported otherwise, so the next totals need not report it. */
void message_audit_excuse(struct message_audit *audit);

/*
 * Returns true if messages are missing since the publisher's previous total,
 * and may have been published at or after `subscribed_ms`.
 */
bool message_audit_check(struct message_audit *audit,
    const struct pubsub_total *total, uint64_t subscribed_ms, uint64_t now_ms);

void message_audit_code(struct message_audit *audit, struct state_coder *coder);

#endif
