/* pop_size - predicts the reply to a pop, to reserve memory for it. */
#ifndef FRONTEND_REDIS_BLOCKING_POP_SIZE_H
#define FRONTEND_REDIS_BLOCKING_POP_SIZE_H

#include "common/engine/command/batch.h"
#include "frontend/redis/commands/resp_commands.h"

struct tcp_shared;

/* The forms of pops follow one another. */
static inline bool
pop_size_applies(enum pending_form form)
{
	return form >= PENDING_POPPED && form <= PENDING_TAKEN_ONE;
}

/*
 * Estimates the bytes that the pops of one group return, by the average size of
 * the elements. Returns 0 if they are few, or not known.
 */
size_t pop_size_estimate(struct tcp_shared *tcp, struct batch_cursor commands);

#endif
