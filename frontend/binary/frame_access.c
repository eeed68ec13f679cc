#include "frontend/binary/frame_access.h"

#include <stdio.h>

#include "common/base/text.h"
#include "common/engine/command/command.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/system_keys.h"
#include "common/protocols/access/rights.h"
#include "frontend/binary/frame_call.h"
#include "frontend/core/session/admin_log.h"
#include "frontend/core/session/identity.h"
#include "frontend/core/session/refusals.h"
#include "frontend/core/worker/front.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"
#include "common/protocols/binary/frame_request.h"

static enum answer
refuse(
    const struct frame_request *request, const char *text, struct buffer *out)
{
	struct frame_failure failure = {
	    .status = FRAME_STATUS_FORBIDDEN, .text = slice_of_string(text)};

	frame_reply_failure(
	    out, (uint8_t)request->opcode, request->id, &failure);
	return ANSWER_DENIED;
}

/* Where the name is empty it is in the token. */
static enum answer
log_in(struct identity *identity, const struct frame_request *request,
    struct buffer *out)
{
	struct slice name = request->key;
	struct error err;
	enum identity_verdict verdict = name.size == 0
	    ? identity_log_in_token(identity, request->value, &err)
	    : identity_log_in(identity, name, request->value, &err);

	switch (verdict) {
	case IDENTITY_GRANTED:
		frame_reply_auth(out, request->id, identity_name(identity));
		return ANSWER_REPLIED;
	case IDENTITY_WAITS:
		return ANSWER_WAITS;
	case IDENTITY_FAILED:
		frame_read_fail(request, &err, out);
		return ANSWER_REPLIED;
	case IDENTITY_DENIED:
		break;
	}
	refusals_note(identity, ACCESS_NO_LOGIN, REFUSED_ALONE,
	    slice_of_string("auth"), name);
	return refuse(request, "unknown user, or wrong or expired secret", out);
}

static enum access
check_keys(const struct frame_request *request, const struct user *user,
    struct slice *object)
{
	struct slice list = request->list;
	enum access access = ACCESS_GRANTED;

	while (access == ACCESS_GRANTED && frame_list_next_key(&list, object))
		access = rights_read(user, request->database, *object);
	return access;
}

static enum access
check_batch(const struct frame_request *request, const struct user *user,
    struct slice *object)
{
	struct slice list = request->list;
	struct frame_request item;
	enum access access = ACCESS_GRANTED;

	while (
	    access == ACCESS_GRANTED && frame_list_next_command(&list, &item)) {
		struct command command =
		    frame_call_command(&item, request->database);

		*object = command.key;
		access = rights_write(user, &command);
	}
	return access;
}

static enum access
judge(const struct frame_request *request, const struct user *user,
    struct slice *object)
{
	struct command command;

	*object = request->key;
	switch (request->opcode) {
	case FRAME_OPCODE_INFO:
	case FRAME_OPCODE_SHARD:
	case FRAME_OPCODE_FENCES: /* frame_fence.c checks each fence */
	case FRAME_OPCODE_FENCE:
		return ACCESS_GRANTED;
	case FRAME_OPCODE_IMPORT_SOURCE:
		*object = slice_of_string("client|import-source");
		return rights_import(user);
	case FRAME_OPCODE_MOVE:
		/* A source also gets the key of the cursor. */
		*object = slice_of_string(frame_opcode_name(request->opcode));
		return request->sequence == 0 ? ACCESS_GRANTED
					      : rights_on_system(user);
	case FRAME_OPCODE_PUBLISH:
	case FRAME_OPCODE_SIZES:
	case FRAME_OPCODE_BACKUP:
	case FRAME_OPCODE_SLOTS:
	case FRAME_OPCODE_STEP:
		*object = slice_of_string(frame_opcode_name(request->opcode));
		return rights_on_system(user);
	case FRAME_OPCODE_GET:
	case FRAME_OPCODE_STAT:
		return rights_read(user, request->database, request->key);
	case FRAME_OPCODE_MULTI_GET:
		return check_keys(request, user, object);
	case FRAME_OPCODE_EXPORT:
		/* frame_snapshot.c then checks each database. */
		if ((request->flags & FRAME_ALL_DATABASES) != 0)
			return ACCESS_GRANTED;
		/* fallthrough */
	case FRAME_OPCODE_SCAN:
	case FRAME_OPCODE_LIST:
		*object = request->start;
		return rights_scan(
		    user, request->database, request->start, request->end);
	case FRAME_OPCODE_LOG_DELETION:
		*object = request->start;
		return rights_write(user,
		    &(struct command){.op = COMMAND_DELETE_RANGE,
			.database = request->database,
			.key = request->start,
			.value = request->end});
	case FRAME_OPCODE_WATCH:
		*object = request->start;
		return rights_watch(user, NULL, request->database,
		    request->start, (request->flags & FRAME_ONE_KEY) != 0);
	case FRAME_OPCODE_BATCH:
		return check_batch(request, user, object);
	default:
		command = frame_call_command(request, request->database);
		return rights_write(user, &command);
	}
}

