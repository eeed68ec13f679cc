/*
 * growth_bound - the most that a command can add to the size of its database,
 * whatever the store holds. Each row of operations.def names its bound.
 *
 * Threads  Pure.
 */
#ifndef COMMON_ENGINE_COMMAND_GROWTH_BOUND_H
#define COMMON_ENGINE_COMMAND_GROWTH_BOUND_H

#include <stdint.h>

#include "common/engine/command/command.h"

/* The bound of a command that copies a collection of any size. */
#define GROWTH_UNBOUNDED ((uint64_t)1 << 40)

/*
 * Returns the bound for a valid command, with its key if it may create that.
 * common/engine/types/mutation_growth.h states what it leaves out.
 */
uint64_t growth_bound(const struct command *command);

/* Returns that database: a piece of a move adds to database 0. */
static inline unsigned
growth_database(const struct command *command)
{
	return UNLIKELY(command->op == COMMAND_SLOTS) &&
		command->delta == SLOTS_PIECE
	    ? 0
	    : command->database;
}

/*
 * The second half of an LMOVE is unbounded by itself. Returns the bound of a
 * command that directly follows `last`, which is zeroed if there is none.
 */
uint64_t
growth_bound_after(const struct command *last, const struct command *command);

#endif
