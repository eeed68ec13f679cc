#include "frontend/redis/commands/transactions/write_intent.h"

#include "frontend/redis/commands/transactions/resp_transaction_private.h"

bool
write_intent_is_read_form(const struct resp_call *call)
{
	const struct resp_command *command = call->command;

	/* These commands read their first key, and may write another. */
	return (command->flags & CMD_READ_FORM) != 0 &&
	    (key_specs_uses(command->keys, call->arguments, call->count, 1) &
		USE_RO) != 0 &&
	    resp_keys_find(command, call->arguments, call->count).other == 0;
}

bool
write_intent_is_queued(const struct resp_call *exec)
{
	const struct resp_transaction *transaction = exec->session->transaction;

	return transaction != NULL && transaction->has_write_intent;
}
