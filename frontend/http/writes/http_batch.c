#include "frontend/http/writes/http_batch.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/base/check.h"
#include "common/engine/types/elements.h"
#include "frontend/http/message/http_conditions.h"
#include "frontend/http/message/http_reply.h"
#include "frontend/http/writes/http_json.h"
#include "frontend/http/message/http_ttl.h"
#include "frontend/http/writes/http_value.h"

/* Values and names in the JSON of one item, and some. */
#define JSON_VALUES_PER_ITEM 12u

/* Members of the items of a list of writes. */
static const struct op {
	const char *name;
	enum command_op op;
	const char *const names[HTTP_VALUE_NAME_COUNT + 11];
} ops[] = {
    {"put", COMMAND_PUT,
	{"op", "key", "key_b64", "field", "field_b64", HTTP_VALUE_NAMES, "ttl",
	    "if_match", "if_none_match", NULL}},
    {"delete", COMMAND_DELETE,
	{"op", "key", "key_b64", "field", "field_b64", "if_match",
	    "if_none_match", NULL}},
    {"increment", COMMAND_INCREMENT,
	{"op", "key", "key_b64", "delta", "if_match", "if_none_match", NULL}},
    {"expire", COMMAND_EXPIRE,
	{"op", "key", "key_b64", "ttl", "if_match", NULL}},
    {"persist", COMMAND_PERSIST, {"op", "key", "key_b64", "if_match", NULL}},
    {"check", COMMAND_CHECK,
	{"op", "key", "key_b64", "if_match", "if_none_match", NULL}},
};

/* An entry as it is printed, which needs no operation. */
static const struct op entry_op = {"", COMMAND_PUT,
    {"key", "key_b64", HTTP_VALUE_NAMES, "type", "ttl", "ttl_ms", "deadline_ms",
	"db", "etag", "sequence", "found", NULL}};

/* Puts the item's place before the text of its problem. */
static bool
problem_locate(struct http_problem *problem, const char *list, size_t index)
{
	char detail[HTTP_DETAIL_BYTES_MAX];

	memcpy(detail, problem->detail, sizeof(detail));
	snprintf(problem->detail, sizeof(problem->detail),
	    "%s, item %zu: %.280s", list, index, detail);
	return false;
}

/* `kvctl db dump` says of which database an entry is, unless that is 0. */
static bool
database_check(
    const json_t *item, unsigned database, struct http_problem *problem)
{
	const json_t *named = json_object_get(item, "db");

	return named == NULL ||
	    (json_is_integer(named) &&
		json_integer_value(named) == (json_int_t)database) ||
	    http_problem_set_field(problem, 400, "db",
		"db must be %u, the database in the URL (?db=N)", database);
}

/* A key by itself, or in an object. */
static bool
key_take(struct http_batch *batch, const json_t *item,
    const struct http_limits *limits, struct slice *key,
    struct http_problem *problem)
{
	if (json_is_string(item))
		*key = http_json_text(item);
	else if (!json_is_object(item))
		return http_problem_set_field(problem, 400, "get",
		    "expected a key, or an object with a key");
	else if (!http_json_check_names(item, entry_op.names, problem) ||
	    !database_check(item, batch->database, problem) ||
	    !http_json_bytes(
		item, "key", "key_b64", &batch->arena, key, problem))
		return false;
	return http_problem_check_key(*key, limits->key_bytes_max, problem);
}

/* if_match and if_none_match, with tags that have no quotes. */
static bool
conditions_take(
    const json_t *item, struct command *command, struct http_problem *problem)
{
	const json_t *match = json_object_get(item, "if_match");
	const json_t *none_match = json_object_get(item, "if_none_match");
	const char *text;
	bool is_raw;

	if (match != NULL && none_match != NULL)
		return http_problem_set_field(problem, 400, "if_none_match",
		    "if_match and if_none_match are mutually exclusive");
	if (none_match != NULL) {
		text = json_string_value(none_match);
		if (text == NULL || strcmp(text, "*") != 0)
			return http_problem_set_field(problem, 400,
			    "if_none_match", "if_none_match must be \"*\"");
		command->flags |= COMMAND_IF_ABSENT;
		return true;
	}
	if (match == NULL)
		return true;
	text = json_string_value(match);
	if (text != NULL && strcmp(text, "*") == 0) {
		command->flags |= COMMAND_IF_PRESENT;
		return true;
	}
	if (text == NULL ||
	    !http_tag_parse(http_json_text(match), &command->sequence, &is_raw))
		return http_problem_set_field(problem, 400, "if_match",
		    "if_match must be \"*\" or an etag like \"123\"");
	command->flags |= COMMAND_IF_SEQUENCE;
	return true;
}

/* Of an entry as `kvctl` prints it, or of all else. */
static bool
ttl_take(const json_t *item, uint64_t *ms, struct http_problem *problem)
{
	const json_t *rest = json_object_get(item, "ttl_ms");

	if (rest == NULL || json_is_null(rest))
		return http_json_ttl(item, ms, problem);
	return http_ttl_take(json_number_value(rest) / 1000, ms, problem);
}

