/*
 * The JSON commands that describe each match of a path. With a legacy path they
 * describe the first match, and each has its own errors, as in Redis.
 */
#include "common/engine/document/document_compare.h"
#include "common/engine/document/document_number.h"
#include "frontend/redis/json/json_call.h"
#include "common/protocols/resp/resp_writer.h"

struct reading;

/* Where an error is NULL, the reply is null. */
struct read_command {
	unsigned kinds; /* of the matches that it describes */
	void (*describe)(struct reading *reading, struct slice value);
	const char *no_key;
	const char *legacy_no_key;
	const char *legacy_no_match;
	const char *legacy_wrong_kind;
};

struct reading {
	struct json_call json;
	const struct read_command *command;
	size_t match_count;
	unsigned depth; /* of JSON.RESP */
	int64_t start; /* the range of JSON.ARRINDEX */
	int64_t end;
};

static bool
describe_match(void *context, const struct document_match *match)
{
	struct reading *reading = context;
	struct resp_call *call = reading->json.call;

	reading->match_count++;
	if ((document_kind(match->value) & reading->command->kinds) != 0)
		reading->command->describe(reading, match->value);
	else
		resp_write_null(call->out, resp_protocol(call));
	return json_is_within_limits(&reading->json);
}

/* Returns true for null, which is no failure. */
static bool
reject_or_null(struct json_call *json, const char *error)
{
	return error != NULL ? json_reject(json, error)
			     : !json_reply_null(json);
}

static bool
describe_matches(struct reading *reading)
{
	const struct read_command *command = reading->command;
	struct json_call *json = &reading->json;
	struct slice first;

	if (!json->is_found)
		return reject_or_null(json,
		    json->path.is_legacy ? command->legacy_no_key
					 : command->no_key);
	if (!json_may_scan(json))
		return false;
	if (!json->path.is_legacy) {
		document_select(json->document, &json->path, &json->budget,
		    describe_match, reading);
		json_wrap_array(json, json->mark, reading->match_count);
		return true;
	}
	if (!document_select_first(
		json->document, &json->path, &json->budget, &first))
		return reject_or_null(json, command->legacy_no_match);
	if ((document_kind(first) & command->kinds) == 0)
		return json_reject(json, command->legacy_wrong_kind);
	command->describe(reading, first);
	return true;
}

/* For a command whose last arguments are a key and an optional path. */
static bool
begin(struct reading *reading, struct resp_call *call)
{
	uint32_t key_index = resp_first_key(call->command);
	struct json_call *json = &reading->json;

	json_begin(json, call);
	return json_check_count(json, key_index + 2) &&
	    json_take_path(json, key_index + 1) &&
	    json_look_up(json, key_index);
}

static enum answer
run(struct resp_call *call, const struct read_command *command)
{
	struct reading reading = {.command = command};

	if (begin(&reading, call))
		(void)describe_matches(&reading);
	return json_end(&reading.json);
}

static void
write_type(struct reading *reading, struct slice value)
{
	static const char *const names[] = {[DOCUMENT_NULL] = "null",
	    [DOCUMENT_BOOLEAN] = "boolean",
	    [DOCUMENT_NUMBER] = "number",
	    [DOCUMENT_STRING] = "string",
	    [DOCUMENT_ARRAY] = "array",
	    [DOCUMENT_OBJECT] = "object"};

	resp_write_bulk_string(reading->json.call->out,
	    document_is_integer(value) ? "integer"
				       : names[document_kind(value)]);
}

enum answer
resp_run_json_type(struct resp_call *call)
{
	static const struct read_command command = {
	    .kinds = DOCUMENT_ANY, .describe = write_type};
	struct reading reading = {.command = &command};

	if (begin(&reading, call) && describe_matches(&reading) &&
	    call->session->is_resp3)
		json_wrap_array(&reading.json, reading.json.mark, 1);
	return json_end(&reading.json);
}

static void
write_length(struct reading *reading, struct slice value)
{
	resp_write_integer(reading->json.call->out,
	    document_kind(value) == DOCUMENT_STRING
		? (int64_t)document_string_size(value)
		: document_count(value));
}

enum answer
resp_run_json_strlen(struct resp_call *call)
{
	static const struct read_command command = {.kinds = DOCUMENT_STRING,
	    .describe = write_length,
	    .no_key = JSON_ERROR_NO_KEY,
	    .legacy_no_match = JSON_ERROR_NO_PATH,
	    .legacy_wrong_kind = JSON_ERROR_EXPECTED "string"};

	return run(call, &command);
}

enum answer
resp_run_json_arrlen(struct resp_call *call)
{
	static const struct read_command command = {.kinds = DOCUMENT_ARRAY,
	    .describe = write_length,
	    .no_key = JSON_ERROR_NO_KEY,
	    .legacy_no_match = JSON_ERROR_NO_PATH,
	    .legacy_wrong_kind = JSON_ERROR_NO_PATH " or not an array"};

	return run(call, &command);
}

enum answer
resp_run_json_objlen(struct resp_call *call)
{
	static const struct read_command command = {.kinds = DOCUMENT_OBJECT,
	    .describe = write_length,
	    .no_key = JSON_ERROR_NO_PATH " or not an object",
	    .legacy_wrong_kind = JSON_ERROR_EXPECTED "object"};

	return run(call, &command);
}

