#include "frontend/binary/frame_pending.h"

#include <stdio.h>

#include "common/base/attributes.h"
#include "common/base/check.h"
#include "common/engine/command/key_space.h"
#include "common/engine/command/reply.h"
#include "common/engine/types/elements.h"
#include "common/engine/reader/value_view.h"
#include "common/protocols/binary/frame_format.h"
#include "common/protocols/binary/frame_reply.h"

enum frame_status
frame_pending_status(enum status status)
{
	switch (status) {
	case STATUS_BUSY:
	case STATUS_LIMITED:
		return FRAME_STATUS_BUSY;
	case STATUS_UNAVAILABLE:
	case STATUS_TIMEOUT:
	case STATUS_NOT_LEADER:
	case STATUS_SHUTDOWN:
	case STATUS_VERSION: /* of another node */
	case STATUS_UNKNOWN: /* the outcome says so */
		return FRAME_STATUS_UNAVAILABLE;
	case STATUS_NO_SPACE:
	case STATUS_OVER_QUOTA:
		return FRAME_STATUS_NO_SPACE;
	case STATUS_READ_ONLY:
		return FRAME_STATUS_FORBIDDEN;
	default:
		return FRAME_STATUS_INTERNAL;
	}
}

void
frame_pending_fail(const struct frame_pending *pending, const struct error *err,
    bool is_unknown, uint32_t retry_after_ms, struct buffer *out)
{
	struct frame_failure failure = {
	    .status = frame_pending_status(err->code),
	    .detail = err->code == STATUS_OVER_QUOTA ? FRAME_DETAIL_OVER_QUOTA
						     : FRAME_DETAIL_NONE,
	    .outcome =
		is_unknown ? FRAME_OUTCOME_UNKNOWN : FRAME_OUTCOME_NOT_APPLIED,
	    .retry_after_ms = retry_after_ms,
	    .text = slice_of_string(err->text),
	};

	/* A move or a migration must end, and not wait for an upgrade. */
	if (err->code == STATUS_VERSION &&
	    (pending->opcode == FRAME_OPCODE_STEP ||
		pending->opcode == FRAME_OPCODE_FENCE))
		failure.status = FRAME_STATUS_INVALID;
	if (err->code == STATUS_READ_ONLY) {
		failure.detail = FRAME_DETAIL_READ_ONLY;
		failure.retry_after_ms = 0;
	}
	frame_reply_failure(out, pending->opcode, pending->id, &failure);
}

static struct frame_result
frame_result_of(const struct reply_command *command, uint64_t sequence)
{
	return (struct frame_result){
	    .affected = command->affected,
	    .has_old = command->has_old,
	    .has_number = command->has_integer,
	    .sequence = sequence,
	    .old = command->old,
	    .number = command->integer,
	};
}

/*
 * Returns true if a mutation that reads all elements met a large value, and got
 * only its head. The cursor is then moved past the group.
 */
static bool
find_head(const struct reply_group *group, struct reply_cursor *cursor,
    uint32_t *index)
{
	struct reply_cursor rest = *cursor;
	struct reply_command command;
	bool is_found = false;

	for (uint32_t i = 0; i < group->command_count; i++) {
		CHECK(reply_cursor_next_command(&rest, &command));
		if (is_found || !command.has_old || command.affected ||
		    !value_result_is_large(command.old))
			continue;
		is_found = true;
		*index = i;
	}
	if (is_found)
		*cursor = rest;
	return is_found;
}

static void
reply_applied(const struct frame_pending *pending,
    const struct reply_group *group, struct reply_cursor *cursor,
    struct buffer *out)
{
	struct frame_reply_list list;
	struct reply_command command;
	struct frame_result result;
	uint64_t sequence = group->sequence;

	if (pending->opcode != FRAME_OPCODE_BATCH) {
		CHECK(reply_cursor_next_command(cursor, &command));
		result = frame_result_of(&command, sequence);
		frame_reply_result(out, pending->opcode, pending->id, &result);
		return;
	}
	frame_reply_list_begin(&list, out, FRAME_OPCODE_BATCH, pending->id);
	while (reply_cursor_next_command(cursor, &command)) {
		result = frame_result_of(&command, sequence++);
		frame_reply_list_add_result(&list, &result);
	}
	frame_reply_list_end(&list);
}

static void
explain_refusal(unsigned reason, struct frame_failure *failure)
{
	if (reason == ELEMENTS_TOO_LARGE) {
		failure->status = FRAME_STATUS_TOO_LARGE;
		failure->text = slice_of_string(LARGE_REFUSED_TEXT);
	} else if (reason == SHARD_STALE_STEP) {
		failure->status = FRAME_STATUS_CONDITION_FAILED;
		failure->text = slice_of_string(
		    "the step does not follow from the state of the move");
	} else if (reason == SHARD_WRONG_SLOT_TABLE) {
		failure->text = slice_of_string(
		    "the request does not fit this shard's slot table");
	}
}

void
frame_pending_reply(const struct frame_pending *pending,
    const struct reply_group *group, struct reply_cursor *cursor,
    struct buffer *out)
{
	static const struct {
		enum frame_status status;
		const char *text;
	} failures[] = {
	    /* But for what it was to read. */
	    [GROUP_APPLIED] = {FRAME_STATUS_TOO_LARGE,
		"the value is too large for the reply to a write: read it with "
		"a get"},
	    [GROUP_CONDITION_FAILED] = {FRAME_STATUS_CONDITION_FAILED,
		"the condition does not hold"},
	    [GROUP_NOT_INTEGER] = {FRAME_STATUS_NOT_INTEGER,
		"the value is not a 64-bit decimal integer"},
	    [GROUP_OVERFLOW] = {FRAME_STATUS_OVERFLOW,
		"the sum would overflow a 64-bit integer"},
	    [GROUP_TOO_LARGE] = {FRAME_STATUS_TOO_LARGE,
		"the data to return or rewrite exceeds the batch size limit "
		"of 64 MiB"},
	    [GROUP_NO_PLACE] = {FRAME_STATUS_KEY_SIZE, GROUP_NO_PLACE_TEXT},
	    [GROUP_WRONG_TYPE] = {FRAME_STATUS_WRONG_TYPE, ""},
	    [GROUP_REFUSED] = {FRAME_STATUS_INVALID,
		"the change cannot be applied to the current elements"},
	    [GROUP_REPLY_FULL] = {FRAME_STATUS_TOO_LARGE,
		"the data to return exceeds the batch size limit of 64 MiB"},
	};
	struct frame_failure failure = {.index = group->failed};
	char type[80];

	if (group->result == GROUP_APPLIED) {
		if (LIKELY(!pending->reads_whole) ||
		    !find_head(group, cursor, &failure.index)) {
			reply_applied(pending, group, cursor, out);
			return;
		}
		failure.outcome = FRAME_OUTCOME_APPLIED;
	}
	failure.status = failures[group->result].status;
	failure.text = slice_of_string(failures[group->result].text);
	if (group->result == GROUP_REFUSED)
		explain_refusal(group->reason, &failure);
	if (group->result == GROUP_WRONG_TYPE) {
		snprintf(type, sizeof(type),
		    "the operation does not support the value's type: %s",
		    value_type_name((enum value_type)group->reason));
		failure.text = slice_of_string(type);
	}
	frame_reply_failure(out, pending->opcode, pending->id, &failure);
}
