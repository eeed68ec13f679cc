/*
 * evictor - keeps evicting databases at their size
 * (common/engine/quota/README.md).
 *
 * One worker of each node has an evictor. It records the uses of keys
 * (use_history.h), and exchanges them with the other members
 * (report_exchange.h). On the leader it also deletes victims (victim_sweep.h)
 * with ordinary writes.
 *
 * Failure    Failed rounds are retried. A lost use only costs some hits.
 * Threads    The loop's thread writes. Another thread reads the store.
 */
#ifndef FRONTEND_CORE_EVICTION_EVICTOR_H
#define FRONTEND_CORE_EVICTION_EVICTOR_H

#include <stdbool.h>

struct evictor;
struct front;
struct message;

struct evictor *evictor_start(struct front *front);

/* Call after the write client is closed. Accepts NULL. */
void evictor_close(struct evictor *evictor);

/* Returns true if the message is a node's report. Accepts NULL. */
bool evictor_receive(struct evictor *evictor, const struct message *message);

/* Call when the limits of the front have changed. Accepts NULL. */
void evictor_reconfigure(struct evictor *evictor);

#endif
