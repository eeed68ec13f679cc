/*
 * The JSON commands that change existing values. Most reply for each match of
 * the path, or with a legacy path for the last match of the right kind.
 */
#include "common/base/text.h"
#include "common/engine/document/document_compact.h"
#include "common/engine/document/document_number.h"
#include "frontend/redis/json/json_write.h"
#include "common/protocols/resp/resp_writer.h"

#define ERROR_NO_ARRAY JSON_ERROR_NO_PATH " or not an array"

struct editing {
	struct json_call json;
	struct json_write write;
	struct document_edit edit;
	/* Writes the reply for a match, from its value before the edit. */
	void (*describe)(struct editing *editing, struct slice value);
	const char *legacy_error; /* if no match is of the right kind */
	bool replies_in_text; /* with a JSON array instead of a RESP array */
	int64_t added; /* bytes of a string, or elements of an array */
	size_t described_count;
};

static bool
begin(struct editing *editing, struct resp_call *call, uint32_t path_index)
{
	json_begin(&editing->json, call);
	return json_take_path(&editing->json, path_index);
}

static enum answer
end(struct editing *editing)
{
	json_write_deinit(&editing->write);
	return json_end(&editing->json);
}

static bool
edit_existing(struct editing *editing)
{
	struct json_call *json = &editing->json;

	if (!json_look_up(json, 1))
		return false;
	if (!json->is_found)
		return json_reject(json, JSON_ERROR_NO_KEY);
	editing->edit.operand = buffer_slice(&json->operand);
	return json_write_edit(&editing->write, json, &editing->edit);
}

static void
store_if_changed(struct editing *editing)
{
	const struct command command =
	    json_write_command(editing->json.call, 1, &editing->write.value);

	if (command.value.size > 0)
		json_write_queue(&editing->json, &command);
}

static bool
describe_match(void *context, const struct document_match *match)
{
	struct editing *editing = context;
	struct json_call *json = &editing->json;

	if (editing->described_count++ > 0 && editing->replies_in_text)
		document_print_text(&json->reply, ",");
	if (document_edit_suits(editing->edit.operation, match->value))
		editing->describe(editing, match->value);
	else if (editing->replies_in_text)
		document_print_text(&json->reply, "null");
	else
		resp_write_null(json->call->out, resp_protocol(json->call));
	return json_is_within_limits(json);
}

static void
describe_all(struct editing *editing)
{
	const struct json_write *write = &editing->write;
	struct json_call *json = &editing->json;

	if (editing->replies_in_text)
		document_print_text(&json->reply, "[");
	else
		resp_write_array(json->call->out, write->match_count);
	/* Most paths have one match, and need not be followed again. */
	if (write->match_count == 1 && write->suited_count == 1)
		editing->describe(editing, write->last.value);
	else
		document_select(json->document, &json->path, &json->budget,
		    describe_match, editing);
	if (editing->replies_in_text)
		document_print_text(&json->reply, "]");
}

static void
edit_and_reply(struct editing *editing)
{
	struct json_call *json = &editing->json;

	if (!edit_existing(editing))
		return;
	if (!json->path.is_legacy) {
		describe_all(editing);
	} else if (editing->write.suited_count > 0) {
		editing->describe(editing, editing->write.last.value);
	} else {
		(void)json_reject(json, editing->legacy_error);
		return;
	}
	if (editing->replies_in_text)
		json_wrap_bulk(json, json->mark);
	store_if_changed(editing);
}

static bool
take_operand(struct json_call *json, uint32_t index, enum document_kind kind,
    const char *error)
{
	return json_take_value(json, index) &&
	    (document_kind(buffer_slice(&json->operand)) == kind ||
		json_reject(json, error));
}

/* Scalars */

