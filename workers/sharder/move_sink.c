#include "workers/sharder/move_sink.h"

#include "common/base/failure_timeout.h"
#include "common/base/mem.h"
#include "common/codec/integer.h"
#include "common/ipc/ipc_client.h"
#include "common/protocols/workers/write_hold.h"
#include "common/os/path.h"
#include "frontend/write_client/write_submit.h"

#define WAIT_MS failure_timeout(SILENCE_OF_WORKER, 5000)
/* Steps are submitted one at a time, and one is taken whatever its size. */
#define WAITING_BYTES_MAX ((size_t)1 << 20)

_Static_assert(MOVE_HOLD_MS <= WRITE_HOLD_MS_MAX, "the sink grants a hold");

struct move_sink {
	struct write_client *writer;
	struct ipc_client *holder;
	bool awaits_hold;
	move_outcome_fn *on_outcome;
	void *context;
};

static void
report_retry(struct move_sink *sink, struct slice reason)
{
	struct error err;

	error_set(&err, STATUS_UNAVAILABLE, "%.*s", (int)reason.size,
	    (const char *)reason.data);
	sink->on_outcome(sink->context, MOVE_RETRY, &err);
}

/* The driver repeats any step of its own shard that was not applied. */
static void
on_result(void *context, void *token, const struct write_result *result)
{
	struct move_sink *sink = context;

	if (result->outcome != WRITE_EVALUATED)
		report_retry(sink, slice_of_string(result->reason));
	else if (result->group.result != GROUP_APPLIED)
		report_retry(
		    sink, slice_of_string("the store has refused the step"));
	else
		sink->on_outcome(sink->context, MOVE_APPLIED, NULL);
}

static void
on_holder_ready(void *context, uint64_t incarnation)
{
}

static void
on_hold_reply(void *context, enum status status, struct slice payload)
{
	struct move_sink *sink = context;

	if (!sink->awaits_hold)
		return;
	sink->awaits_hold = false;
	if (status == STATUS_OK)
		sink->on_outcome(sink->context, MOVE_APPLIED, NULL);
	else
		report_retry(sink, payload);
}

static void
on_holder_lost(void *context)
{
	on_hold_reply(context, STATUS_UNAVAILABLE,
	    slice_of_string("there is no connection to the write sink"));
}

enum status
move_sink_create(struct loop *loop, const char *runtime_directory,
    move_outcome_fn *on_outcome, void *context, struct move_sink **out,
    struct error *err)
{
	struct move_sink *sink = mem_new(sizeof(*sink));
	char path[PATH_BYTES_MAX];
	const struct write_client_options writer = {.path = path,
	    .bytes_max = WAITING_BYTES_MAX,
	    .wait_ms = WAIT_MS,
	    .on_result = on_result,
	    .context = sink};
	const struct ipc_client_options holder = {.path = path,
	    .on_ready = on_holder_ready,
	    .on_reply = on_hold_reply,
	    .on_lost = on_holder_lost,
	    .context = sink};

	path_join(path, runtime_directory, "sink-0.sock");
	sink->on_outcome = on_outcome;
	sink->context = context;
	if (write_client_create(loop, &writer, &sink->writer, err) !=
		STATUS_OK ||
	    ipc_client_create(loop, &holder, &sink->holder, err) != STATUS_OK) {
		move_sink_close(sink);
		return err->code;
	}
	*out = sink;
	return STATUS_OK;
}

void
move_sink_close(struct move_sink *sink)
{
	if (sink == NULL)
		return;
	ipc_client_close(sink->holder);
	write_client_close(sink->writer);
	mem_free(sink);
}

static bool
send_hold(struct move_sink *sink, uint32_t duration_ms)
{
	uint8_t payload[sizeof(duration_ms)];

	if (!ipc_client_is_ready(sink->holder))
		return false;
	u32_store(payload, duration_ms);
	ipc_client_send(
	    sink->holder, IPC_HOLD, slice_of(payload, sizeof(payload)));
	return true;
}

void
move_sink_perform(struct move_sink *sink, const struct move_action *action)
{
	struct error err;

	if (action->kind == MOVE_HOLD) {
		sink->awaits_hold = true;
		if (!send_hold(sink, (uint32_t)action->duration_ms))
			on_holder_lost(sink);
	} else if (write_submit_group(sink->writer, &action->command, 1, sink,
		       &err) != STATUS_OK) {
		sink->on_outcome(sink->context, MOVE_RETRY, &err);
	}
}

void
move_sink_end_hold(struct move_sink *sink)
{
	/* Without a connection, the sink has restarted and has no hold. */
	(void)send_hold(sink, 0);
}