/* Of an entry as `kvctl db dump` prints it. */
static bool
deadline_take(
    const json_t *item, struct command *command, struct http_problem *problem)
{
	const json_t *deadline = json_object_get(item, "deadline_ms");

	if (deadline == NULL || json_is_null(deadline))
		return true;
	command->flags |= COMMAND_EXPIRY_ABSOLUTE;
	command->expiry_ms = json_integer_value(deadline);
	return command->expiry_ms > 0 ||
	    http_problem_set_field(problem, 400, "deadline_ms",
		"deadline_ms must be null or a Unix time in milliseconds");
}

/* `command` is one of the batch. */
static bool
value_take(struct http_batch *batch, const json_t *object,
    struct command *command, struct http_problem *problem)
{
	size_t index = (size_t)(command - batch->commands);
	const struct body_item item =
	    http_write_body_item(&batch->body, index, object);
	size_t size = batch->count * sizeof(*batch->parts);
	struct slice parts = SLICE_EMPTY;

	if (!http_value_take(&item, &batch->arena, command, &parts, problem))
		return false;
	if (parts.size == 0)
		return true;
	if (batch->parts == NULL)
		batch->parts = memset(arena_new(&batch->arena, size), 0, size);
	batch->parts[index] = parts;
	return true;
}

/* What an operation has beside its key and conditions. */
static bool
operands_take(struct http_batch *batch, const json_t *item,
    const struct http_limits *limits, struct command *command,
    struct http_problem *problem)
{
	const json_t *delta = json_object_get(item, "delta");
	uint64_t ttl_ms;

	if (!deadline_take(item, command, problem) ||
	    !ttl_take(item, &ttl_ms, problem))
		return false;
	if (command->op == COMMAND_EXPIRE && ttl_ms == 0)
		return http_problem_set_field(
		    problem, 400, "ttl", "ttl is missing");
	if (ttl_ms != 0 && (command->flags & COMMAND_EXPIRY_ABSOLUTE) != 0)
		return http_problem_set_field(problem, 400, "ttl",
		    "ttl and deadline_ms are mutually exclusive");
	if (ttl_ms != 0) {
		command->flags |= COMMAND_EXPIRY_RELATIVE;
		command->expiry_ms = (int64_t)ttl_ms;
	}
	if (command->op == COMMAND_INCREMENT) {
		command->delta = delta == NULL ? 1 : json_integer_value(delta);
		return delta == NULL || json_is_integer(delta) ||
		    http_problem_set_field(
			problem, 400, "delta", "delta is not an integer");
	}
	if (command->op == COMMAND_CHECK && command->flags == 0)
		return http_problem_set_field(problem, 400, "if_match",
		    "a check requires if_match or if_none_match");
	return command->op != COMMAND_PUT ||
	    (value_take(batch, item, command, problem) &&
		http_value_check_size(
		    command, limits->value_bytes_max, problem));
}

/* A field, if there is one, that is put or deleted in place of the key. */
static bool
field_take(struct http_batch *batch, const json_t *item,
    struct command *command, struct http_problem *problem)
{
	struct slice field;

	if (json_object_get(item, "field") == NULL &&
	    json_object_get(item, "field_b64") == NULL)
		return true;
	/* Its reply would tell, and the list be applied nevertheless. */
	if ((command->flags & COMMAND_IF_ABSENT) != 0)
		return http_problem_set_field(problem, 400, "if_none_match",
		    "if_none_match applies to a key, not to a field");
	return http_json_bytes(item, "field", "field_b64", &batch->arena,
		   &field, problem) &&
	    http_field_take(field, &batch->arena, command, problem);
}

static bool
command_take(struct http_batch *batch, const json_t *item,
    const struct http_limits *limits, struct command *command,
    struct http_problem *problem)
{
	const json_t *word = json_object_get(item, "op");
	const char *name = json_string_value(word);
	const struct op *op = NULL;
	struct error err;

	for (size_t i = 0; name != NULL && i < sizeof(ops) / sizeof(ops[0]);
	     i++)
		if (strcmp(name, ops[i].name) == 0)
			op = &ops[i];
	if (word == NULL && http_value_is_in(item))
		op = &entry_op;
	if (op == NULL)
		return http_problem_set_field(problem, 400, "op",
		    "op must be one of put, delete, increment, expire, "
		    "persist, check; only an entry with a value may omit it");
	command->op = op->op;
	if (!http_json_check_names(item, op->names, problem) ||
	    !database_check(item, batch->database, problem) ||
	    !http_json_bytes(item, "key", "key_b64", &batch->arena,
		&command->key, problem) ||
	    !http_problem_check_key(
		command->key, limits->key_bytes_max, problem) ||
	    !conditions_take(item, command, problem) ||
	    !operands_take(batch, item, limits, command, problem) ||
	    !field_take(batch, item, command, problem))
		return false;
	return command_check(command, &err) == STATUS_OK ||
	    http_problem_set(problem, 400, "%s", err.text);
}