static void
write_result(struct editing *editing, struct slice number)
{
	const struct document_edit *edit = &editing->edit;
	struct json_call *json = &editing->json;
	struct document_number result = {0};
	struct error ignored;

	/* The edit has already reported any error of this calculation. */
	if (document_calculate(number, edit->operand,
		edit->operation == DOCUMENT_MULTIPLY, &result,
		&ignored) != STATUS_OK)
		result.size = 0;
	(void)document_spend(&json->budget, edit->operand.size);
	if (editing->replies_in_text)
		document_print(
		    &json->reply, slice_of(result.text, result.size));
	else
		json_write_number(json, slice_of(result.text, result.size));
}

/* JSON.NUMINCRBY and JSON.NUMMULTBY */
enum answer
resp_run_json_calculate(struct resp_call *call)
{
	struct editing editing = {
	    .edit.operation = resp_is_called(call, "json.numincrby")
		? DOCUMENT_ADD
		: DOCUMENT_MULTIPLY,
	    .describe = write_result,
	    .legacy_error = JSON_ERROR_NO_PATH " or does not contains a number",
	    .replies_in_text = !call->session->is_resp3};

	if (begin(&editing, call, 2) &&
	    take_operand(
		&editing.json, 3, DOCUMENT_NUMBER, "ERR bad input number")) {
		/* In RESP3, Redis replies with an array for any path. */
		editing.json.path.is_legacy &= !call->session->is_resp3;
		edit_and_reply(&editing);
	}
	return end(&editing);
}

static void
write_toggled(struct editing *editing, struct slice boolean)
{
	struct buffer *out = editing->json.call->out;
	bool is_true = boolean.data[0] != 't';

	if (editing->json.path.is_legacy)
		resp_write_bulk_string(out, is_true ? "true" : "false");
	else
		resp_write_integer(out, is_true);
}

enum answer
resp_run_json_toggle(struct resp_call *call)
{
	struct editing editing = {.edit.operation = DOCUMENT_TOGGLE,
	    .describe = write_toggled,
	    .legacy_error = JSON_ERROR_NO_PATH " or not a bool"};

	if (begin(&editing, call, 2))
		edit_and_reply(&editing);
	return end(&editing);
}

static void
write_string_length(struct editing *editing, struct slice string)
{
	resp_write_integer(editing->json.call->out,
	    (int64_t)document_string_size(string) + editing->added);
}

enum answer
resp_run_json_strappend(struct resp_call *call)
{
	struct editing editing = {.edit.operation = DOCUMENT_CONCATENATE,
	    .describe = write_string_length,
	    .legacy_error = JSON_ERROR_NO_PATH " or not a string"};
	struct json_call *json = &editing.json;

	/* The path before the string is optional. */
	if (begin(&editing, call, call->count > 3 ? 2 : call->count) &&
	    json_check_count(json, 4) &&
	    take_operand(json, call->count - 1, DOCUMENT_STRING,
		JSON_ERROR_EXPECTED "string")) {
		editing.added =
		    (int64_t)document_string_size(buffer_slice(&json->operand));
		edit_and_reply(&editing);
	}
	return end(&editing);
}

/* Arrays */

static void
write_array_length(struct editing *editing, struct slice array)
{
	resp_write_integer(
	    editing->json.call->out, document_count(array) + editing->added);
}

/* Joins the arguments from `first` on with commas. */
static bool
take_elements(struct editing *editing, uint32_t first)
{
	struct json_call *json = &editing->json;
	struct error err;

	for (uint32_t i = first; i < json->call->count; i++) {
		if (editing->added++ > 0)
			buffer_append_byte(&json->operand, ',');
		if (!json_take_value(json, i))
			return false;
		if (buffer_size(&json->operand) > DOCUMENT_BYTES_MAX) {
			(void)document_too_large(DOCUMENT_BYTES_MAX, &err);
			return json_fail(json, &err);
		}
	}
	return true;
}

enum answer
resp_run_json_arrappend(struct resp_call *call)
{
	struct editing editing = {.edit.operation = DOCUMENT_APPEND,
	    .describe = write_array_length,
	    .legacy_error = ERROR_NO_ARRAY};

	if (begin(&editing, call, 2) && take_elements(&editing, 3))
		edit_and_reply(&editing);
	return end(&editing);
}

