#include "frontend/redis/commands/write_intent.h"

#include "frontend/redis/commands/resp_transaction_private.h"

bool
write_intent_is_read_form(const struct resp_call *call)
{
	const struct resp_command *command = call->command;

	/* These commands read their first key, and may write another. */
	if ((command->flags & CMD_WRITE) == 0 ||
	    (command->flags & (CMD_MOVABLEKEYS | CMD_BIT_FIELDS)) == 0 ||
	    command->first_key != 1 ||
	    (resp_key_uses(command, call->arguments, call->count, 1) &
		USE_RO) == 0)
		return false;
	return resp_keys_find(command, call->arguments, call->count).other == 0;
}

bool
write_intent_is_queued(const struct resp_call *exec)
{
	const struct resp_transaction *transaction = exec->session->transaction;

	return transaction != NULL && transaction->has_write_intent;
}
