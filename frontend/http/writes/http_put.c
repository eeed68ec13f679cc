#include "frontend/http/writes/http_put.h"

#include <ctype.h>

#include "common/base/text.h"
#include "common/codec/encoding.h"
#include "common/codec/json_text.h"
#include "frontend/http/message/http_path.h"
#include "frontend/http/writes/http_json.h"
#include "frontend/http/message/http_target.h"
#include "frontend/http/message/http_ttl.h"
#include "frontend/http/writes/http_value.h"

/* The most values and names that jansson parses at once. */
#define JSON_VALUES_MAX (128u << 10)

/* Passes `byte`, with blanks on both sides. */
static bool
pass(struct slice *text, uint8_t byte)
{
	*text = text_skip_whitespace(*text);
	if (text->size == 0 || text->data[0] != byte)
		return false;
	*text = text_skip_whitespace(text_behind(*text, 1));
	return true;
}

/* Takes a string that stands for itself: UTF-8 without escapes. */
static bool
take_string(struct slice *text, struct slice *out)
{
	size_t size;

	return text_take(text, "\"") && text_cut(text, '"', out) &&
	    json_text_measure(*out, &size) && size == out->size;
}

/* Takes digits with or without a fraction. */
static bool
take_number(struct slice *text, struct slice *out)
{
	*out = slice_of(text->data, 0);
	while (out->size < text->size &&
	    (out->data[out->size] == '.' || isdigit(out->data[out->size])))
		out->size++;
	*text = text_behind(*text, out->size);
	/* A number of JSON has no leading zeroes. */
	return out->size > 0 &&
	    (out->size == 1 || out->data[0] != '0' || out->data[1] == '.');
}

/*
 * Reads {"value":"...","ttl":1} as it mostly comes; false if it is anything
 * else, right or wrong.
 */
static bool
parse_usual(struct slice body, struct slice *value, struct slice *ttl)
{
	struct slice name;

	*value = SLICE_EMPTY;
	*ttl = SLICE_EMPTY;
	if (!pass(&body, '{'))
		return false;
	do {
		if (!take_string(&body, &name) || !pass(&body, ':'))
			return false;
		if (value->data == NULL &&
		    slice_equal(name, slice_of("value", 5))) {
			if (!take_string(&body, value))
				return false;
		} else if (ttl->data == NULL &&
		    slice_equal(name, slice_of("ttl", 3))) {
			if (!take_number(&body, ttl))
				return false;
		} else {
			return false;
		}
	} while (pass(&body, ','));
	return pass(&body, '}') && body.size == 0 && value->data != NULL;
}

/* Begins as a document does that was meant to be read, right or wrong. */
static bool
is_document(struct slice body)
{
	struct slice text = encoding_skip_utf8_mark(body);
	struct slice name;

	return pass(&text, '{') && take_string(&text, &name) &&
	    pass(&text, ':') &&
	    (http_value_is_name(name) || slice_equal(name, slice_of("ttl", 3)));
}

static bool
parse_unusual(struct slice text, struct arena *arena, struct http_put *out,
    uint64_t *ttl_ms, struct http_problem *problem)
{
	static const char *const names[] = {HTTP_VALUE_NAMES, "ttl", NULL};
	struct command *command = &out->command;
	struct http_write_body body;
	struct body_item item;
	bool ok;

	if (!http_write_body_load(text, false, JSON_VALUES_MAX, &body, problem))
		return false;
	item = http_write_body_item(&body, 0, body.root);
	ok = http_json_check_names(body.root, names, problem) &&
	    http_value_take(&item, arena, command, &out->parts, problem) &&
	    http_json_ttl(body.root, ttl_ms, problem);
	if (ok && json_object_get(body.root, "value") != NULL)
		command->value = arena_dup(arena, command->value);
	http_write_body_deinit(&body);
	return ok;
}

/* Takes ?ttl= and refuses all else. */
static bool
parameter_take(void *context, const struct http_parameter *parameter,
    struct http_problem *problem)
{
	uint64_t *ttl_ms = context;

	if (!slice_equal(parameter->name, slice_of("ttl", 3)) || *ttl_ms != 0)
		return http_problem_set_field(problem, 400, "query",
		    "a PUT accepts only the parameters ttl and field, once "
		    "each");
	return http_ttl_parse(parameter->value, ttl_ms, problem);
}

static bool
parse_json(struct slice body, struct arena *arena, struct http_put *out,
    uint64_t *ttl_ms, struct http_problem *problem)
{
	uint64_t query_ttl_ms = *ttl_ms;
	struct slice ttl;

	*ttl_ms = 0;
	if (parse_usual(body, &out->command.value, &ttl)) {
		if (ttl.data != NULL && !http_ttl_parse(ttl, ttl_ms, problem))
			return false;
	} else if (!parse_unusual(body, arena, out, ttl_ms, problem)) {
		if (!is_document(body))
			http_problem_add(problem,
			    "; to store the bytes as they are, send them as "
			    "application/octet-stream");
		return false;
	}
	if (query_ttl_ms == 0)
		return true;
	if (*ttl_ms != 0)
		return http_problem_set_field(problem, 400, "ttl",
		    "ttl is given in both the query and the body");
	*ttl_ms = query_ttl_ms;
	return true;
}

bool
http_put_parse(const struct http_request *request, struct slice query,
    const struct http_limits *limits, struct buffer *scratch,
    struct arena *arena, struct http_put *out, struct http_problem *problem)
{
	struct command *command = &out->command;
	uint64_t ttl_ms = 0;

	command->op = COMMAND_PUT;
	out->is_doubtful = false;
	if (query.size > 0 &&
	    !http_query_take(query, scratch, parameter_take, &ttl_ms, problem))
		return false;
	if (http_request_is_raw(request)) {
		command->value = request->body;
		out->is_doubtful = is_document(request->body) &&
		    !http_path_is_raw(request->target);
	} else if (!parse_json(request->body, arena, out, &ttl_ms, problem)) {
		return false;
	}
	if (ttl_ms != 0) {
		command->flags |= COMMAND_EXPIRY_RELATIVE;
		command->expiry_ms = (int64_t)ttl_ms;
	}
	return http_value_check_size(command, limits->value_bytes_max, problem);
}
