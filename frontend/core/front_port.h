/*
 * front_port - a front from the moment that its worker starts until it ends.
 */
#ifndef FRONTEND_CORE_FRONT_PORT_H
#define FRONTEND_CORE_FRONT_PORT_H

#include "frontend/core/worker/front.h"

/*
 * The whole of a worker's main(): opens what its settings name, and serves by
 * that of the roles, up to a NULL, which they say. Returns its exit code.
 */
int front_main(const struct front_role *const *roles);

/*
 * CLIENT PAUSE: holds requests for `ms`; FRONT_PAUSES_NONE ends the pause. A
 * second call can extend or widen an active pause, but not shorten or narrow
 * it.
 */
void front_pause(struct front *front, enum front_pause pause, uint64_t ms);

#endif
