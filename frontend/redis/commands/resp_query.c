#include "frontend/redis/commands/resp_query.h"

#include "common/base/arithmetic.h"
#include "common/engine/reader/tcp_store.h"
#include "common/protocols/resp/resp_writer.h"
#include "frontend/core/session/logged_query.h"
#include "frontend/redis/commands/resp_handlers.h"

/* An invalid key is left to the handler, and a long one to the frontend. */
static bool
fits(const struct resp_call *call)
{
	size_t key_bytes = call->arguments[1].size;
	size_t bytes = 0;

	for (uint32_t i = 1; i < call->count; i++)
		bytes += call->arguments[i].size;
	return bytes <= KEY_QUERY_MEMBER_BYTES_MAX && key_bytes > 0 &&
	    key_bytes <= call->server->key_bytes_max;
}

bool
resp_query_suits_multi(const struct resp_call *call)
{
	const struct tcp_store *store = call->store;

	return (call->command->flags & CMD_QUERY) != 0 && fits(call) &&
	    (tcp_store_features(store) & FEATURE_APPLY_V5) != 0 &&
	    !store->time(store->context).resolves_held;
}

bool
resp_query_log(struct resp_call *call, const struct key_query *query)
{
	struct logged_query *logged = call->query;
	uint64_t count = key_query_elements_max(query);
	struct key_query sent = *query;

	if (!fits(call))
		return false;
	sent.is_required = logged->is_required;
	logged->command.database = call->database;
	logged->command.key = call->arguments[1];
	logged->command.value = key_query_encode(&sent, logged->bytes);
	if (count > 0)
		logged->reply_bytes_max = KEY_ANSWER_ELEMENT_BYTES_MAX +
		    u64_min(count, KEY_ANSWER_ELEMENTS_MAX) *
			RESP_PUT_BYTES_MAX;
	/* Only a trial shows whether an open-ended range is small. */
	return !logged->needs_trial && count <= KEY_ANSWER_ELEMENTS_MAX;
}

bool
resp_query_take_answer(struct resp_call *call, struct key_answer *out)
{
	if (!key_answer_decode(call->answer, out))
		return resp_reject_limit(call, RESP_ERROR_DAMAGED);
	if (out->is_unreadable)
		return resp_reject_limit(call,
		    "ERR the value is corrupt; see the log of the node that "
		    "accepted the writes");
	resp_count_lookup(call, call->arguments[1], out->has_key);
	return !out->is_wrong_type || resp_reject(call, RESP_ERROR_TYPE);
}