/* Takes every item of the list; `name` is its name. */
static bool
list_take(struct http_batch *batch, const char *name, const json_t *list,
    const struct http_limits *limits, struct http_problem *problem)
{
	size_t bytes = 0;

	for (size_t i = 0; i < batch->count; i++) {
		const json_t *item = json_array_get(list, i);

		if (batch->commands == NULL) {
			if (!key_take(
				batch, item, limits, &batch->keys[i], problem))
				return problem_locate(problem, name, i);
			continue;
		}
		batch->commands[i] =
		    (struct command){.database = (uint8_t)batch->database};
		if (!command_take(
			batch, item, limits, &batch->commands[i], problem))
			return problem_locate(problem, name, i);
		bytes += command_size(&batch->commands[i]);
		if (batch->parts != NULL)
			bytes += batch->parts[i].size;
	}
	return bytes <= limits->batch_bytes_max ||
	    http_problem_set_limit(problem, 413, name, "the list of writes",
		limits->batch_bytes_max);
}

bool
http_batch_parse(struct slice body, unsigned database,
    const struct http_limits *limits, struct http_batch *out,
    struct http_problem *problem)
{
	static const char *const names[] = {"get", "write", NULL};
	const json_t *get;
	const json_t *list;
	const char *name;

	*out = (struct http_batch){.database = database};
	if (!http_write_body_load(body, true,
		HTTP_BATCH_ITEMS_MAX * JSON_VALUES_PER_ITEM, &out->body,
		problem) ||
	    !http_json_check_names(out->body.root, names, problem))
		return false;
	get = json_object_get(out->body.root, "get");
	list = json_object_get(out->body.root, "write");
	if ((get == NULL) == (list == NULL))
		return http_problem_set_field(problem, 400, "body",
		    "the body must have an array \"get\" or an array "
		    "\"write\"");
	name = get != NULL ? "get" : "write";
	list = get != NULL ? get : list;
	if (!json_is_array(list) || json_array_size(list) == 0)
		return http_problem_set_field(
		    problem, 400, name, "%s must be a non-empty array", name);
	out->count = json_array_size(list);
	if (out->count > HTTP_BATCH_ITEMS_MAX) {
		http_problem_set_field(problem, 413, name,
		    "%s has more than %u items", name, HTTP_BATCH_ITEMS_MAX);
		problem->limit = HTTP_BATCH_ITEMS_MAX;
		return false;
	}
	if (get != NULL)
		out->keys =
		    arena_new(&out->arena, out->count * sizeof(out->keys[0]));
	else
		out->commands = arena_new(
		    &out->arena, out->count * sizeof(out->commands[0]));
	return list_take(out, name, list, limits, problem);
}

void
http_batch_deinit(struct http_batch *batch)
{
	http_write_body_deinit(&batch->body);
	arena_deinit(&batch->arena);
	*batch = (struct http_batch){0};
}

enum command_op
http_batch_op(const struct command *command)
{
	if (command->op != COMMAND_ELEMENTS)
		return command->op;
	return elements_mutation_op(command->value) == ELEMENTS_REMOVE
	    ? COMMAND_DELETE
	    : COMMAND_PUT;
}

void
http_batch_write_result(struct buffer *out, enum command_op op,
    uint64_t sequence, const struct reply_command *result)
{
	switch (op) {
	case COMMAND_PUT:
	case COMMAND_EXTENSION:
		http_reply_etag(out, '{', sequence);
		buffer_append_byte(out, '}');
		break;
	case COMMAND_INCREMENT:
		http_reply_etag(out, '{', sequence);
		buffer_printf(out, ",\"number\":%" PRId64 "}", result->integer);
		break;
	case COMMAND_DELETE:
		buffer_printf(out, "{\"deleted\":%s}",
		    result->affected ? "true" : "false");
		break;
	case COMMAND_CHECK:
		buffer_printf(out, "{}");
		break;
	default:
		/* A new deadline is a write, so it gives the key a new tag. */
		buffer_printf(out, "{\"changed\":%s",
		    result->affected ? "true" : "false");
		if (result->affected)
			http_reply_etag(out, ',', sequence);
		buffer_append_byte(out, '}');
	}
}

void
http_batch_write_results(struct buffer *out, const uint8_t *done,
    const struct reply_group *group, struct reply_cursor *commands)
{
	struct reply_command result;

	buffer_printf(out, "{\"results\":[");
	for (uint32_t i = 0; i < group->command_count; i++) {
		CHECK(reply_cursor_next_command(commands, &result));
		if (i > 0)
			buffer_append_byte(out, ',');
		http_batch_write_result(
		    out, done[i], group->sequence + i, &result);
	}
	buffer_printf(out, "]}\n");
}
