/*
 * script_reservation - when a set of scripts reserves the keys and ranges that
 * it has read (frontend/core/session/reservations.h), and for how long. The
 * reservation belongs to the set's first script.
 *
 * Private to script_commit.c.
 */
#ifndef FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_RESERVATION_H
#define FRONTEND_REDIS_SCRIPT_CLIENT_SCRIPT_RESERVATION_H

#include "common/engine/command/batch.h"
#include "frontend/redis/script_client/script_call.h"

struct front;

/* Appends what the set is to reserve, if anything, should it conflict. */
void script_reservation_plan(const struct script_call *first,
    const struct batch *commands, struct buffer *keys);

/* Call after a conflict. Returns true if it has reserved the planned keys. */
bool script_reservation_make(
    struct front *front, struct script_call *first, struct buffer *keys);

/*
 * Returns true if the set writes a key under a reservation that is older than
 * those of its own scripts.
 */
bool script_reservation_holds(const struct front *front,
    const struct script_calls *calls, const struct batch *commands);

/*
 * Returns true if the commit omits `command`, which checks that no listed key
 * has expired. A reservation cannot stop time, so a script that lists a cache
 * would never commit. Its second reservation holds back all writes, and it then
 * commits with the keys that were live at its start, as it does in Redis.
 */
bool script_reservation_waives(const struct script_call *first,
    const struct command *previous, const struct command *command);

#endif
