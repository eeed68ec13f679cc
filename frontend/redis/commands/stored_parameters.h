/*
 * stored_parameters - the parameters of CONFIG SET that are entries of the
 * store. They apply to all nodes, and setting them is a write.
 */
#ifndef FRONTEND_REDIS_COMMANDS_STORED_PARAMETERS_H
#define FRONTEND_REDIS_COMMANDS_STORED_PARAMETERS_H

#include "common/engine/quota/size_limit.h"
#include "frontend/core/expiry/event_classes.h"
#include "frontend/redis/commands/resp_handlers.h"

static inline bool
stored_parameters_is_limit(struct slice name)
{
	return resp_is_word(name, MAXMEMORY_NAME) ||
	    resp_is_word(name, MAXMEMORY_POLICY_NAME);
}

static inline bool
stored_parameters_contain(struct slice name)
{
	return resp_is_word(name, EVENT_CLASSES_KEY) ||
	    stored_parameters_is_limit(name);
}

/* Returns true for a CONFIG SET that sets only such parameters. */
static inline bool
stored_parameters_are_set(const struct resp_call *call)
{
	for (uint32_t i = 2; i < call->count; i += 2)
		if (!stored_parameters_contain(call->arguments[i]))
			return false;
	return call->count % 2 == 0;
}

/* Returns true for such a CONFIG SET if it changes the shared size limit. */
static inline bool
stored_parameters_set_limit(const struct resp_call *call)
{
	for (uint32_t i = 2; i < call->count; i += 2)
		if (stored_parameters_is_limit(call->arguments[i]))
			return stored_parameters_are_set(call);
	return false;
}

#endif
