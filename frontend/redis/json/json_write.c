#include "frontend/redis/json/json_write.h"

#include "common/base/arithmetic.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/types/opaque.h"
#include "common/engine/types/value_module.h"
#include "frontend/redis/commands/resp_queue.h"

/* Room for a longer number, or a comma, so that most edits allocate once. */
#define SPARE_BYTES 64

static bool
mark_match(void *context, const struct document_match *match)
{
	struct json_write *write = context;

	write->match_count++;
	if (document_edit_suits(write->editor.edit.operation, match->value)) {
		write->suited_count++;
		write->last = *match;
		document_mark(&write->editor, match);
	}
	return true;
}

static bool
reject_size(struct json_call *json)
{
	struct error err;

	(void)document_too_large(json->call->server->value_bytes_max - 1, &err);
	return json_fail(json, &err);
}

/* Begins an opaque value of about the document's size plus `added_bytes`. */
static struct document_printer
begin_value(
    const struct json_call *json, size_t added_bytes, struct buffer *value)
{
	/* A document from before the limit was lowered can still shrink. */
	size_t size_max = u64_max(
	    json->call->server->value_bytes_max, json->document.size + 1);

	(void)buffer_reserve(value,
	    u64_min(json->document.size + added_bytes + SPARE_BYTES, size_max));
	opaque_begin(value, (enum value_type)VALUE_JSON);
	return (struct document_printer){.out = value, .size_max = size_max};
}

bool
json_write_draft(struct json_call *json, const struct document_draft *draft,
    struct buffer *value)
{
	struct document_printer printer =
	    begin_value(json, draft->memory.size_bytes, value);

	json_renew_budget(json);
	document_draft_print(draft, json->document, &json->budget, &printer);
	return printer.is_full ? reject_size(json)
			       : json_is_within_limits(json);
}

bool
json_write_edit(struct json_write *write, struct json_call *json,
    const struct document_edit *edit)
{
	struct document_printer printer;
	struct error err;

	json_write_deinit(write);
	document_editor_init(
	    &write->editor, json->document, edit, &json->budget);
	document_select(
	    json->document, &json->path, &json->budget, mark_match, write);
	if (write->editor.marks == NULL)
		return json_is_within_limits(json);
	printer = begin_value(
	    json, edit->name.size + edit->operand.size, &write->value);
	if (document_rewrite(&write->editor, json->document, &printer, &err) !=
	    STATUS_OK)
		return json_fail(json, &err);
	return printer.is_full ? reject_size(json)
			       : json_is_within_limits(json);
}

void
json_write_deinit(struct json_write *write)
{
	document_editor_deinit(&write->editor);
	buffer_deinit(&write->value);
	*write = (struct json_write){0};
}

bool
json_write_take_root(
    struct json_call *json, uint32_t index, struct buffer *value)
{
	struct error err;

	opaque_begin(value, (enum value_type)VALUE_JSON);
	if (document_compact(json->call->arguments[index], value, &err) !=
	    STATUS_OK)
		return err.code == STATUS_LIMITED ? reject_size(json)
						  : json_fail(json, &err);
	return buffer_size(value) <= json->call->server->value_bytes_max ||
	    reject_size(json);
}

struct command
json_write_command(const struct resp_call *call, uint32_t key_index,
    const struct buffer *value)
{
	return (struct command){.op = COMMAND_EXTENSION,
	    .delta = EXTENSION_PUT_SAME_TYPE,
	    .flags = COMMAND_KEEP_DEADLINE,
	    .database = call->database,
	    .key = call->arguments[key_index],
	    .value = buffer_slice(value)};
}

void
json_write_queue(struct json_call *json, const struct command *command)
{
	/* The batch is about to hold another copy of the operand. */
	buffer_deinit(&json->operand);
	json->is_queued = json_is_within_limits(json) &&
	    resp_queue(json->call, command, 1) == ANSWER_QUEUED;
}
