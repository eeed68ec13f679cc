#include "frontend/binary/frame_backup.h"

#include "common/base/mem.h"
#include "common/codec/append.h"
#include "common/protocols/workers/backup_request.h"
#include "common/ipc/ipc_client.h"
#include "common/worker/settings.h"
#include "frontend/core/session/session.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

/* Of one worker. Each takes a connection to the sink, and a reply's memory. */
#define REQUESTS_MAX 4

struct frame_backup {
	struct session *session;
	struct ipc_client *sink;
	enum ipc_type type;
	struct buffer bytes; /* the request, and then the reply */
	bool is_answered;
	struct error result;
};

static unsigned request_count;

static void
on_ready(void *context, uint64_t incarnation)
{
	struct frame_backup *backup = context;

	if (!backup->is_answered)
		ipc_client_send(
		    backup->sink, backup->type, buffer_slice(&backup->bytes));
}

static void
on_reply(void *context, enum status status, struct slice payload)
{
	struct frame_backup *backup = context;
	uint8_t verdict = status == STATUS_OK ? BACKUP_DONE : BACKUP_MISSED;

	if (backup->is_answered)
		return;
	backup->is_answered = true;
	if (backup->type == IPC_HOLD)
		buffer_replace(&backup->bytes, slice_of(&verdict, 1));
	else if (status == STATUS_OK)
		buffer_replace(&backup->bytes, payload);
	else
		error_set(&backup->result, status, "%.*s", (int)payload.size,
		    (const char *)payload.data);
	session_wake(backup->session);
}

static void
on_lost(void *context)
{
	on_reply(
	    context, STATUS_UNAVAILABLE, slice_of_string("the store is down"));
}

static enum status
begin_request(struct session *session, const struct backup_request *step,
    struct frame_backup **state, struct error *err)
{
	struct frame_backup *backup = mem_new(sizeof(*backup));
	const struct ipc_client_options options = {
	    .path = settings_string(session->front->settings, DERIVED_SINK),
	    .on_ready = on_ready,
	    .on_reply = on_reply,
	    .on_lost = on_lost,
	    .context = backup};

	*state = backup;
	if (++request_count > REQUESTS_MAX)
		return error_set(
		    err, STATUS_BUSY, "too many backup requests are pending");
	backup->session = session;
	backup->type = step->verb == BACKUP_HOLD ? IPC_HOLD : IPC_BACKUP;
	if (backup->type == IPC_HOLD) {
		u32_append(&backup->bytes, (uint32_t)step->number);
		buffer_append_byte(&backup->bytes, 1);
	} else {
		backup_request_encode(step, &backup->bytes);
	}
	return ipc_client_create(
	    session->front->loop, &options, &backup->sink, err);
}

enum answer
frame_backup_answer(struct session *session, const struct frame_call *call,
    struct frame_backup **state)
{
	const struct frame_request *request = call->request;
	struct backup_request step;
	struct error err;

	/* The request would run again after the pending writes. */
	if (session->writes.count > 0)
		return ANSWER_WAITS;
	if (!backup_request_decode(request->value, &step))
		frame_reply_failure(call->out, FRAME_OPCODE_BACKUP, request->id,
		    &(struct frame_failure){.status = FRAME_STATUS_INVALID,
			.text = slice_of_string("the step is malformed")});
	else if (*state == NULL &&
	    begin_request(session, &step, state, &err) != STATUS_OK)
		frame_read_fail(request, &err, call->out);
	else if (!(*state)->is_answered)
		return ANSWER_WAITS;
	else if ((*state)->result.code != STATUS_OK)
		frame_read_fail(request, &(*state)->result, call->out);
	else
		frame_reply_bytes(call->out, FRAME_OPCODE_BACKUP, request->id,
		    buffer_slice(&(*state)->bytes));
	frame_backup_close(state);
	return ANSWER_REPLIED;
}

void
frame_backup_close(struct frame_backup **state)
{
	if (*state == NULL)
		return;
	request_count--;
	ipc_client_close((*state)->sink);
	buffer_deinit(&(*state)->bytes);
	mem_free(*state);
	*state = NULL;
}
