#include "common/protocols/workers/write_hold.h"

#include "common/base/attributes.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/engine/command/batch.h"
#include "common/ipc/ipc_server.h"
#include "common/loop/loop.h"

struct write_hold {
	bool is_on;
	bool delays_steps;
	struct ipc_server *server; /* that received the hold */
	struct loop_timer *lapse;
	struct ipc_request *request; /* NULL once it is answered */
	void (*on_end)(void *context);
	void *context;
};

static void
on_lapse(void *context)
{
	write_hold_end(context);
}

struct write_hold *
write_hold_create(
    struct loop *loop, void (*on_end)(void *context), void *context)
{
	struct write_hold *hold = mem_new(sizeof(*hold));

	hold->lapse = loop_timer_create(loop, on_lapse, hold);
	hold->on_end = on_end;
	hold->context = context;
	return hold;
}

void
write_hold_close(struct write_hold *hold)
{
	if (hold == NULL)
		return;
	loop_timer_close(hold->lapse);
	mem_free(hold);
}

void
write_hold_add(
    struct write_hold *hold, struct ipc_request *request, struct slice payload)
{
	uint32_t duration_ms;

	if (!u32_take(&payload, &duration_ms) ||
	    duration_ms > WRITE_HOLD_MS_MAX) {
		ipc_request_reply(request, STATUS_INVALID,
		    slice_of_string("the duration is missing or too long"));
		return;
	}
	write_hold_end(hold);
	if (duration_ms == 0) {
		ipc_request_reply(request, STATUS_OK, SLICE_EMPTY);
		return;
	}
	hold->is_on = true;
	hold->delays_steps = payload.size > 0 && payload.data[0] == 1;
	hold->server = ipc_request_server(request);
	hold->request = request;
	loop_timer_start(hold->lapse, duration_ms);
}

/* The sharder may have to register again before its next step. */
bool
write_hold_delays(const struct write_hold *hold, const struct batch *batch)
{
	return hold->is_on &&
	    (hold->delays_steps ||
		(batch->kind != BATCH_REGISTRATION &&
		    (batch->features & FEATURE_SHARDS) == 0));
}

bool
write_hold_postpone(const struct write_hold *hold, struct ipc_request *request,
    struct slice payload)
{
	struct error ignored;
	struct batch batch;

	if (LIKELY(!hold->is_on) ||
	    batch_decode(payload, &batch, &ignored) != STATUS_OK ||
	    !write_hold_delays(hold, &batch))
		return false;
	ipc_request_postpone(request);
	return true;
}

bool
write_hold_is_pending(const struct write_hold *hold)
{
	return hold->request != NULL;
}

void
write_hold_confirm(struct write_hold *hold)
{
	if (hold->request != NULL)
		ipc_request_reply(hold->request, STATUS_OK, SLICE_EMPTY);
	hold->request = NULL;
}

void
write_hold_end(struct write_hold *hold)
{
	if (!hold->is_on)
		return;
	if (hold->request != NULL)
		ipc_request_reply(hold->request, STATUS_TIMEOUT,
		    slice_of_string("the hold ended before the earlier writes "
				    "were applied"));
	hold->request = NULL;
	hold->is_on = false;
	loop_timer_stop(hold->lapse);
	ipc_server_resume(hold->server);
	if (hold->on_end != NULL)
		hold->on_end(hold->context);
}
