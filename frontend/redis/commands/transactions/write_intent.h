/*
 * write_intent - whether a call asks for a write, whatever the data is.
 *
 * Such a call needs current data and room in the write queue. Any other can be
 * answered by a local read. A script has no known intent until it has run.
 */
#ifndef FRONTEND_REDIS_COMMANDS_TRANSACTIONS_WRITE_INTENT_H
#define FRONTEND_REDIS_COMMANDS_TRANSACTIONS_WRITE_INTENT_H

#include <stdbool.h>

#include "frontend/redis/commands/resp_commands.h"
#include "frontend/redis/commands/resp_table.h"

/*
 * Returns true for a write command that only reads with these arguments: SORT
 * and GEORADIUS without STORE, and BITFIELD with nothing but GET.
 */
bool write_intent_is_read_form(const struct resp_call *call);

/* Returns true for an EXEC if a queued command asks for a write. */
bool write_intent_is_queued(const struct resp_call *exec);

static inline bool
write_intent_exists(const struct resp_call *call)
{
	uint64_t flags = call->command->flags;

	if ((flags & CMD_WRITE) == 0)
		return call->command->kind == KIND_EXEC &&
		    write_intent_is_queued(call);
	return (flags & CMD_READ_FORM) == 0 || !write_intent_is_read_form(call);
}

#endif
