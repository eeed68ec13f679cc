#include "frontend/binary/frame_fence.h"

#include "common/engine/command/fence.h"
#include "common/engine/command/system_keys.h"
#include "common/engine/lsm/view/view_reader.h"
#include "common/engine/reader/tcp_store.h"
#include "common/protocols/access/rights.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"
#include "frontend/binary/frame_pending.h"
#include "frontend/core/session/session.h"
#include "frontend/core/session/write_fence.h"

static bool
may_change(struct session *session, const struct fence *fence)
{
	unsigned count = session->front->limits.databases;
	const struct user *user;
	struct error ignored;

	if (!identity_is_limited(&session->identity))
		return true;
	user = identity_rights(&session->identity, &ignored);
	for (unsigned i = fence->first_database;
	     user != NULL && i <= fence->last_database && i < count; i++)
		if (rights_fence(user, i, fence->keys.start, fence->keys.end) !=
		    ACCESS_GRANTED)
			return false;
	return user != NULL && fence->first_database < count;
}

/* The stored fence of the same scope may span more databases. */
static bool
may_replace(struct session *session, const struct fence *fence)
{
	const struct fence_set *fences =
	    view_reader_fences(session->front->reader);

	FOR_EACH_FENCE(other, fences)
		if (fence_has_same_scope(other, fence) &&
		    !may_change(session, other))
			return false;
	return may_change(session, fence);
}

static bool
may_fence_libraries(struct session *session)
{
	const struct user *user;
	struct error ignored;

	if (!identity_is_limited(&session->identity))
		return true;
	user = identity_rights(&session->identity, &ignored);
	return user != NULL && rights_load_library(user) == ACCESS_GRANTED;
}

static enum status
append_listed(const struct tcp_store *store, struct fence fence,
    struct buffer *out, struct error *err)
{
	struct buffer key = {0};
	struct tcp_entry entry;
	bool is_written = false;
	enum status status;

	fence_written_key(&fence, &key);
	status = store->get(store->context, SYSTEM_DATABASE, buffer_slice(&key),
	    &entry, &is_written, err);
	buffer_deinit(&key);
	if (is_written)
		fence.flags |= FENCE_HAS_CLIENT_WRITES;
	fence_encode(&fence, out);
	return status;
}

static enum answer
list_fences(struct session *session, const struct frame_call *call)
{
	const struct fence_set *fences =
	    view_reader_fences(session->front->reader);
	enum status status = STATUS_OK;
	struct buffer list = {0};
	struct error err;

	FOR_EACH_FENCE(fence, fences)
		if (status == STATUS_OK && may_change(session, fence))
			status =
			    append_listed(call->store, *fence, &list, &err);
	if (status == STATUS_OK)
		frame_reply_bytes(call->out, FRAME_OPCODE_FENCES,
		    call->request->id, buffer_slice(&list));
	else
		frame_read_fail(call->request, &err, call->out);
	buffer_deinit(&list);
	return ANSWER_REPLIED;
}

/* Returns why the fence cannot join the others, or NULL. */
static const char *
find_obstacle(const struct fence_set *fences, const struct fence *fence)
{
	FOR_EACH_FENCE(other, fences) {
		if (fence_has_same_scope(other, fence))
			return NULL;
		if (fence_overlaps(other, fence) &&
		    (other->kind != FENCE_SCAN || fence->kind != FENCE_SCAN))
			return "another migration covers some of these keys; "
			       "complete it, or end it with kvctl import "
			       "--finish";
	}
	return fences != NULL && fences->count == FENCES_MAX
	    ? "the store has too many unfinished migrations; complete some, or "
	      "end them with kvctl import --finish"
	    : NULL;
}

/* Returns true if the change deletes the record of clients' writes. */
static bool
forgets_writes(
    const struct fence_set *fences, const struct fence *fence, int64_t action)
{
	/* The record's key is also that of a fence with more databases. */
	FOR_EACH_FENCE(other, fences)
		if (action == FRAME_FENCE_REMOVE && other->kind != FENCE_SCAN &&
		    !fence_has_same_scope(other, fence) &&
		    fence_overlaps(other, fence))
			return false;
	return action != FRAME_FENCE_UPDATE && fence->kind != FENCE_SCAN;
}

