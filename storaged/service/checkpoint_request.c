#include "storaged/service/checkpoint_request.h"

#include <inttypes.h>
#include <string.h>

#include "common/ipc/checkpoint_message.h"
#include "common/ipc/ipc_server.h"
#include "common/log/log.h"
#include "storaged/engine.h"

static enum status
start_engine(struct checkpoint_request *checkpoint, struct engine *engine,
    struct slice path, struct error *err)
{
	if (checkpoint->request != NULL)
		return error_set(err, STATUS_BUSY,
		    "checkpoint %.150s is in progress", checkpoint->target);
	if (path.size == 0 || path.size >= sizeof(checkpoint->target) ||
	    memchr(path.data, 0, path.size) != NULL)
		return error_set(err, STATUS_INVALID, "invalid directory path");
	memcpy(checkpoint->target, path.data, path.size);
	checkpoint->target[path.size] = '\0';
	return engine_checkpoint_begin(engine, checkpoint->target, err);
}

void
checkpoint_request_begin(struct checkpoint_request *checkpoint,
    struct engine *engine, struct ipc_request *request, struct slice path)
{
	struct error err;

	if (start_engine(checkpoint, engine, path, &err) != STATUS_OK) {
		ipc_request_reply(request, err.code, slice_of_string(err.text));
		return;
	}
	checkpoint->request = request;
}

static void
reply_failure(struct checkpoint_request *checkpoint, const struct error *err)
{
	struct ipc_request *request = checkpoint->request;

	log_event(LOG_WARN, "checkpoint_failed", "error=\"%s\"", err->text);
	checkpoint->request = NULL;
	ipc_request_reply(request, err->code, slice_of_string(err->text));
}

static void
reply_made(
    struct checkpoint_request *checkpoint, const struct engine_checkpoint *made)
{
	const struct checkpoint_message message = {made->sequence,
	    made->store_clock_ms, made->table_count, made->table_bytes,
	    made->applied_index, made->applied_term};
	struct ipc_request *request = checkpoint->request;
	struct buffer json = {0};

	log_event(LOG_INFO, "checkpoint_made",
	    "sequence=%" PRIu64 " tables=%" PRIu64 " bytes=%" PRIu64,
	    message.sequence, message.table_count, message.table_bytes);
	checkpoint_message_encode(&message, &json);
	checkpoint->request = NULL;
	ipc_request_reply(request, STATUS_OK, buffer_slice(&json));
	buffer_deinit(&json);
}

void
checkpoint_request_poll(
    struct checkpoint_request *checkpoint, struct engine *engine)
{
	struct engine_checkpoint made;
	struct error err;

	if (checkpoint->request == NULL ||
	    !engine_checkpoint_take(engine, &made, &err))
		return;
	if (err.code == STATUS_OK)
		reply_made(checkpoint, &made);
	else
		reply_failure(checkpoint, &err);
}

void
checkpoint_request_abort(
    struct checkpoint_request *checkpoint, const struct error *reason)
{
	if (checkpoint->request != NULL)
		reply_failure(checkpoint, reason);
}
