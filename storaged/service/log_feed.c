#include "storaged/service/log_feed.h"

#include <string.h>

#include "common/protocols/workers/apply_message.h"
#include "storaged/engine.h"

static void
on_result(void *context, enum status status, struct slice content)
{
	apply_reply_answer(context, status, content);
}

enum status
log_feed_apply(
    struct engine *engine, struct engine_request *apply, struct error *err)
{
	struct apply_reply_builder builder;
	struct engine_results results = {&builder, on_result};
	struct error refusal = {0};
	struct engine_log_state state;
	struct apply_progress progress;
	struct apply_request request;
	struct apply_entry entry;
	enum status status = STATUS_OK;

	apply->status = apply_request_decode(
	    slice_of(apply->batch, apply->batch_size), &request, &apply->error);
	if (apply->status != STATUS_OK)
		return STATUS_OK;
	apply_reply_start(&builder, request.wants_answers);
	while (status == STATUS_OK && refusal.code == STATUS_OK &&
	    !apply_reply_is_full(&builder) &&
	    apply_request_next(&request, &entry)) {
		struct engine_entry next = {
		    entry.index, entry.term, entry.bundle};

		status = engine_apply(engine, &next, &results, &refusal, err);
		if (status == STATUS_OK && refusal.code == STATUS_OK)
			apply_reply_end_entry(&builder);
	}
	engine_log_state(engine, &state);
	progress = (struct apply_progress){state.applied_index,
	    state.durable_index, state.space, state.is_damaged};
	apply_reply_finish(&builder, &progress, &refusal, &apply->reply);
	return status;
}

void
log_feed_state(const struct engine *engine, const uint8_t store_id[16],
    struct buffer *reply)
{
	uint8_t bytes[APPLY_STATE_BYTES];
	struct engine_log_state from;
	struct apply_state state;

	engine_log_state(engine, &from);
	state = (struct apply_state){
	    .applied_index = from.applied_index,
	    .applied_term = from.applied_term,
	    .applied_batches = from.applied_batches,
	    .durable_index = from.durable_index,
	    .durable_term = from.durable_term,
	    .sequence = from.sequence,
	    .store_clock_ms = from.store_clock_ms,
	    .is_live = from.is_live,
	    .is_new = engine_is_new(engine),
	    .features = from.features,
	    .disk_floor_bytes = from.disk_floor_bytes,
	};
	memcpy(state.store_id, store_id, APPLY_STORE_ID_BYTES);
	apply_state_encode(&state, bytes);
	buffer_append(reply, bytes, sizeof(bytes));
}
