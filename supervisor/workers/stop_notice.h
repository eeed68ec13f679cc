/*
 * stop_notice - announces a shutdown or an upgrade to the frontends.
 *
 * A frontend that stops waits for its clients' open transactions. In a stop of
 * the whole node, no successor serves other clients meanwhile. So the frontends
 * first get STOP_SOON, and all workers keep serving while one of them answers
 * that a client delays the stop. A frontend bounds that delay by itself
 * (frontend/core/session/session_stop.h).
 */
#ifndef SUPERVISOR_WORKERS_STOP_NOTICE_H
#define SUPERVISOR_WORKERS_STOP_NOTICE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct child;

/*
 * Sends STOP_SOON to each running worker that supports it. If the workers have
 * successors, only the clients that cannot be handed over delay the stop.
 */
void stop_notice_send(
    struct child *children, size_t count, bool has_successors, uint64_t now_ms);

/*
 * Returns the time until which the latest reports delay the stop; 0 if they do
 * not. A worker that hangs delays it only briefly.
 */
uint64_t stop_notice_delay_end_ms(
    const struct child *children, size_t count, uint64_t now_ms);

#endif
