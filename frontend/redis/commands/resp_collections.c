#include "frontend/redis/commands/resp_collections.h"

#include "frontend/redis/commands/resp_handlers.h"
#include "common/engine/reader/tcp_store.h"

bool
resp_open_collection(struct resp_call *call, uint32_t index, unsigned types,
    struct value_view *out)
{
	struct batch_builder *batch = call->batch;
	struct arena *memory = &call->task->memory;
	struct tcp_entry entry;
	struct error err;
	bool is_read;
	bool found;

	if (resp_check_collected(memory->size_bytes, &err) != STATUS_OK) {
		(void)resp_reply_failure(call, &err);
		return false;
	}
	/* A worker's store includes the transaction's earlier writes. */
	if (call->command->class == REQUEST_WRITE)
		call->batch = NULL;
	is_read = resp_look_up(call, index, &entry, &found);
	call->batch = batch;
	if (!is_read)
		return false;
	if (!found)
		entry = (struct tcp_entry){
		    .type = (enum value_type)__builtin_ctz(types)};
	if ((types >> entry.type & 1U) == 0)
		return resp_reject(call, RESP_ERROR_TYPE);
	entry.key = call->arguments[index];
	entry.value = arena_dup(memory, entry.value);
	return value_view_open_copy(call->store, &entry, out) ||
	    resp_reject_limit(call, RESP_ERROR_DAMAGED);
}
