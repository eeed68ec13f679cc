/*
 * turn_work - what the requests of one client have cost in one turn of a
 * frontend's event loop. A pipeline can hold thousands of short requests on
 * large values, and other clients wait until the turn ends.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TURN_WORK_H
#define FRONTEND_REDIS_COMMANDS_TURN_WORK_H

#include <stddef.h>

#include "common/loop/loop.h"

struct turn_work {
	struct loop *loop; /* NULL outside a frontend */
	uint64_t turn_ns;
	uint32_t probed_bytes; /* of values that resp_have_keys() has read */
	uint32_t path_steps; /* of JSON commands */
};

/* Resets the counts if a new turn has begun. */
static inline struct turn_work *
turn_work_update(struct turn_work *work)
{
	uint64_t now_ns = work->loop != NULL ? loop_now_ns(work->loop) : 0;

	if (work->turn_ns != now_ns)
		*work =
		    (struct turn_work){.loop = work->loop, .turn_ns = now_ns};
	return work;
}

#endif