/* Logs the limit or the user that a write changes, or "*" for several. */
static void
log_change(const struct identity *identity, const struct frame_request *request)
{
	bool is_range = request->opcode == FRAME_OPCODE_DELETE_RANGE;
	struct slice name = request->key;

	if (!is_range &&
	    slice_starts_with(name, slice_of_string(LIMIT_KEY_PREFIX))) {
		admin_log_setting(identity, name);
	} else if (is_range ||
	    !slice_starts_with(name, slice_of_string(SHARD_KEY_PREFIX))) {
		(void)text_take(&name, USER_KEY_PREFIX);
		admin_log_user(
		    identity, user_is_name(name) ? name : slice_of_string("*"));
	}
}

/* Logs changes to users in the same way as the ACL command does. */
static void
log_changes(
    const struct identity *identity, const struct frame_request *request)
{
	struct slice list = request->list;
	struct frame_request item;

	if (request->database != SYSTEM_DATABASE ||
	    request->opcode == FRAME_OPCODE_CHECK ||
	    request->opcode == FRAME_OPCODE_SLOTS ||
	    request->opcode == FRAME_OPCODE_STEP ||
	    request->opcode == FRAME_OPCODE_FENCE ||
	    !frame_opcode_is_write((uint8_t)request->opcode))
		return;
	if (request->opcode != FRAME_OPCODE_BATCH)
		log_change(identity, request);
	else
		while (frame_list_next_command(&list, &item))
			if (item.opcode != FRAME_OPCODE_CHECK)
				log_change(identity, &item);
}

static bool
concerns_users(const struct frame_request *request)
{
	return request->database == SYSTEM_DATABASE &&
	    slice_starts_with(request->opcode == FRAME_OPCODE_SCAN ||
			request->opcode == FRAME_OPCODE_LIST
		    ? request->start
		    : request->key,
		slice_of_string(USER_KEY_PREFIX));
}

enum answer
frame_access_check(struct identity *identity, struct frame_call *call)
{
	const struct frame_request *request = call->request;
	struct buffer *out = call->out;
	const struct user *user;
	char text[USER_NAME_BYTES_MAX + 64];
	struct slice object;
	enum access access;
	struct error err;

	if (request->opcode == FRAME_OPCODE_AUTH)
		return log_in(identity, request, out);
	if (request->opcode == FRAME_OPCODE_PING)
		return ANSWER_DONE;
	user = identity_ask_rights(identity, &err);
	if (user == NULL && err.code == STATUS_COLD)
		return ANSWER_WAITS;
	if (user == NULL && err.code == STATUS_INVALID)
		return refuse(request, err.text, out);
	if (user == NULL) {
		frame_read_fail(request, &err, out);
		return ANSWER_REPLIED;
	}
	access = judge(request, user, &object);
	if (access == ACCESS_GRANTED) {
		if (concerns_users(request) &&
		    identities_await_first(identity->front->identities))
			return ANSWER_WAITS;
		call->types = rights_type_filter(user, request->database);
		log_changes(identity, request);
		return ANSWER_DONE;
	}
	refusals_note(identity, access, REFUSED_ALONE, object,
	    slice_of_string(identity_name(identity)));
	snprintf(text, sizeof(text), "user %s %s", identity_name(identity),
	    request->opcode == FRAME_OPCODE_IMPORT_SOURCE
		? "needs the right +client|import-source to import"
		: access_text(access));
	return refuse(request, text, out);
}

void
frame_access_refuse_type(
    struct identity *identity, const struct frame_call *call)
{
	char text[USER_NAME_BYTES_MAX + 96];

	refusals_note(identity, ACCESS_NO_COMMAND, REFUSED_ALONE,
	    slice_of_string(call->types.missing),
	    slice_of_string(identity_name(identity)));
	snprintf(text, sizeof(text), "user %s " RIGHTS_TYPE_TEXT,
	    identity_name(identity), call->types.missing);
	(void)refuse(call->request, text, call->out);
}