static void
write_string(struct json_call *json, struct slice string)
{
	size_t start = buffer_size(json->call->out);

	if (!document_print_fits(&json->reply, string.size))
		return;
	document_unescape(string, json->call->out);
	json_wrap_bulk(json, start);
}

static void
write_names(struct reading *reading, struct slice object)
{
	struct document_cursor cursor = document_items(object);
	struct document_item item;

	resp_write_array(
	    reading->json.call->out, (size_t)document_count(object));
	while (document_next(&cursor, &item))
		write_string(&reading->json, item.name);
}

enum answer
resp_run_json_objkeys(struct resp_call *call)
{
	static const struct read_command command = {.kinds = DOCUMENT_OBJECT,
	    .describe = write_names,
	    .no_key = JSON_ERROR_NO_KEY,
	    .legacy_wrong_kind = JSON_ERROR_NO_PATH " or not an object"};

	return run(call, &command);
}

static void write_as_resp(struct reading *reading, struct slice value);

static void
write_container(struct reading *reading, struct slice container)
{
	struct document_cursor cursor = document_items(container);
	struct json_call *json = &reading->json;
	size_t count = (size_t)document_count(container);
	struct document_item item;

	resp_write_array(
	    json->call->out, 1 + (cursor.has_names ? 2 * count : count));
	resp_write_simple(json->call->out, cursor.has_names ? "{" : "[");
	reading->depth++;
	while (json_is_within_limits(json) && document_next(&cursor, &item)) {
		if (cursor.has_names)
			write_string(json, item.name);
		write_as_resp(reading, item.value);
	}
	reading->depth--;
}

static void
write_as_resp(struct reading *reading, struct slice value)
{
	enum document_kind kind = document_kind(value);
	struct json_call *json = &reading->json;

	(void)document_spend(&json->budget, value.size);
	/* Only damaged text is nested more deeply. */
	if (kind == DOCUMENT_NULL || reading->depth > DOCUMENT_DEPTH_MAX)
		resp_write_null(json->call->out, resp_protocol(json->call));
	else if (kind == DOCUMENT_BOOLEAN)
		resp_write_simple(
		    json->call->out, value.data[0] == 't' ? "true" : "false");
	else if (kind == DOCUMENT_NUMBER)
		json_write_number(json, value);
	else if (kind == DOCUMENT_STRING)
		write_string(json, value);
	else
		write_container(reading, value);
}

enum answer
resp_run_json_resp(struct resp_call *call)
{
	static const struct read_command command = {.kinds = DOCUMENT_ANY,
	    .describe = write_as_resp,
	    .legacy_no_match = JSON_ERROR_NO_PATH};

	return run(call, &command);
}

static int64_t
find_element(struct reading *reading, struct slice array)
{
	struct document_cursor cursor = document_items(array);
	struct json_call *json = &reading->json;
	int64_t count = document_count(array);
	int64_t index = document_advance(
	    &cursor, document_clamp(reading->start, count, count - 1));
	int64_t end = reading->end == 0
	    ? count
	    : document_clamp(reading->end, count, count);
	struct document_item item;

	for (; index < end && document_next(&cursor, &item); index++)
		if (document_equal(item.value, buffer_slice(&json->operand),
			&json->budget))
			return index;
	return -1;
}

static void
write_index(struct reading *reading, struct slice array)
{
	resp_write_integer(
	    reading->json.call->out, find_element(reading, array));
}

enum answer
resp_run_json_arrindex(struct resp_call *call)
{
	static const struct read_command command = {.kinds = DOCUMENT_ARRAY,
	    .describe = write_index,
	    .no_key = JSON_ERROR_NO_PATH,
	    .legacy_no_key = JSON_ERROR_NO_PATH,
	    .legacy_no_match = JSON_ERROR_NO_PATH,
	    .legacy_wrong_kind = JSON_ERROR_EXPECTED "array"};
	struct reading reading = {.command = &command};
	struct json_call *json = &reading.json;

	json_begin(json, call);
	if (json_check_count(json, 6) && json_take_path(json, 2) &&
	    document_spend(&json->budget, call->arguments[3].size) &&
	    json_take_value(json, 3) &&
	    (call->count <= 4 || resp_take_integer(call, 4, &reading.start)) &&
	    (call->count <= 5 || resp_take_integer(call, 5, &reading.end)) &&
	    json_look_up(json, 1))
		(void)describe_matches(&reading);
	return json_end(json);
}

static void
write_size(struct reading *reading, struct slice value)
{
	resp_write_integer(reading->json.call->out, (int64_t)value.size);
}

enum answer
resp_run_json_memory(struct resp_call *call)
{
	static const struct read_command command = {.kinds = DOCUMENT_ANY,
	    .describe = write_size,
	    .legacy_no_match = JSON_ERROR_NO_PATH};
	struct reading reading = {.command = &command};

	if (!begin(&reading, call))
		return json_end(&reading.json);
	if (reading.json.is_found)
		(void)describe_matches(&reading);
	else if (reading.json.path.is_legacy)
		resp_write_integer(call->out, 0);
	else
		resp_write_array(call->out, 0);
	return json_end(&reading.json);
}
