#include "frontend/redis/commands/resp_slots.h"

#include "common/codec/key_slot.h"
#include "frontend/redis/commands/resp_handlers.h"
#include "frontend/redis/commands/resp_transaction.h"

int
resp_slot_of(const struct resp_call *call)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);
	int slot = SLOT_NONE;

	for (uint32_t i = 0; (i = resp_keys_next(&keys, i)) != 0;) {
		int next = key_slot(call->arguments[i]);

		if (slot != SLOT_NONE && slot != next)
			return SLOT_SEVERAL;
		slot = next;
	}
	return slot;
}

bool
resp_tags_differ(const struct resp_call *call)
{
	struct resp_keys keys =
	    resp_keys_find(call->command, call->arguments, call->count);

	uint32_t first = resp_keys_next(&keys, 0);

	for (uint32_t i = first; i != 0; i = resp_keys_next(&keys, i))
		if (!slice_equal(key_tag(call->arguments[i]),
			key_tag(call->arguments[first])))
			return true;
	return false;
}

enum answer
resp_slots_refuse(struct resp_call *call)
{
	if (call->session->transaction != NULL)
		resp_transaction_break(call->session->transaction);
	return resp_refuse(
	    call, "CROSSSLOT Keys in request don't hash to the same slot");
}
