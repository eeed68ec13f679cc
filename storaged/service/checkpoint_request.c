#include "storaged/service/checkpoint_request.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#include "common/ipc/ipc_server.h"
#include "common/log/log.h"
#include "common/store/store_layout.h"
#include "common/worker/settings.h"
#include "common/worker/worker.h"
#include "storaged/engine.h"

static const char *
data_directory(const struct checkpoint_request *checkpoint)
{
	return settings_string(worker_settings(checkpoint->worker), "data_dir");
}

void
checkpoint_request_init(
    struct checkpoint_request *checkpoint, struct worker *worker)
{
	*checkpoint = (struct checkpoint_request){.worker = worker};
	path_join(checkpoint->staged, data_directory(checkpoint),
	    STORE_STAGED_CHECKPOINT);
	store_remove(checkpoint->staged);
}

/* For any other target the engine succeeds, or says what is wrong with it. */
static bool
needs_move(const struct checkpoint_request *checkpoint)
{
	const char *data = data_directory(checkpoint);
	const char *target = checkpoint->target;
	size_t size = strlen(data);
	char parent[PATH_BYTES_MAX];
	struct stat from;
	struct stat to;

	if (target[0] != '/' || target[strlen(target) - 1] == '/' ||
	    (strncmp(target, data, size) == 0 && target[size] == '/'))
		return false;
	path_around(parent, target);
	return lstat(target, &to) != 0 && stat(data, &from) == 0 &&
	    stat(parent, &to) == 0 && from.st_dev == to.st_dev;
}

static enum status
start_engine(struct checkpoint_request *checkpoint, struct engine *engine,
    struct slice path, struct error *err)
{
	if (checkpoint->state != CHECKPOINT_REQUEST_IDLE)
		return error_set(err, STATUS_BUSY,
		    "checkpoint %.150s is in progress", checkpoint->target);
	if (path.size == 0 || path.size >= sizeof(checkpoint->target) ||
	    memchr(path.data, 0, path.size) != NULL)
		return error_set(err, STATUS_INVALID, "invalid directory path");
	memcpy(checkpoint->target, path.data, path.size);
	checkpoint->target[path.size] = '\0';
	checkpoint->is_staged = needs_move(checkpoint);
	if (!checkpoint->is_staged)
		return engine_checkpoint_begin(engine, checkpoint->target, err);
	store_remove(checkpoint->staged);
	return engine_checkpoint_begin(engine, checkpoint->staged, err);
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
	checkpoint->state = CHECKPOINT_REQUEST_MAKING;
}

static void
reply_failure(struct checkpoint_request *checkpoint, const struct error *err)
{
	log_event(LOG_WARN, "checkpoint_failed", "error=\"%s\"", err->text);
	checkpoint->state = CHECKPOINT_REQUEST_IDLE;
	ipc_request_reply(
	    checkpoint->request, err->code, slice_of_string(err->text));
}

static void
reply_made(struct checkpoint_request *checkpoint)
{
	const struct checkpoint_message *made = &checkpoint->made;
	struct buffer json = {0};

	log_event(LOG_INFO, "checkpoint_made",
	    "sequence=%" PRIu64 " tables=%" PRIu64 " bytes=%" PRIu64,
	    made->sequence, made->table_count, made->table_bytes);
	checkpoint_message_encode(made, &json);
	checkpoint->state = CHECKPOINT_REQUEST_IDLE;
	ipc_request_reply(checkpoint->request, STATUS_OK, buffer_slice(&json));
	buffer_deinit(&json);
}

void
checkpoint_request_poll(
    struct checkpoint_request *checkpoint, struct engine *engine)
{
	struct engine_checkpoint made;
	struct error err;

	if (checkpoint->state != CHECKPOINT_REQUEST_MAKING ||
	    !engine_checkpoint_take(engine, &made, &err))
		return;
	checkpoint->made = (struct checkpoint_message){made.sequence,
	    made.store_clock_ms, made.table_count, made.table_bytes,
	    made.applied_index, made.applied_term};
	if (err.code != STATUS_OK) {
		reply_failure(checkpoint, &err);
	} else if (checkpoint->is_staged) {
		checkpoint->state = CHECKPOINT_REQUEST_MOVING;
		worker_move_checkpoint(checkpoint->worker, checkpoint->target);
	} else {
		reply_made(checkpoint);
	}
}

void
checkpoint_request_on_moved(
    struct checkpoint_request *checkpoint, struct slice failure)
{
	struct error err;

	if (checkpoint->state != CHECKPOINT_REQUEST_MOVING)
		return;
	if (failure.size == 0) {
		reply_made(checkpoint);
		return;
	}
	store_remove(checkpoint->staged);
	error_set(&err, STATUS_IO, "checkpoint: %.*s", (int)failure.size,
	    (const char *)failure.data);
	reply_failure(checkpoint, &err);
}

void
checkpoint_request_abort(
    struct checkpoint_request *checkpoint, const struct error *reason)
{
	if (checkpoint->state == CHECKPOINT_REQUEST_MAKING)
		reply_failure(checkpoint, reason);
}
