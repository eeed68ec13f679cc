#include "storaged/service/store_floor.h"

#include "common/engine/command/batch.h"
#include "common/os/random.h"
#include "storaged/engine.h"

struct store_floor
store_floor_make(const struct engine *engine)
{
	struct engine_log_state state;

	engine_log_state(engine, &state);
	return (struct store_floor){
	    .is_due = !format_floor_is_in(state.features),
	    .version = engine_is_new(engine) ? APPLY_VERSION_NEWEST
					     : APPLY_VERSION_FLOOR};
}

/* Frontends register when they start, which is no reason to raise the store. */
static bool
is_write(const struct engine_request *request)
{
	struct batch_origin origin;
	struct error ignored;

	return batch_decode_origin(
		   slice_of(request->batch, request->batch_size), &origin,
		   &ignored) == STATUS_OK &&
	    origin.number > 0;
}

/* Sets *refusal if the store stays due. Fails only if the engine has. */
static enum status
raise_store(struct store_floor *floor, struct engine *engine,
    struct error *refusal, struct error *err)
{
	struct engine_request steps[FLOOR_STEP_COUNT] = {0};
	struct buffer batches[FLOOR_STEP_COUNT] = {0};
	enum status status;
	uint64_t writer;

	random_fill(&writer, sizeof(writer));
	for (unsigned i = 0; i < FLOOR_STEP_COUNT; i++) {
		format_floor_encode(i, writer, floor->version, &batches[i]);
		steps[i].batch = batches[i].data + batches[i].start;
		steps[i].batch_size = buffer_size(&batches[i]);
	}
	status = engine_write(engine, steps, FLOOR_STEP_COUNT, err);
	/*
	 * The batch has no effect on a store that can have no key spaces
	 * (KEY_MARK_BYTES_MAX). Its writes pass, since one may delete that key.
	 */
	floor->is_due = steps[FLOOR_WRITE].status != STATUS_OK;
	*refusal = steps[FLOOR_REGISTRATION].status != STATUS_OK
	    ? steps[FLOOR_REGISTRATION].error
	    : steps[FLOOR_WRITE].error;
	for (unsigned i = 0; i < FLOOR_STEP_COUNT; i++) {
		buffer_deinit(&batches[i]);
		buffer_deinit(&steps[i].reply);
	}
	return status;
}

enum status
store_floor_write(struct store_floor *floor, struct engine *engine,
    struct engine_request *requests, size_t count, struct error *err)
{
	for (; UNLIKELY(floor->is_due) && count > 0; requests++, count--) {
		struct error *refusal = &requests->error;

		if (is_write(requests) &&
		    raise_store(floor, engine, refusal, err) != STATUS_OK)
			return err->code;
		if (floor->is_due && is_write(requests))
			requests->status = refusal->code;
		else if (engine_write(engine, requests, 1, err) != STATUS_OK)
			return err->code;
	}
	return engine_write(engine, requests, count, err);
}
