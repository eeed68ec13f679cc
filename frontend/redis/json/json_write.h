/*
 * json_write - the steps of json_call.h that edit and store a document.
 */
#ifndef FRONTEND_REDIS_JSON_JSON_WRITE_H
#define FRONTEND_REDIS_JSON_JSON_WRITE_H

#include "common/engine/command/command.h"
#include "common/engine/document/document_draft.h"
#include "common/engine/document/document_edit.h"
#include "frontend/redis/json/json_call.h"

/* One edit of the matches of a call's path. A zeroed one can be freed. */
struct json_write {
	struct document_editor editor;
	size_t match_count;
	size_t suited_count; /* of the matches that are of the right kind */
	struct document_match last; /* of those */
	struct buffer value; /* the new opaque value; empty without a change */
};

/* Builds the edited value, and frees an earlier one in `write`. */
bool json_write_edit(struct json_write *write, struct json_call *json,
    const struct document_edit *edit);

/* Builds the opaque value for a draft of the call's document. */
bool json_write_draft(struct json_call *json,
    const struct document_draft *draft, struct buffer *value);

void json_write_deinit(struct json_write *write);

/* Builds the opaque value for the document in an argument. */
bool json_write_take_root(
    struct json_call *json, uint32_t index, struct buffer *value);

/* Returns the command that stores an opaque value, and keeps the deadline. */
struct command json_write_command(const struct resp_call *call,
    uint32_t key_index, const struct buffer *value);

/* Queues a write in a script worker, unless the call has exceeded a limit. */
void json_write_queue(struct json_call *json, const struct command *command);

#endif
