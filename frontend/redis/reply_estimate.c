#include "frontend/redis/reply_estimate.h"

#include "common/base/limits.h"
#include "common/engine/reader/tcp_store.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"

/* For the lengths in a reply, and a score or an id as text. */
#define ELEMENT_OVERHEAD_BYTES 48U

#define UNKNOWN_BYTES ((uint64_t)RESP_REPLY_BYTES_MAX + 1)

static uint64_t
measure_value(const struct resp_call *call, struct slice key)
{
	const struct tcp_store *store = call->store;
	struct value_view view;
	struct tcp_entry entry;
	struct error ignored;
	bool found;

	if (key.size == 0 || key.size > KEY_BYTES_MAX)
		return 0;
	if (store->ask(store->context, call->database, key, &entry, &found,
		&ignored) != STATUS_OK)
		return UNKNOWN_BYTES;
	entry.key = key;
	if (!found || !value_view_open(store, &entry, &view))
		return 0;
	return view.bytes + view.count * ELEMENT_OVERHEAD_BYTES;
}

static void
add_command(void *context, const struct resp_call *call)
{
	const struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	uint64_t *bytes = context;

	/* GET, HGET and ZRANK return one element at most. */
	if ((call->command->flags & CMD_FAST) != 0 && call->count <= 3)
		return;
	if (resp_is_called(call, "keys"))
		*bytes += UNKNOWN_BYTES;
	for (uint32_t i = resp_keys_next(&keys, 0);
	     i != 0 && *bytes <= RESP_REPLY_BYTES_MAX;
	     i = resp_keys_next(&keys, i))
		*bytes += measure_value(call, call->arguments[i]);
}

bool
reply_estimate_is_huge(
    const struct resp_call *call, struct resp_transaction *transaction)
{
	uint64_t bytes = 0;

	if (transaction != NULL)
		resp_transaction_show(transaction, call, add_command, &bytes);
	else
		add_command(&bytes, call);
	return bytes > RESP_REPLY_BYTES_MAX;
}