enum answer
resp_run_json_arrinsert(struct resp_call *call)
{
	struct editing editing = {.edit.operation = DOCUMENT_INSERT,
	    .describe = write_array_length,
	    .legacy_error = ERROR_NO_ARRAY};

	if (begin(&editing, call, 2) &&
	    resp_take_integer(call, 3, &editing.edit.index) &&
	    take_elements(&editing, 4))
		edit_and_reply(&editing);
	return end(&editing);
}

static void
write_popped(struct editing *editing, struct slice array)
{
	struct json_call *json = &editing->json;
	size_t start = buffer_size(json->call->out);
	struct error ignored;
	int64_t count;
	struct slice element =
	    document_edit_range(&editing->edit, array, &count);

	/* A recursive path also pops from the arrays inside the element. */
	if (count > 0 &&
	    document_rewrite(&editing->write.editor, element, &json->reply,
		&ignored) == STATUS_OK) {
		json_wrap_bulk(json, start);
		return;
	}
	json->call->out->end = json->call->out->start + start;
	resp_write_null(json->call->out, resp_protocol(json->call));
}

enum answer
resp_run_json_arrpop(struct resp_call *call)
{
	struct editing editing = {
	    .edit = {.operation = DOCUMENT_POP, .index = -1},
	    .describe = write_popped,
	    .legacy_error = ERROR_NO_ARRAY};

	if (!begin(&editing, call, 2))
		return end(&editing);
	if (call->count > 3 && resp_is_word(call->arguments[2], "format"))
		(void)json_reject_option(&editing.json, 2);
	else if (json_check_count(&editing.json, 4) &&
	    (call->count < 4 ||
		resp_take_integer(call, 3, &editing.edit.index)))
		edit_and_reply(&editing);
	return end(&editing);
}

static void
write_kept_count(struct editing *editing, struct slice array)
{
	int64_t count;

	(void)document_edit_range(&editing->edit, array, &count);
	resp_write_integer(editing->json.call->out, count);
}

enum answer
resp_run_json_arrtrim(struct resp_call *call)
{
	struct editing editing = {.edit.operation = DOCUMENT_TRIM,
	    .describe = write_kept_count,
	    .legacy_error = ERROR_NO_ARRAY};

	if (begin(&editing, call, 2) &&
	    resp_take_integer(call, 3, &editing.edit.index) &&
	    resp_take_integer(call, 4, &editing.edit.last))
		edit_and_reply(&editing);
	return end(&editing);
}

/* The commands that reply with a count */

enum answer
resp_run_json_clear(struct resp_call *call)
{
	struct editing editing = {.edit.operation = DOCUMENT_CLEAR};

	if (begin(&editing, call, 2) && json_check_count(&editing.json, 3) &&
	    edit_existing(&editing)) {
		resp_write_integer(call->out, editing.write.editor.edit_count);
		store_if_changed(&editing);
	}
	return end(&editing);
}

/* JSON.DEL and JSON.FORGET */
enum answer
resp_run_json_del(struct resp_call *call)
{
	const struct command delete = {.op = COMMAND_DELETE,
	    .database = call->database,
	    .key = call->arguments[1]};
	struct editing editing = {.edit.operation = DOCUMENT_DELETE};
	struct json_write *write = &editing.write;
	struct json_call *json = &editing.json;

	if (!begin(&editing, call, 2) || !json_check_count(json, 3) ||
	    !json_look_up(json, 1) ||
	    (json->is_found && !json_write_edit(write, json, &editing.edit)))
		return end(&editing);
	resp_write_integer(call->out, write->editor.edit_count);
	/* As in Redis, deleting the root or its last item deletes the key. */
	if (write->editor.edit_count > 0 &&
	    text_behind(buffer_slice(&write->value), 1).size <= strlen("{}"))
		json_write_queue(json, &delete);
	else
		store_if_changed(&editing);
	return end(&editing);
}
