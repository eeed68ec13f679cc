#include "frontend/redis/reply_estimate.h"

#include "common/base/limits.h"
#include "common/engine/reader/tcp_store.h"
#include "common/engine/reader/value_view.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/transactions/resp_transaction.h"

/* For the lengths in a reply, and a score or an id as text. */
#define ELEMENT_OVERHEAD_BYTES 48U

#define UNKNOWN_BYTES ((uint64_t)RESP_REPLY_BYTES_MAX + 1)

struct estimate {
	uint64_t bytes;
	bool has_large_value;
};

static void
add_value(
    struct estimate *estimate, const struct resp_call *call, struct slice key)
{
	const struct tcp_store *store = call->store;
	struct value_view view;
	struct tcp_entry entry;
	struct error ignored;
	bool found;

	if (key.size == 0 || key.size > KEY_BYTES_MAX)
		return;
	if (store->ask(store->context, call->database, key, &entry, &found,
		&ignored) != STATUS_OK) {
		estimate->bytes += UNKNOWN_BYTES;
		return;
	}
	entry.key = key;
	if (!found || !value_view_open(store, &entry, &view))
		return;
	estimate->bytes += view.bytes + view.count * ELEMENT_OVERHEAD_BYTES;
	estimate->has_large_value |= view.is_large;
}

static void
add_keys(void *context, const struct resp_call *call)
{
	const struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	struct estimate *estimate = context;

	for (uint32_t i = resp_keys_next(&keys, 0);
	     i != 0 && estimate->bytes <= RESP_REPLY_BYTES_MAX;
	     i = resp_keys_next(&keys, i))
		add_value(estimate, call, call->arguments[i]);
}

static void
add_command(void *context, const struct resp_call *call)
{
	struct estimate *estimate = context;

	/* GET, HGET and ZRANK return one element at most. */
	if ((call->command->flags & CMD_FAST) != 0 && call->count <= 3)
		return;
	if (resp_is_called(call, "keys"))
		estimate->bytes += UNKNOWN_BYTES;
	add_keys(estimate, call);
}

bool
reply_estimate_is_huge(
    const struct resp_call *call, struct resp_transaction *transaction)
{
	struct estimate estimate = {0};

	if (transaction != NULL)
		resp_transaction_show(
		    transaction, call, add_command, &estimate);
	else
		add_command(&estimate, call);
	return estimate.bytes > RESP_REPLY_BYTES_MAX;
}

bool
reply_estimate_has_large_value(
    const struct resp_call *call, struct resp_transaction *transaction)
{
	struct estimate estimate = {0};

	resp_transaction_show(transaction, call, add_keys, &estimate);
	return estimate.has_large_value;
}