/* The entry is replaced only if it is still the one that was read. */
static bool
add_change(const struct frame_call *call, const struct fence *fence)
{
	const struct view_reader *reader = call->front->reader;
	const struct fence_set *fences = view_reader_fences(reader);
	struct command command = {.database = SYSTEM_DATABASE,
	    .key = slice_of_string(FENCES_KEY),
	    .sequence = view_reader_fences_sequence(reader)};
	struct buffer value = {0};
	struct buffer key = {0};
	bool has_room;

	FOR_EACH_FENCE(other, fences)
		if (!fence_has_same_scope(other, fence))
			fence_encode(other, &value);
	if (call->request->delta != FRAME_FENCE_REMOVE)
		fence_encode(fence, &value);
	command.value = buffer_slice(&value);
	command.op = command.value.size > 0 ? COMMAND_PUT : COMMAND_DELETE;
	command.flags = command_if_unchanged(command.sequence);
	fence_written_key(fence, &key);
	has_room = batch_builder_add(call->batch, &command) &&
	    (!forgets_writes(fences, fence, call->request->delta) ||
		batch_builder_add(call->batch,
		    &(struct command){.op = COMMAND_DELETE,
			.database = SYSTEM_DATABASE,
			.key = buffer_slice(&key)}));
	buffer_deinit(&key);
	buffer_deinit(&value);
	return has_room;
}

static enum answer
change_fence(struct session *session, const struct frame_call *call)
{
	const struct frame_request *request = call->request;
	struct slice rest = request->value;
	const char *obstacle = NULL;
	struct fence fence;
	struct error err;

	if (!fence_decode(&rest, &fence) || rest.size > 0 ||
	    request->delta < FRAME_FENCE_RAISE ||
	    request->delta > FRAME_FENCE_REMOVE)
		return frame_call_refuse(
		    call, FRAME_STATUS_INVALID, 0, "the fence is malformed");
	if (front_refresh(session->front, &err) != STATUS_OK) {
		frame_read_fail(request, &err, call->out);
		return ANSWER_REPLIED;
	}
	if (!may_replace(session, &fence))
		return frame_call_refuse(call, FRAME_STATUS_FORBIDDEN, 0,
		    "a migration makes its keys read-only, which needs the "
		    "right to delete all of them");
	/* Such a user can still migrate keys, so this is no refusal. */
	if (!may_fence_libraries(session))
		fence.flags &= (uint8_t)~FENCE_COVERS_LIBRARIES;
	/* The client's clock may differ from the store's. */
	if (fence.open_until_ms != 0 && fence.open_until_ms <= TIME_MS_MAX)
		fence.open_until_ms +=
		    view_reader_now_ms(session->front->reader);
	if (request->delta != FRAME_FENCE_REMOVE)
		obstacle = find_obstacle(
		    view_reader_fences(session->front->reader), &fence);
	if (obstacle != NULL)
		return frame_call_refuse(
		    call, FRAME_STATUS_INVALID, 0, obstacle);
	if (!add_change(call, &fence)) {
		batch_builder_discard_group(call->batch);
		return ANSWER_FULL;
	}
	batch_builder_end_group(call->batch);
	*call->pending = (struct frame_pending){
	    .id = request->id, .opcode = FRAME_OPCODE_FENCE};
	return ANSWER_QUEUED;
}

enum answer
frame_fence_run(struct session *session, struct frame_call *call)
{
	if (call->request->opcode == FRAME_OPCODE_FENCES)
		return list_fences(session, call);
	if (call->request->opcode == FRAME_OPCODE_FENCE)
		return change_fence(session, call);
	write_fence_set_import(session, true);
	frame_reply_bytes(call->out, FRAME_OPCODE_IMPORT_SOURCE,
	    call->request->id, SLICE_EMPTY);
	return ANSWER_REPLIED;
}
